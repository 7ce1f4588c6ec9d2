// SimFleet is a simulated cluster as faults see it: hosts, their network,
// virtual time and the seeded random generator, all on one thread. SimCluster
// and WholeCluster fill it with nodes.
#ifndef TRIREME_TESTS_SIM_SIM_FLEET_H_
#define TRIREME_TESTS_SIM_SIM_FLEET_H_

#include <cstdint>
#include <functional>
#include <utility>
#include <vector>

#include "storage/catalog/cells.h"
#include "tests/sim/sim_host.h"

namespace trireme::sim {

class SimFleet {
 public:
  static constexpr int kNodes = 3;  // Of a cell.

  // `groups_max` includes the groups that may be added.
  SimFleet(uint64_t seed, bool trace, Cells cells, uint32_t groups_max)
      : random_(seed),
        trace_(&events_, trace),
        cells_(std::move(cells)),
        history_(groups_max, &trace_),
        network_(&events_, &random_, &history_, &trace_) {}

  Events& events() { return events_; }
  Random& random() { return random_; }
  Trace& trace() { return trace_; }
  History& history() { return history_; }
  SimNetwork& network() { return network_; }
  // By number, from 0; host i has the id i + 1.
  SimHost& host(int i) { return *hosts_[static_cast<size_t>(i)]; }
  int node_count() const { return static_cast<int>(hosts_.size()); }
  // Node `i` votes in the group, or follows it.
  bool HasGroup(int i, GroupId group) const;
  uint32_t group_count() const { return cells_.group_count(); }
  const Cells& cells() const { return cells_; }

  void StartAll();
  void Run(Micros duration) { events_.RunUntil(events_.now() + duration); }
  // Until `done` or `limit` has passed; false then.
  bool RunUntil(const std::function<bool()>& done, Micros limit);

  // Cuts node `i` off from the others, or joins it again.
  void Isolate(int i);
  void Rejoin(int i);
  // The number of the node that leads the group in its highest term, or -1.
  int LeaderOf(GroupId group);
  // Every group has a leader that more than half of its nodes know.
  bool MajoritiesServe();
  // Every group has a leader that all nodes know, and no replica recovers.
  bool AllServe();
  // Every group has a leader to which nobody but `except` is recovering: that
  // node's disk may be lost.
  bool DiskMayBeLost(int except);

  // Ends all faults and starts what is down.
  void EndFaults();

 protected:
  Events events_;
  Random random_;
  Trace trace_;
  Cells cells_;
  History history_;
  SimNetwork network_;
  std::vector<SimHost*> hosts_;  // Owned by the derived class.

 private:
  // `enough` is asked with how many nodes a group has, and know its leader.
  bool GroupsServe(bool (*enough)(int nodes, int knowing));
};

// Stops Abseil from tracking the order of locks in this process, which takes a
// tenth of a long simulation's time. The unit tests keep tracking it.
void SkipDeadlockDetection();

}  // namespace trireme::sim

#endif  // TRIREME_TESTS_SIM_SIM_FLEET_H_
