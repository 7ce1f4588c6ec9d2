// StallWatch notices that the program behind a Consume call makes no progress
// (docs/guides/consumer-groups.md#stalled-workers). Only the client can tell a
// shard that is being processed from one that waits for its turn, so it reports
// stalls. Without such reports, a worker is stalled while it holds records and
// no shard advances.
//
// Part of a GroupMember, and used by the call's strand.
#ifndef TRIREME_SERVER_STREAMS_CONSUMING_STALL_WATCH_H_
#define TRIREME_SERVER_STREAMS_CONSUMING_STALL_WATCH_H_

#include <map>
#include <optional>
#include <vector>

#include "absl/time/time.h"
#include "server/streams/consuming/consume_scope.h"

namespace trireme {

class StallWatch {
 public:
  // `scope` must outlive it.
  explicit StallWatch(ConsumeScope* scope);

  // These two continue the stall of the worker's earlier call. That call has
  // reported it, or has planned outputs so long ago that may still wait.
  void Resume(const WorkerStall& stall);
  void ResumeOutputs(absl::Duration age);
  void OnReport(ShardIndex shard, std::optional<absl::Duration> stalled);
  void OnAdvance();

  struct Stalls {
    WorkerStall longest;  // If it has lasted long enough to be reported.
    std::vector<ShardIndex> timed_out;
  };
  // Warns the client. `oldest_held` is the shard whose records have been
  // unprocessed longest.
  Stalls Check(std::optional<ShardIndex> oldest_held);

  absl::Duration timeout() const { return timeout_; }

 private:
  struct Stall {
    absl::Duration length;
    absl::Duration noted_at;
    absl::Duration warned_of;
    bool is_reported = false;  // By the client.
  };

  void Note(ShardIndex shard, absl::Duration length, bool is_reported);

  // Set at construction.
  ConsumeScope& scope_;
  const absl::Duration timeout_;
  const absl::Duration warning_;

  std::map<ShardIndex, Stall> stalls_;
  absl::Duration active_at_;
  // Until then, a worker without records may be waiting for its first batches.
  absl::Duration resumes_until_ = -absl::InfiniteDuration();
  WorkerStall resumed_;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_STREAMS_CONSUMING_STALL_WATCH_H_
