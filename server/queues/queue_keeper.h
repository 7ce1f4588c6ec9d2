// QueueKeeper hands a queue's records out, one to one receiver at a time, and
// hears what became of them. It is on one node, the leader of the group that
// has the queue's journal; nothing is said before it stands there
// (docs/internals/decisions/0015).
//
// Owned by Queues. Thread-safe; nothing blocks. After a crash, or a change of
// the leader, another goes on from the journal.
#ifndef TRIREME_SERVER_QUEUES_QUEUE_KEEPER_H_
#define TRIREME_SERVER_QUEUES_QUEUE_KEEPER_H_

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/container/btree_set.h"
#include "absl/status/status.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "server/base/api/task.h"
#include "server/base/api/timers.h"
#include "server/base/api/turns.h"
#include "server/base/api/work_pool.h"
#include "server/queues/queue_journal.h"
#include "server/queues/queue_lookup.h"
#include "server/queues/queue_source.h"
#include "server/queues/queue_takeover.h"
#include "server/streams/reading/shard_reader.h"
#include "storage/base/clock.h"
#include "storage/queues/queue_state.h"
#include "trireme/internal/queue_calls.pb.h"

namespace trireme {

// All outlive the keeper.
struct QueueKeeperParts {
  const Catalog* catalog = nullptr;
  Subscriptions* subscriptions = nullptr;
  const ShardReader* reader = nullptr;
  WorkPool* pool = nullptr;  // Its threads may wait for the disk.
  Timers* timers = nullptr;
  Clock* clock = nullptr;
  Replicas* replicas = nullptr;
  WorkPool* far_pool = nullptr;  // Its threads may wait for other nodes.
};

// In somebody's hands at a time, of a queue.
inline constexpr size_t kQueueInFlightMax = 120'000;
// Received and not acknowledged, dead letters too.
inline constexpr size_t kQueueOpenMax = 1'000'000;

v1::QueueReply QueueErrorReply(const absl::Status& status);

// What a BacklogMeter needs of a queue's state.
struct QueueProgress {
  absl::Status status;  // For Await, which sets it if the node stops.
  QueueCounts counts;
  // For each shard, the first counter that was never received.
  std::map<ShardIndex, Counter> positions;
  // For each shard, the oldest unacknowledged record that is not dead.
  std::map<ShardIndex, Counter> oldest_open;
};

class QueueKeeper : public std::enable_shared_from_this<QueueKeeper> {
 public:
  QueueKeeper(const QueueKeeperParts& parts, const v1::QueueRow& queue,
              KeptQueue kept);

  // Again and again: shards come, settings change, and records expire.
  void Tend(const v1::QueueSettings& settings);
  // Whoever waits is told that the queue is kept elsewhere.
  void Stop();

  // These continue on a thread that must not block.
  Task<v1::QueueReply> Receive(v1::ReceiveCall call);
  Task<v1::QueueReply> Settle(v1::DeliveriesCall call);
  Task<QueueProgress> Inspect();

  GroupId group() const { return journal_->group(); }
  StreamId stream() const { return stream_; }
  // Whether it has missed records within the last hour.
  bool HasMissed() const;
  QueueCounts counts() const {
    absl::MutexLock lock(&counts_mu_);
    return counts_;
  }
  // The journal takes no more: somebody has to take the queue over.
  bool has_ended() const { return has_ended_; }
  // The same to begin a new journal, before this one is too large or expires.
  bool is_old() const;

 private:
  struct Waiting {
    v1::ReceiveCall call;
    absl::Duration until;  // Monotonic.
    Resume<v1::QueueReply> resume;
  };

  // The coroutine has the turn from here until it next waits.
  Task<> TakeTurn();

  // These run in turns_.
  void Serve();
  void ApplyReceiveLimit();
  // As long as somebody comes for records.
  void ReadAhead();
  void StopReading();
  // What the stream does not keep any more, the queue does not either.
  void Expire();
  // Looks up the records in `old`, then the oldest of each shard, and then more
  // for as long as some have expired.
  Task<> ExpireOldest(std::vector<QueuePlace> old);
  // While nothing reads ahead, only this notices the records that expire.
  Task<> LookForGaps(StreamPtr stream);
  // Closed shards leave the catalog once their records have expired.
  void NoteForgottenShards(const StreamPtr& stream);
  // Moves the queue's positions beyond them.
  void NoteGaps(const std::vector<QueueGap>& gaps);
  // Notes the records that the gaps had beyond one each.
  Task<> CountMissed(StreamPtr stream, std::vector<QueueGap> gaps);
  void NoteMissed(v1::QueueChange change);
  // The records, `count` at most, that the next receive gets again.
  std::vector<QueuePlace> NextRedelivery(bool dead, size_t count) const;
  // Whether the record may have failed only because of another in its batch,
  // and cannot afford to do so again.
  bool NeedsIsolation(const OpenRecord& record) const;
  // False when there is nothing for the first of them now.
  bool ServeFirst(bool dead);
  void GiveNew(Waiting waiting, const std::vector<ReadRecord>& records);
  // Looks the records up in the stream, settles those that have expired, and
  // continues in a turn.
  Task<LookedUp> LookUp(std::vector<QueuePlace> places);
  Task<> Redeliver(Waiting waiting, std::vector<QueuePlace> places);
  void GiveAgain(Waiting waiting, LookedUp found);
  // Notes that they are received, and answers once that stands in the journal.
  void Hand(Waiting waiting, std::vector<v1::ReceivedRecord> records);
  void SettleNow(const v1::DeliveriesCall& call, Resume<v1::QueueReply> resume);
  void AnswerLate(absl::Duration now);
  void ArmTimer(absl::Duration now);
  // These two append the change in the turn, and continue outside it.
  Task<absl::Status> Write(v1::QueueChange change);
  Task<> WriteAndReply(v1::QueueChange change, v1::QueueReply reply,
                       Resume<v1::QueueReply> resume);
  absl::Status Check(const v1::DeliveriesCall& call,
                     const v1::Delivery& delivery) const;
  int64_t NowMs() const;  // By the queue's clock.
  v1::QueueChange NewChange(v1::QueueChange::Kind kind) const;

  // Set at construction.
  const QueueKeeperParts parts_;
  const QueueLookup lookup_;
  QueueGapFinder gap_finder_;  // Used while `is_looking_for_gaps_`.
  const StreamId stream_;
  const std::string name_;
  const int64_t created_ms_;
  const std::shared_ptr<QueueJournal> journal_;

  const absl::Duration began_at_;  // Monotonic.
  // What the queue's clock showed then. It goes on from keeper to keeper, at
  // an even pace: a wrong wall clock hides no record for long.
  const int64_t began_ms_;

  std::atomic<bool> has_ended_ = false;

  mutable absl::Mutex counts_mu_;
  QueueCounts counts_ ABSL_GUARDED_BY(counts_mu_);  // As last served.

  Turns turns_;
  // Owned by who has the turn.
  QueueState state_;
  v1::QueueSettings settings_;
  std::optional<uint32_t> applied_receives_max_;
  std::shared_ptr<QueueSource> source_;         // Null: nobody reads.
  std::array<std::deque<Waiting>, 2> waiting_;  // For records; dead letters.
  absl::btree_set<QueuePlace> being_read_;
  absl::Duration timer_at_ = absl::InfiniteDuration();  // Monotonic.
  absl::Duration expired_at_;                           // The same.
  int64_t trimmed_until_ms_ = 0;  // The stream's, at that time.
  StreamPtr seen_;                // The stream at the last call of Tend.
  bool may_have_gaps_ = true;
  bool is_looking_for_gaps_ = false;
  absl::Duration looks_for_gaps_at_ = -absl::InfiniteDuration();  // Monotonic.
  absl::Duration warns_at_ = -absl::InfiniteDuration();           // The same.
  // The same: nothing is looked up before, because a replica lagged.
  absl::Duration looks_up_at_ = -absl::InfiniteDuration();
  absl::Duration wanted_at_;  // The same: somebody waited for new records.
};

}  // namespace trireme

#endif  // TRIREME_SERVER_QUEUES_QUEUE_KEEPER_H_
