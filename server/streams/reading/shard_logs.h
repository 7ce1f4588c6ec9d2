// ShardLogs is where a node reads logs of shards: those that it has from its
// own state, those of other cells from there (remote_logs.h). Records that are
// corrupt here come from another replica.
//
// Owned by the Broker; thread-safe.
#ifndef TRIREME_SERVER_STREAMS_READING_SHARD_LOGS_H_
#define TRIREME_SERVER_STREAMS_READING_SHARD_LOGS_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "replication/replicas.h"
#include "server/base/api/request_context.h"
#include "server/base/api/task.h"
#include "server/streams/reading/remote_logs.h"
#include "storage/base/ids.h"
#include "storage/shards/shard_log.h"
#include "storage/state/state_machine.h"

namespace trireme {

class TierIndex;
class WorkPool;

class ShardLogs {
 public:
  // All pointers must outlive it. `remote`: null where all groups are here.
  // `tier_pool` waits for the tier, and is null without one.
  ShardLogs(const StateMachine* state, Replicas* replicas, RemoteLogs* remote,
            WorkPool* tier_pool = nullptr)
      : state_(state),
        replicas_(replicas),
        remote_(remote),
        tier_pool_(tier_pool) {}

  bool IsHere(GroupId group) const {
    return remote_ == nullptr || replicas_->HasGroup(group);
  }
  bool IsCorrupt() const { return !state_->damage().ok(); }
  const Catalog& catalog() const;
  Replicas* replicas() const { return replicas_; }
  // See Replicas::placement_version.
  uint64_t placement_version() const { return replicas_->placement_version(); }
  WorkPool* tier_pool() const { return tier_pool_; }
  // This node reads the log's records before that counter from the tier.
  Counter LocalFrom(const LogPlace& place) const;
  const TierIndex& tier_index() const;

  // StateOf says something.
  bool Knows(const LogPlace& place) const;
  // From memory; of a log elsewhere, as it was told last.
  ShardState StateOf(const LogPlace& place) const;

  // These block: on the disk, or until another cell answers. See ShardLog. What
  // `state` gets is of a moment before: up to there nothing is left out.
  absl::Status Learn(const LogPlace& place) const;  // So that Knows is true.
  absl::StatusOr<bool> TryRead(const LogPlace& place, Counter from,
                               size_t bytes_max, int64_t horizon_ms,
                               ShardLog::Take take, ShardState* state) const;
  // Gives the blocks on this node's disk to `take`, even those that have
  // expired or were trimmed. It may leave some out.
  absl::Status ScanStored(const LogPlace& place, Counter from, size_t bytes_max,
                          ShardLog::Take take) const;
  absl::StatusOr<Counter> FindTime(const LogPlace& place, int64_t time_ms,
                                   ShardState* state) const;

  // Continues when StateOf and what is read have all that was acknowledged
  // before, on a thread that must not block.
  Task<absl::Status> AwaitFresh(std::vector<LogPlace> places,
                                RequestContext context) const;
  // While the answer lives, what comes to the log reaches the tails.
  std::shared_ptr<void> Follow(const LogPlace& place, ShardIndex shard) const;

 private:
  bool NeedsOtherReplica(const absl::Status& read) const;
  absl::StatusOr<bool> ReadRemote(const LogPlace& place, Counter from,
                                  size_t bytes_max, int64_t horizon_ms,
                                  ShardLog::Take take, ShardState* state) const;
  Task<absl::Status> AwaitFreshOnce(const std::vector<LogPlace>& places,
                                    RequestContext context) const;
  Task<absl::Status> LearnState(v1::NodeCall question,
                                RequestContext context) const;

  // Set at construction.
  const StateMachine* const state_;
  Replicas* const replicas_;
  RemoteLogs* const remote_;
  WorkPool* const tier_pool_;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_STREAMS_READING_SHARD_LOGS_H_
