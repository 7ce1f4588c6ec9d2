// BalanceOperations evens out what the replication groups take: busy shards go
// on in groups that take less (docs/internals/decisions/0013).
//
// Owned by the Broker; thread-safe.
#ifndef TRIREME_SERVER_CLUSTER_BALANCE_OPERATIONS_H_
#define TRIREME_SERVER_CLUSTER_BALANCE_OPERATIONS_H_

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "replication/replicas.h"
#include "server/base/api/request_context.h"
#include "server/base/api/router.h"
#include "server/base/api/task.h"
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
  struct Parts {
    Router* router = nullptr;
    Replicas* replicas = nullptr;
    const WriteMeter* meter = nullptr;
    RemoteLogs* remote = nullptr;  // Null where all groups are here.
    Timers* timers = nullptr;
    Clock* clock = nullptr;
  };

  explicit BalanceOperations(const Parts& parts) : parts_(parts) {}

  // Answers once all shards have moved, or, of a dry run, with what would be
  // done. Errors: those of MoveShards for placements.
  Task<absl::StatusOr<BalancedGroups>> Balance(BalanceRequest request,
                                               RequestContext context);

 private:
  using Loads = absl::flat_hash_map<ShardKey, double>;  // As WriteMeter's.

  // Asks the other cells one after the other.
  Task<absl::StatusOr<Loads>> GatherLoads(RequestContext context) const;
  absl::StatusOr<BalancedGroups> Plan(const BalanceRequest& request,
                                      const Loads& loads) const;
  absl::Status PlanPlacements(const std::vector<WantedPlacement>& placements,
                              const Loads& loads, BalancePlan* plan) const;
  Task<absl::Status> AwaitMoves(StreamId id, RequestContext context) const;

  const Parts parts_;  // Set at construction.
};

}  // namespace trireme

#endif  // TRIREME_SERVER_CLUSTER_BALANCE_OPERATIONS_H_
