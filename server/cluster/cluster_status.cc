#include "server/cluster/cluster_status.h"

#include <algorithm>
#include <map>
#include <optional>
#include <utility>

#include "storage/consumer_groups/lease_table.h"

namespace trireme {
namespace {

// The peers that `self` has no connection to.
std::vector<LostPeer> LostTo(NodeId self, const std::vector<KnownNode>& known) {
  for (const KnownNode& node : known) {
    if (node.report.node == self) return node.report.lost_peers;
  }
  return {};
}

NodeStatus StatusOf(const ClusterMember& member,
                    const std::vector<KnownNode>& known,
                    const std::vector<LostPeer>& lost) {
  NodeStatus status;
  status.report.node = member.node;
  status.report.zone = member.zone;
  status.cell = member.cell;
  const auto found = std::find_if(
      known.begin(), known.end(),
      [&](const KnownNode& node) { return node.report.node == member.node; });
  status.age = absl::InfiniteDuration();
  if (found == known.end()) return status;
  status.report = found->report;
  status.age = found->age;
  status.has_room = found->has_room;
  status.clock_offset = found->clock_offset;
  const bool is_lost = std::any_of(
      lost.begin(), lost.end(),
      [&](const LostPeer& peer) { return peer.node == member.node; });
  if (is_lost || found->age > kSilenceMax) return status;
  bool recovering = false;
  for (const GroupReport& group : found->report.groups) {
    recovering = recovering || group.recovering;
    if (group.leads) ++status.groups_led;
  }
  status.health = recovering ? NodeHealth::kCatchingUp : NodeHealth::kHealthy;
  return status;
}

// Adds what one node says of a group. A leader of a newer term knows best.
void Merge(NodeId from, const GroupReport& report, bool fresh,
           GroupStatus* status) {
  status->group = report.group;
  status->commit_index = std::max(status->commit_index, report.commit_index);
  auto replica = std::find_if(
      status->replicas.begin(), status->replicas.end(),
      [from](const GroupStatus::Replica& r) { return r.node == from; });
  if (replica == status->replicas.end()) {
    status->replicas.push_back({from, report.commit_index, false});
    replica = status->replicas.end() - 1;
  }
  replica->recovering = replica->recovering || report.recovering;
  const bool newer = report.term > status->term;
  const bool tells_leader = report.term == status->term &&
                            (report.leads || status->leader.value() == 0);
  if (!fresh || !(newer || tells_leader)) return;
  status->term = report.term;
  status->leader = report.leads ? from : report.leader;
}

// The leader's knowledge of its followers' disks.
void TakeMatches(const GroupReport& report, GroupStatus* status) {
  for (const GroupReport::Peer& peer : report.peers) {
    auto replica = std::find_if(
        status->replicas.begin(), status->replicas.end(),
        [&](const GroupStatus::Replica& r) { return r.node == peer.node; });
    if (replica == status->replicas.end()) {
      status->replicas.push_back({peer.node, peer.match, peer.recovering});
      continue;
    }
    replica->match = peer.match;
    replica->recovering = replica->recovering || peer.recovering;
  }
}

}  // namespace

std::vector<WaitingNode> WaitingNodesOf(const std::vector<KnownNode>& known) {
  std::map<NodeId, WaitingNode> waiting;
  for (const KnownNode& node : known) {
    if (node.age > kSilenceMax) continue;
    for (const WaitingNode& one : node.report.waiting_nodes)
      waiting[one.node] = one;
  }
  std::vector<WaitingNode> all;
  for (auto& [node, one] : waiting) all.push_back(std::move(one));
  return all;
}

std::vector<StalledWorker> FindStalledWorkers(const Catalog& catalog,
                                              const LeaseTable& leases) {
  constexpr size_t kStalledWorkersMax = 100;
  std::vector<std::pair<StreamId, StalledWorker>> found;
  leases.Read([&found](const ConsumerGroups& groups) {
    for (const auto& [id, group] : groups) {
      for (const auto& [number, worker] : group.workers) {
        if (worker.stall.stalled_ms == 0) continue;
        found.emplace_back(id.stream, StalledWorker{"", group.name, worker.name,
                                                    worker.stall.shard,
                                                    worker.stall.stalled_ms});
      }
    }
  });
  std::ranges::stable_sort(found, std::greater(), [](const auto& entry) {
    return entry.second.stalled_ms;
  });
  std::vector<StalledWorker> workers;
  for (auto& [id, worker] : found) {
    const auto stream = catalog.Find(id);
    if (stream == nullptr || workers.size() == kStalledWorkersMax) continue;
    worker.stream = stream->name;
    workers.push_back(std::move(worker));
  }
  return workers;
}

PlacementStatus DescribePlacement(const Catalog& catalog) {
  constexpr size_t kMoves = 20;
  const Cells cells = catalog.cells();
  const std::vector<CellUse> use = UseOfCells(catalog);
  PlacementStatus placement{{}, RecentMoves(catalog, kMoves)};
  for (uint32_t i = 0; i < cells.all().size(); ++i) {
    const std::optional<GroupId> group = cells.AnyGroupOf(i);
    if (!group) continue;
    placement.cells.push_back(
        {i + 1, cells.IsDrained(*group), cells.IsLeaving(*group), use[i]});
  }
  return placement;
}

ClusterStatus SummarizeCluster(NodeId self,
                               const std::vector<ClusterMember>& members,
                               const std::vector<KnownNode>& known) {
  ClusterStatus cluster;
  cluster.answered_by = self;
  cluster.waiting_nodes = WaitingNodesOf(known);
  const std::vector<LostPeer> lost = LostTo(self, known);
  for (const ClusterMember& member : members) {
    cluster.nodes.push_back(StatusOf(member, known, lost));
  }
  std::map<GroupId, GroupStatus> groups;
  for (const NodeStatus& node : cluster.nodes) {
    for (const GroupReport& report : node.report.groups) {
      Merge(node.report.node, report, node.health != NodeHealth::kUnreachable,
            &groups[report.group]);
    }
  }
  for (NodeStatus& node : cluster.nodes) {
    for (const GroupReport& report : node.report.groups) {
      GroupStatus& status = groups[report.group];
      if (report.is_stale() && status.leader != NodeId() &&
          node.health != NodeHealth::kUnreachable) {
        ++node.stale_replicas;
        node.health = NodeHealth::kCatchingUp;
      }
      if (status.leader == node.report.node && report.leads) {
        TakeMatches(report, &status);
      }
    }
  }
  for (auto& [group, status] : groups) {
    std::sort(status.replicas.begin(), status.replicas.end(),
              [](const GroupStatus::Replica& a, const GroupStatus::Replica& b) {
                return a.node < b.node;
              });
    cluster.groups.push_back(std::move(status));
  }
  return cluster;
}

}  // namespace trireme
