// WholeCluster is a simulated cluster of whole nodes. It starts the nodes of a
// cell when the catalog admits them, and stops them when the cell has left, as
// an operator would.
#ifndef TRIREME_TESTS_SIM_NODE_WHOLE_CLUSTER_H_
#define TRIREME_TESTS_SIM_NODE_WHOLE_CLUSTER_H_

#include <memory>
#include <vector>

#include "tests/sim/node/whole_node.h"
#include "tests/sim/sim_fleet.h"

namespace trireme::sim {

struct WholeClusterOptions {
  uint64_t seed = 1;
  bool trace = false;
  int cells = 1;  // Including those that wait to be added.
  WholeNodeOptions node;
  Micros chunk_delay_max = 10 * kMillisecond;  // Of a state transfer.
};

class WholeCluster : public SimFleet {
 public:
  // Starts the first cell.
  explicit WholeCluster(const WholeClusterOptions& options);

  WholeNode& node(int i) { return *nodes_[static_cast<size_t>(i)]; }
  // A random node of the cluster, which may be down.
  int AnyMember();
  // The node on which the caller runs.
  int CurrentNode();
  // The latest time that any wall clock has shown.
  absl::Time latest_wall_time() const { return latest_wall_time_; }
  // Whether any wall clock has ever been set.
  bool clocks_have_jumped() const { return clocks_have_jumped_; }
  // Sets all wall clocks to the latest time, plus `by`.
  void AdvanceClocks(absl::Duration by);
  // The sum of those advances, during which all machines were suspended.
  absl::Duration skipped_time() const { return skipped_time_; }
  void set_chunk_delay_max(Micros delay) { directory_.chunk_delay_max = delay; }

 private:
  void Watch();
  void LookAtClocks();
  void FollowCells(const Cells& cells);

  SimTransport::Directory directory_;
  std::vector<std::unique_ptr<WholeNode>> nodes_;
  LogIndex cells_known_at_ = 0;  // In the meta group.
  absl::Time latest_wall_time_;
  absl::Duration skipped_time_;
  bool clocks_have_jumped_ = false;
};

}  // namespace trireme::sim

#endif  // TRIREME_TESTS_SIM_NODE_WHOLE_CLUSTER_H_
