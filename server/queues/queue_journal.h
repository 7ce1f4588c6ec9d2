// QueueJournal is where the keeper of a queue writes what happens to it, before
// anybody is told: a log of its own in a data group, whose leader is the
// keeper. Who takes the queue over seals that log first and begins another
// (queue_takeover.h); so the word of one keeper counts at a time.
//
// Owned by a QueueKeeper, which outlives what it appends. Thread-safe; nothing
// blocks.
#ifndef TRIREME_SERVER_QUEUES_QUEUE_JOURNAL_H_
#define TRIREME_SERVER_QUEUES_QUEUE_JOURNAL_H_

#include <cstdint>
#include <memory>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/synchronization/mutex.h"
#include "replication/proposal.h"
#include "replication/replicas.h"
#include "server/base/api/task.h"
#include "server/streams/reading/remote_logs.h"
#include "storage/base/ids.h"
#include "trireme/internal/queue_rows.pb.h"

namespace trireme {

inline LogPlace PlaceOfJournal(uint32_t queue,
                               const v1::QueueJournalPlace& place) {
  return {
      GroupId(place.group()),
      {StreamId(kFirstJournalStream.value() + queue), ShardIndex(place.log())}};
}

// One record of a journal, as it is proposed.
std::shared_ptr<const ProposalBody> BodyOf(const LogPlace& place,
                                           const v1::QueueJournalEntry& entry);

class QueueJournal : public std::enable_shared_from_this<QueueJournal> {
 public:
  // `replicas` must outlive it.
  QueueJournal(const LogPlace& place, Replicas* replicas)
      : place_(place), replicas_(replicas) {}

  // Returns once the change is committed; changes are kept in order. After
  // the first error there are only errors: what was on its way may stand in the
  // log or not, and somebody has to take the queue over.
  Task<absl::Status> Append(v1::QueueChange change);

  GroupId group() const { return place_.group; }
  // What it has taken since it was made.
  uint64_t bytes() const;

 private:
  // What comes while an entry is being written goes with the next one.
  Task<> WriteNext();

  // Set at construction.
  const LogPlace place_;
  Replicas* const replicas_;

  mutable absl::Mutex mu_;
  std::vector<v1::QueueChange> waiting_ ABSL_GUARDED_BY(mu_);
  std::vector<Resume<absl::Status>> appenders_ ABSL_GUARDED_BY(mu_);
  bool is_writing_ ABSL_GUARDED_BY(mu_) = false;
  absl::Status broken_ ABSL_GUARDED_BY(mu_);
  uint64_t bytes_ ABSL_GUARDED_BY(mu_) = 0;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_QUEUES_QUEUE_JOURNAL_H_
