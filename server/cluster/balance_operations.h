// BalanceOperations evens out what the replication groups take: busy shards go
// on in groups that take less (docs/internals/decisions/0013).
//
// Owned by the Broker; thread-safe.
#ifndef TRIREME_SERVER_CLUSTER_BALANCE_OPERATIONS_H_
#define TRIREME_SERVER_CLUSTER_BALANCE_OPERATIONS_H_

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/status/status.h"
#include "absl/time/time.h"
#include "replication/replicas.h"
#include "server/base/api/api.h"
#include "server/base/api/router.h"
#include "server/base/api/timers.h"
#include "server/base/limits/write_meter.h"
#include "server/cluster/balance_plan.h"
#include "server/streams/reading/remote_logs.h"
#include "storage/base/clock.h"

namespace trireme {

struct WantedPlacement {
  std::string stream_name;
  std::string shard_id;
  GroupId group;
};

struct BalanceRequest {
  bool dry_run = false;
  std::vector<WantedPlacement> placements;  // Empty: by loads and `rules`.
  BalanceRules rules;
};

struct BalancedGroups {
  BalancePlan plan;                              // Loads as of WriteMeter.
  std::map<StreamId, std::string> stream_names;  // Of the moves.
};

class BalanceOperations {
 public:
  // All pointers must outlive it.
  // `remote`: null where all groups are here.
  BalanceOperations(Router* router, Replicas* replicas, const WriteMeter* meter,
                    RemoteLogs* remote, Timers* timers, Clock* clock)
      : router_(router),
        replicas_(replicas),
        meter_(meter),
        remote_(remote),
        timers_(timers),
        clock_(clock) {}

  // Answers once all shards have moved, or, of a dry run, with what would be
  // done. Errors: those of MoveShards for placements.
  void Balance(BalanceRequest request, absl::Duration timeout,
               Done<BalancedGroups> done);

 private:
  struct Call;
  using CallPtr = std::shared_ptr<Call>;

  // Of other cells, one after the other; then plans.
  void GatherLoads(const CallPtr& call);
  void Begin(const CallPtr& call);
  absl::Status Plan(Call* call) const;
  absl::Status PlanPlacements(
      const std::vector<WantedPlacement>& placements,
      const absl::flat_hash_map<ShardKey, double>& loads,
      BalancePlan* plan) const;
  // The moves of one stream after the other.
  void MoveNext(const CallPtr& call);
  void AwaitMoves(const CallPtr& call, StreamId stream);

  // Set at construction.
  Router* const router_;
  Replicas* const replicas_;
  const WriteMeter* const meter_;
  RemoteLogs* const remote_;
  Timers* const timers_;
  Clock* const clock_;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_CLUSTER_BALANCE_OPERATIONS_H_
