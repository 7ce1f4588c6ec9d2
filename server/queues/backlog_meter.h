// BacklogMeter measures the backlog of one queue from the queue's state and
// the logs of its stream, so the result does not depend on any receiver
// (docs/guides/queues.md#monitor-the-backlog).
//
// Owned by KeptQueues while this node owns the queue. Thread-safe; nothing
// survives a crash, and the next owner counts again.
#ifndef TRIREME_SERVER_QUEUES_BACKLOG_METER_H_
#define TRIREME_SERVER_QUEUES_BACKLOG_METER_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/status/statusor.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "server/base/api/task.h"
#include "server/base/api/turns.h"
#include "server/queues/queue_keeper.h"
#include "server/streams/reading/shard_backlog.h"
#include "server/streams/reading/shard_logs.h"
#include "storage/base/clock.h"
#include "trireme/internal/queue_calls.pb.h"

namespace trireme {

class BacklogMeter : public std::enable_shared_from_this<BacklogMeter> {
 public:
  enum class Purpose {
    kMetrics,  // Trusts the local replicas, and reads little at a time.
    kRequest,  // Includes every record that was put before the call.
  };

  // All pointers must outlive it.
  BacklogMeter(StreamId stream, const ShardLogs* logs, Clock* clock)
      : stream_(stream), logs_(logs), clock_(clock) {}

  // Blocks, unless another thread is measuring, which then does this too.
  Task<absl::StatusOr<v1::MeasuredBacklog>> Measure(
      std::shared_ptr<QueueKeeper> keeper, Purpose purpose);

  // Whether the metrics need another measurement.
  bool IsDue() const;
  // Nothing unless a recent measurement has succeeded.
  std::optional<v1::MeasuredBacklog> latest() const;

  void NoteReceive();
  // True at first, because they may have called the previous owner.
  bool HasReceivers() const;

 private:
  struct Round;
  struct Arrival {
    Counter counter = 0;
    int64_t ms = 0;
  };

  // These run in turns_.
  absl::StatusOr<v1::MeasuredBacklog> MeasureNow(QueueKeeper& keeper,
                                                 Purpose purpose);
  // Returns whether the shards in other cells can be read.
  bool Refresh(Purpose purpose, Round* round) const;
  absl::Status Count(const Shard& shard, Counter position, Round* round);
  absl::Status FindArrival(const Shard& shard, Counter counter, Round* round);

  // Set at construction.
  const StreamId stream_;
  const ShardLogs* const logs_;
  Clock* const clock_;

  Turns turns_;
  // Owned by the thread that has the turn.
  std::map<ShardIndex, ShardBacklog> shards_;
  std::map<ShardIndex, Arrival> oldest_open_;

  mutable absl::Mutex mu_;
  std::optional<v1::MeasuredBacklog> latest_ ABSL_GUARDED_BY(mu_);
  // Monotonic.
  absl::Duration due_at_ ABSL_GUARDED_BY(mu_) = -absl::InfiniteDuration();
  absl::Duration received_at_ ABSL_GUARDED_BY(mu_) = clock_->MonotonicNow();
};

}  // namespace trireme

#endif  // TRIREME_SERVER_QUEUES_BACKLOG_METER_H_
