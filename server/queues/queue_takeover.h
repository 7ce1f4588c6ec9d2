// TakeQueueOver makes this node the keeper of a queue
// (docs/internals/decisions/0015): it begins a new journal, seals the one
// before, so that whoever kept the queue can promise nothing any more, and goes
// on from what that says. If two nodes try it at once, one of them is the
// keeper.
#ifndef TRIREME_SERVER_QUEUES_QUEUE_TAKEOVER_H_
#define TRIREME_SERVER_QUEUES_QUEUE_TAKEOVER_H_

#include <cstdint>
#include <functional>
#include <memory>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "replication/proposal.h"
#include "replication/replicas.h"
#include "server/queues/queue_journal.h"
#include "storage/catalog/catalog.h"
#include "storage/queues/queue_state.h"
#include "trireme/internal/queue_rows.pb.h"

namespace trireme {

// What it asks of the cluster. All of it blocks.
class TakeoverSteps {
 public:
  virtual ~TakeoverSteps() = default;

  // An error of `change` keeps the queue's row as it is.
  using RowChange = std::function<absl::Status(v1::QueueRow*)>;
  virtual absl::Status UpdateRow(RowChange change) = 0;
  virtual ProposalOutcome Propose(GroupId group,
                                  std::shared_ptr<const ProposalBody> body) = 0;
  // All of a log to which nothing comes any more.
  using TakeBatch = absl::FunctionRef<absl::Status(absl::string_view batch)>;
  virtual absl::Status Read(const LogPlace& place, TakeBatch take) = 0;
};

// A queue as it was taken over.
struct KeptQueue {
  QueueState state;
  std::shared_ptr<QueueJournal> journal;
};

struct NewJournal {
  GroupId group;
  uint32_t retention_hours = 0;
  absl::Time now;
  // The queue's. The positions in its expired shards are left out.
  const Stream* stream = nullptr;
};

// `row` as this node knows it. `begin` says where a queue begins that has no
// journal yet. `replicas` must outlive the journal. Errors: it may be tried
// again; kResourceInUse: another node was quicker.
absl::StatusOr<KeptQueue> TakeQueueOver(
    TakeoverSteps* steps, Replicas* replicas, const v1::QueueRow& row,
    const NewJournal& wanted,
    absl::FunctionRef<absl::StatusOr<QueueState>()> begin);

// Forgets the first `count`, for good: one that is opened later is none.
absl::Status DropJournals(TakeoverSteps* steps, const v1::QueueRow& row,
                          int count);

}  // namespace trireme

#endif  // TRIREME_SERVER_QUEUES_QUEUE_TAKEOVER_H_
