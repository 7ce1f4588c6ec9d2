#include "tests/sim/sim_fleet.h"

#include <algorithm>

#include "absl/synchronization/mutex.h"

namespace trireme::sim {

bool SimFleet::HasGroup(int i, GroupId group) const {
  const NodeId node(static_cast<uint32_t>(i) + 1);
  if (group == kMetaGroup) return cells_.CellOf(node).has_value();
  const std::vector<NodeId>& nodes = cells_.NodesOf(group);
  return std::find(nodes.begin(), nodes.end(), node) != nodes.end();
}

void SimFleet::StartAll() {
  for (SimHost* const node : hosts_) {
    if (!node->up()) node->Start();
  }
}

bool SimFleet::RunUntil(const std::function<bool()>& done, Micros limit) {
  const Micros end = events_.now() + limit;
  while (!done()) {
    if (events_.now() >= end) return false;
    Run(50 * kMillisecond);
  }
  return true;
}

void SimFleet::Isolate(int i) {
  for (int j = 0; j < node_count(); ++j) {
    if (j == i) continue;
    network_.Block(host(i).id(), host(j).id());
    network_.Block(host(j).id(), host(i).id());
  }
}

void SimFleet::Rejoin(int i) {
  for (int j = 0; j < node_count(); ++j) {
    if (j == i) continue;
    network_.Unblock(host(i).id(), host(j).id());
    network_.Unblock(host(j).id(), host(i).id());
  }
}

int SimFleet::LeaderOf(GroupId group) {
  int leader = -1;
  Term term = 0;
  for (int i = 0; i < node_count(); ++i) {
    if (!host(i).up() || !HasGroup(i, group)) continue;
    const GroupReport report = host(i).ReportOf(group);
    if (report.leads && report.term > term) {
      leader = i;
      term = report.term;
    }
  }
  return leader;
}

bool SimFleet::MajoritiesServe() {
  return GroupsServe(
      [](int nodes, int knowing) { return knowing > nodes / 2; });
}

bool SimFleet::AllServe() {
  return GroupsServe([](int nodes, int knowing) { return knowing == nodes; });
}

bool SimFleet::GroupsServe(bool (*enough)(int nodes, int knowing)) {
  for (uint32_t g = 0; g < group_count(); ++g) {
    const GroupId group(g);
    if (cells_.NodesOf(group).empty()) continue;  // Its cell was removed.
    const int leader = LeaderOf(group);
    if (leader < 0) return false;
    int nodes = 0;
    int knowing = 0;
    for (int i = 0; i < node_count(); ++i) {
      if (!HasGroup(i, group)) continue;
      ++nodes;
      if (host(i).up() &&
          host(i).loop()->LeaderOf(group) == NodeId(leader + 1) &&
          !host(i).ReportOf(group).recovering) {
        ++knowing;
      }
    }
    if (!enough(nodes, knowing)) return false;
  }
  return true;
}

bool SimFleet::DiskMayBeLost(int except) {
  for (const SimHost* const other : hosts_) {
    if (other->is_member() && !other->up()) return false;
  }
  for (uint32_t g = 0; g < group_count(); ++g) {
    if (cells_.NodesOf(GroupId(g)).empty()) continue;
    const int leader = LeaderOf(GroupId(g));
    if (leader < 0) return false;
    const GroupReport report = host(leader).ReportOf(GroupId(g));
    if (report.recovering) return false;
    for (const GroupReport::Peer& peer : report.peers) {
      if (peer.recovering && peer.node != NodeId(except + 1)) return false;
    }
    for (int i = 0; i < node_count(); ++i) {
      if (HasGroup(i, GroupId(g)) && host(i).up() &&
          host(i).ReportOf(GroupId(g)).recovering)
        return false;
    }
  }
  return true;
}

void SimFleet::EndFaults() {
  trace_.Add("faults end");
  network_.Heal();
  for (SimHost* const node : hosts_) {
    node->set_speeds({});
    node->EndFaults();
    if (!node->up()) node->Start();
  }
}

void SkipDeadlockDetection() {
  absl::SetMutexDeadlockDetectionMode(absl::OnDeadlockCycle::kIgnore);
}

}  // namespace trireme::sim
