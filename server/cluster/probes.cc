#include "server/cluster/probes.h"

#include <algorithm>
#include <compare>
#include <cstddef>

#include "absl/strings/str_cat.h"

namespace trireme {
namespace {

// How much is wrong with a node.
struct Handicap {
  size_t stale_replicas = 0;
  bool is_low_on_space = false;

  friend auto operator<=>(const Handicap&, const Handicap&) = default;
};

absl::Duration HighestStaleness(const NodeStatus& node) {
  absl::Duration highest;
  for (const GroupReport& group : node.report.groups)
    highest = std::max(highest, group.staleness.value_or(highest));
  return highest;
}

Handicap HandicapOf(const NodeStatus& node, const NodeStatus& self,
                    Probe probe) {
  Handicap handicap{.is_low_on_space =
                        probe == Probe::kReady && !node.has_room};
  // A peer may have become stale since its report, for the same reason as this
  // node. That is ruled out if it was still fresh well after this node.
  const absl::Duration fresh_max =
      std::max(kStalenessMax, HighestStaleness(self) - kStalenessMax / 2);
  for (const GroupReport& group : node.report.groups) {
    if (group.staleness.has_value()
            ? group.is_stale() || *group.staleness + node.age > fresh_max
            : group.leader == NodeId())
      ++handicap.stale_replicas;
  }
  return handicap;
}

bool IsStarting(const NodeStatus& node, Probe probe) {
  return std::ranges::any_of(node.report.groups, [&](const GroupReport& group) {
    const bool was_never_fresh = group.staleness == absl::InfiniteDuration();
    return probe == Probe::kReady
               ? was_never_fresh || group.recovering
               : was_never_fresh && group.group == kMetaGroup;
  });
}

}  // namespace

absl::Status CheckProbe(const ClusterStatus& status, Probe probe) {
  const auto self = std::ranges::find(
      status.nodes, status.answered_by,
      [](const NodeStatus& node) { return node.report.node; });
  if (self == status.nodes.end() || self->report.groups.empty() ||
      IsStarting(*self, probe))
    return absl::UnavailableError("this node has not caught up yet");
  const Handicap own = HandicapOf(*self, *self, probe);
  if (own == Handicap()) return absl::OkStatus();
  bool has_peer = false;
  for (const NodeStatus& peer : status.nodes) {
    if (&peer == &*self || peer.cell != self->cell ||
        peer.health == NodeHealth::kUnreachable)
      continue;
    has_peer = true;
    if (IsStarting(peer, probe) || HandicapOf(peer, *self, probe) >= own)
      continue;
    if (!self->has_room)
      return absl::UnavailableError("this node is low on disk space");
    return absl::UnavailableError(
        absl::StrCat("this node is not up to date in ", own.stale_replicas,
                     " of its replication groups"));
  }
  // It cannot tell whether the others are down, or serve without it.
  if (!has_peer)
    return absl::UnavailableError(
        "this node has no recent report from the other nodes of its cell; they "
        "are down, or the network is cut or congested");
  return absl::OkStatus();
}

}  // namespace trireme
