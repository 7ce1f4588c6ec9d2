// Which shards should go on in other replication groups: all of groups that are
// drained, and of others so many that no cell takes much more than the rest,
// nor a group than the rest of its cell. A pure function.
#ifndef TRIREME_SERVER_CLUSTER_BALANCE_PLAN_H_
#define TRIREME_SERVER_CLUSTER_BALANCE_PLAN_H_

#include <cstdint>
#include <vector>

#include "storage/base/ids.h"

namespace trireme {

// An open shard; loads are in whatever unit.
struct PlacedLoad {
  ShardKey shard;
  GroupId group;
  double load = 0;
  bool may_move = true;
};

struct PlannedMove {
  ShardKey shard;
  GroupId from;
  GroupId to;
  double load = 0;
};

struct BalancePlan {
  std::vector<double> before;  // By group; the meta group has none.
  std::vector<double> after;
  std::vector<PlannedMove> moves;  // Each shard once at most.
};

struct BalanceRules {
  // Of the mean: a cell or group that takes no more keeps its shards.
  double busy = 1.2;
  // The same of one that takes no more than that.
  double cell_load_min = 0;
  double group_load_min = 0;
  // Of what two groups differ by: a move that evens out less is not worth it.
  double gain_min = 0.01;
  size_t moves_max = 100;
  // Groups that are to have no shards, by group; empty: all may have some.
  std::vector<bool> drained = {};
  std::vector<uint32_t> cells = {};  // By group; empty: all are of one.
};

BalancePlan PlanBalance(std::vector<PlacedLoad> shards, uint32_t group_count,
                        const BalanceRules& rules);

}  // namespace trireme

#endif  // TRIREME_SERVER_CLUSTER_BALANCE_PLAN_H_
