#include "tests/sim/sim_cluster.h"

#include <algorithm>
#include <string>

#include "absl/strings/str_cat.h"

namespace trireme::sim {

SimNodeOptions SmallNodes(uint32_t group_count) {
  SimNodeOptions options;
  options.loop.nodes = {NodeId(1), NodeId(2), NodeId(3)};
  options.loop.group_count = group_count;
  options.loop.entry_bytes_max = 4u << 10;
  options.loop.waiting_bytes_max = 32u << 10;
  options.loop.apply_bytes_max = 8u << 10;
  options.loop.cached_payload_bytes = 4u << 10;
  options.loop.log_bytes_kept = 16u << 10;
  options.loop.disk_free_bytes_min = 512u << 10;
  options.log.segment_bytes = 64u << 10;
  options.disk_bytes = 16u << 20;
  return options;
}

SimCluster::SimCluster(const SimClusterOptions& options)
    : SimFleet(
          options.seed, options.trace,
          Cells(options.node.loop.nodes, options.node.loop.group_count, {}),
          options.node.loop.group_count + options.node.groups_to_add),
      groups_to_add_(options.node.groups_to_add),
      formed_groups_(options.node.loop.group_count) {
  if (options.node.product_commands) history_.IgnoreCommands();
  const SimWorld world{&events_,  &random_,  &trace_,
                       &history_, &network_, &added_groups_};
  SimNodeOptions node = options.node;
  for (int cell = 0; cell < options.cells; ++cell) {
    node.loop.cell.clear();
    const auto first = static_cast<uint32_t>(cell * kNodes) + 1;
    for (uint32_t i = first; cell > 0 && i < first + kNodes; ++i)
      node.loop.cell.push_back(NodeId(i));
    for (uint32_t i = first; i < first + kNodes; ++i) {
      nodes_.push_back(std::make_unique<SimNode>(NodeId(i), node, world));
      hosts_.push_back(nodes_.back().get());
      node.loop.log_bytes_kept *= options.log_kept_factor;
    }
  }
}

int SimCluster::HolderOf(GroupId group, int preferred) {
  const auto has = [&](int i) { return node(i).up() && HasGroup(i, group); };
  if (has(preferred)) return preferred;
  for (int i = 0; i < node_count(); ++i) {
    if (has(i)) return i;
  }
  return -1;
}

bool SimCluster::AddGroups() {
  AddedGroups added;
  added.until = group_count() + groups_to_add_;
  for (int i = node_count() - kNodes; i < node_count(); ++i) {
    if (!node(i).up()) return false;
    added.founders[node(i).id()] = node(i).incarnation();
    if (i >= kNodes) added.joined[node(i).id()] = {};
  }
  trace_.Add("add groups", added.until);
  SetAddedGroups({std::move(added)});
  return true;
}

void SimCluster::SetAddedGroups(std::vector<AddedGroups> added) {
  added_groups_ = std::move(added);
  cells_ = Cells(cells_.all().front(), formed_groups_, added_groups_);
  for (auto& node : nodes_) node->LearnGroups();
}

bool SimCluster::AllEqual() {
  if (!AllServe()) return false;
  for (uint32_t g = 0; g < group_count(); ++g) {
    const GroupId group(g);
    for (int i = 0; i < node_count(); ++i) {
      if (!HasGroup(i, group)) continue;
      if (node(i).state().Applied(group).index != history_.committed(group) ||
          node(i).ReportOf(group).commit_index != history_.committed(group)) {
        return false;
      }
    }
  }
  return true;
}

void SimCluster::HealAndCheck(Micros limit) {
  EndFaults();
  // The news travels, and every question asked before runs out: from now on
  // nothing may be full any more.
  Run(5 * kSecond);
  if (!RunUntil([this] { return AllEqual(); }, limit)) {
    std::string what = absl::StrCat("after ", limit / kSecond,
                                    " s without faults not all is well:");
    for (uint32_t g = 0; g < group_count(); ++g) {
      absl::StrAppend(&what, " group ", g, " (", history_.committed(GroupId(g)),
                      ")");
      for (int i = 0; i < node_count(); ++i) {
        if (!node(i).up() || !HasGroup(i, GroupId(g))) continue;
        const GroupReport report = node(i).ReportOf(GroupId(g));
        absl::StrAppend(&what, " [node ", i + 1, ": leader ",
                        report.leader.value(), " term ", report.term,
                        " commit ", report.commit_index, " applied ",
                        node(i).state().Applied(GroupId(g)).index,
                        report.recovering ? " recovering]" : "]");
      }
    }
    history_.Fail("heals", what);
  }
  for (auto& node : nodes_) node->state().CheckAll();
  history_.CheckTakenOrder();
}

}  // namespace trireme::sim
