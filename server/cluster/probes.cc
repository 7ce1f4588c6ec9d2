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

Handicap HandicapOf(const NodeStatus& node, Probe probe) {
  Handicap handicap{.is_low_on_space =
                        probe == Probe::kReady && !node.has_room};
  for (const GroupReport& group : node.report.groups) {
    // A peer may have become stale since its report, for the same reason as
    // this node.
    if (group.staleness.has_value()
            ? *group.staleness + node.age > kStalenessMax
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
  const Handicap own = HandicapOf(*self, probe);
  if (own == Handicap()) return absl::OkStatus();
  bool has_peer = false;
  for (const NodeStatus& peer : status.nodes) {
    if (&peer == &*self || peer.cell != self->cell ||
        peer.health == NodeHealth::kUnreachable)
      continue;
    has_peer = true;
    if (IsStarting(peer, probe) || HandicapOf(peer, probe) >= own) continue;
    if (!self->has_room)
      return absl::UnavailableError("this node is low on disk space");
    return absl::UnavailableError(
        absl::StrCat("this node is not up to date in ", own.stale_replicas,
                     " of its replication groups"));
  }
  // It cannot tell whether the others are down, or serve without it.
  if (!has_peer)
    return absl::UnavailableError(
        "this node cannot reach the other nodes of its cell");
  return absl::OkStatus();
}

}  // namespace trireme
