#include "replication/leader_balancer.h"

#include <vector>

#include "absl/strings/str_cat.h"
#include "storage/base/logging.h"

namespace trireme {
namespace {

// Leaders leave a node whose log takes so long to write.
constexpr absl::Duration kSlowLogWrite = absl::Milliseconds(100);
constexpr int kSlowBesideFastest = 4;

// Among its voters. Group g belongs to the node g mod n: leaders spread over
// the zones, and every node knows where without asking.
size_t HomeOf(const RaftGroup& group) {
  return group.id().value() % group.core().membership().voters.size();
}

}  // namespace

void LeaderBalancer::OnDrainRequested(const DrainRequested& drain) {
  (drain.reason == DrainReason::kStops ? stops_ : is_drained_) = drain.is_on;
}

bool LeaderBalancer::BeginRound(absl::Duration now) {
  if (now < next_round_ && !IsDraining() && disks_->HasRoom(self_))
    return false;
  next_round_ = now + period_;
  return true;
}

void LeaderBalancer::Balance(RaftGroup& group) const {
  if (group.core().role() != raft::Role::kLeader) return;
  const NodeId better = BetterLeaderOf(group);
  if (better == self_ || better == NodeId()) return;
  const absl::Status status = group.core().TransferLeadership(better);
  if (status.ok()) return;
  LogDebug(absl::StrCat("group ", group.id().value(),
                        ": cannot transfer leadership: ", status.ToString()));
}

bool LeaderBalancer::LeadsAtHome(const RaftGroup& group) const {
  const raft::Raft& core = group.core();
  return core.role() == raft::Role::kLeader &&
         core.membership().voters[HomeOf(group)] == self_ && MayLead(self_);
}

NodeId LeaderBalancer::BetterLeaderOf(const RaftGroup& group) const {
  const raft::Raft& core = group.core();
  const std::vector<NodeId>& nodes = core.membership().voters;
  const size_t count = nodes.size();
  const size_t home = HomeOf(group);
  const bool must_leave = !MayLead(self_);
  for (size_t i = 0; i < count; ++i) {
    const NodeId node = nodes[(home + i) % count];
    if (node == self_) {
      if (must_leave) continue;
      return node;
    }
    if (group.HeldBy(node) >= core.commit_index() && MayLead(node)) return node;
  }
  return NodeId();
}

// Whether leaders should stay at the node, or go there.
bool LeaderBalancer::MayLead(NodeId node) const {
  return disks_->HasRoom(node) && !IsSlow(node) && !IsDraining(node);
}

// Slow by itself and beside the fastest: when all are, nobody should move.
bool LeaderBalancer::IsSlow(NodeId node) const {
  absl::Duration time;
  reports_->Read(
      node, [&](const NodeReport& report) { time = report.log_write_time; });
  return time >= kSlowLogWrite &&
         time > kSlowBesideFastest * reports_->FastestLogWrite();
}

// One that is about to stop would have to hand over again what it is given.
bool LeaderBalancer::IsDraining(NodeId node) const {
  if (node == self_) return IsDraining();
  bool drains = false;
  reports_->Read(node,
                 [&](const NodeReport& report) { drains = report.draining; });
  return drains;
}

}  // namespace trireme
