#include "server/cluster/balancer.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "storage/base/logging.h"

namespace trireme {
namespace {

constexpr absl::Duration kTimeout = absl::Seconds(30);
// Of WriteMeter, a second. Below it a cell has room, whatever the others take.
constexpr double kBusyCell = 8 << 20;
// The groups of a cell share its disks, so a move between them relieves the
// leader alone. From here on its two copies come near to a gigabit a second.
constexpr double kBusyGroup = 48 << 20;

// A move is a short pause of its shard: not for small differences.
BalanceRules Rules() {
  BalanceRules rules;
  rules.busy = 1.5;
  rules.cell_load_min = kBusyCell;
  rules.group_load_min = kBusyGroup;
  rules.gain_min = 0.1;
  rules.moves_max = 10;
  return rules;
}

}  // namespace

void Balancer::Start() {
  timers_->After(kPeriod, [this] {
    trireme::Start(Look());
    Start();
  });
}

Task<> Balancer::Look() {
  if (replicas_->LeaderOf(kMetaGroup) != replicas_->self()) co_return;
  BalanceRequest request;
  request.rules = Rules();
  const absl::StatusOr<BalancedGroups> balanced = co_await balance_->Balance(
      std::move(request), RequestContext(clock_, kTimeout));
  if (!balanced.ok()) {
    // It is tried again, and matters to nobody meanwhile.
    LogDebug(absl::StrCat("cannot balance the replication groups now: ",
                          balanced.status().ToString()));
    co_return;
  }
  for (const PlannedMove& move : balanced->plan.moves) {
    LogInfo(absl::StrCat("moved shard ", move.shard.shard.value(),
                         " of stream ",
                         balanced->stream_names.at(move.shard.stream),
                         " from group ", move.from.value(), " to group ",
                         move.to.value(), " to balance the load"));
  }
}

}  // namespace trireme
