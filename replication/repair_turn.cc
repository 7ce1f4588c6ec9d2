#include "replication/repair_turn.h"

#include <algorithm>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"

namespace trireme {
namespace {

bool CanFormQuorum(const KnownNode& peer) {
  const std::vector<GroupReport>& groups = peer.report.groups;
  return peer.has_room && !groups.empty() &&
         absl::c_none_of(groups, [](const GroupReport& group) {
           return group.recovering || group.is_stale();
         });
}

}  // namespace

void RepairTurn::StepIntact(const std::vector<KnownNode>& known) {
  report_ = {};
  for (const KnownNode* const peer : Peers(known)) {
    if (report_.consent == 0) report_.consent = peer->report.repair.request;
  }
}

bool RepairTurn::StepCorrupt(const std::vector<KnownNode>& known,
                             const absl::Status& own_obstacle) {
  std::string obstacle = own_obstacle.ok()
                             ? FindObstacle(known)
                             : std::string(own_obstacle.message());
  if (!obstacle.empty()) {
    StepIntact(known);
    report_.obstacle = std::move(obstacle);
    return false;
  }
  if (report_.request == 0) {
    report_ = {.obstacle = "the other nodes have not agreed yet",
               .request = next_request_};
    next_request_ += 2;
  }
  return absl::c_all_of(Peers(known), [this](const KnownNode* peer) {
    return peer->report.repair.consent == report_.request;
  });
}

std::vector<const KnownNode*> RepairTurn::Peers(
    const std::vector<KnownNode>& known) const {
  std::vector<const KnownNode*> peers;
  for (const KnownNode& node : known) {
    if (node.report.node != self_ && node.age <= kSilenceMax &&
        absl::c_linear_search(cell_, node.report.node))
      peers.push_back(&node);
  }
  return peers;
}

std::string RepairTurn::FindObstacle(
    const std::vector<KnownNode>& known) const {
  bool has_intact_peer = false;
  for (const NodeId id : cell_) {
    const auto node = absl::c_find_if(
        known, [id](const KnownNode& one) { return one.report.node == id; });
    if (node == known.end() || node->age > kSilenceMax ||
        HasLost(self_, known, id))
      return absl::StrCat("node ", id.value(), " is unreachable");
    if (id == self_) {
      // The store that it has put aside may still be needed.
      if (std::ranges::any_of(node->report.groups, &GroupReport::recovering))
        return "the node is still recovering";
      continue;
    }
    if (!CanFormQuorum(*node))
      return absl::StrCat("node ", id.value(),
                          " is catching up or low on disk space");
    if (id < self_ && node->report.repair.request != 0)
      return absl::StrCat("node ", id.value(), " is repaired first");
    has_intact_peer |= node->report.repair.obstacle.empty();
  }
  return has_intact_peer ? ""
                         : "the other stores are corrupt too, so it may have "
                           "the only intact copy of some records";
}

}  // namespace trireme
