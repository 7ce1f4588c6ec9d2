// A simulated cluster of one cell or several, three nodes each: network, disks,
// clocks and all, in one thread, from one seed. Scenarios and the swarm drive
// it.
#ifndef TRIREME_TESTS_SIM_SIM_CLUSTER_H_
#define TRIREME_TESTS_SIM_SIM_CLUSTER_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <vector>

#include "storage/catalog/cells.h"
#include "tests/sim/random.h"
#include "tests/sim/sim_events.h"
#include "tests/sim/sim_fleet.h"
#include "tests/sim/sim_history.h"
#include "tests/sim/sim_network.h"
#include "tests/sim/sim_node.h"
#include "tests/sim/sim_trace.h"

namespace trireme::sim {

struct SimClusterOptions {
  uint64_t seed = 1;
  bool trace = false;
  SimNodeOptions node;
  // Nodes of all but the first wait to be taken in with groups of their own.
  int cells = 1;
  // Each node keeps so many times the log of the one before it.
  uint64_t log_kept_factor = 1;
};

// Small limits, so that trimming, recycling and state pulls happen all the
// time.
SimNodeOptions SmallNodes(uint32_t group_count);

class SimCluster : public SimFleet {
 public:
  // The nodes are not started.
  explicit SimCluster(const SimClusterOptions& options);

  // By number, from 0; node i has the id i + 1. Of the first cell it leads
  // group i by preference.
  SimNode& node(int i) { return *nodes_[static_cast<size_t>(i)]; }
  // `preferred`, or another node that is up and has the group; -1: none.
  int HolderOf(GroupId group, int preferred);
  // Adds as many as the options say, once; false while a node is down.
  bool AddGroups();
  // What was committed of them: nodes hear of it.
  const std::vector<AddedGroups>& added_groups() const { return added_groups_; }
  void SetAddedGroups(std::vector<AddedGroups> added);

  // Besides, every node has applied the same.
  bool AllEqual();
  // Ends all faults and starts what is down; then all must serve and be equal
  // within `limit`, with all that was acknowledged. Reports to the history.
  void HealAndCheck(Micros limit);

 private:
  const uint32_t groups_to_add_;
  const uint32_t formed_groups_;
  std::vector<AddedGroups> added_groups_;
  std::vector<std::unique_ptr<SimNode>> nodes_;
};

}  // namespace trireme::sim

#endif  // TRIREME_TESTS_SIM_SIM_CLUSTER_H_
