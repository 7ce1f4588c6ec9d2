// SimHost is a simulated node as faults see it: a process that can crash or
// stand still, a disk and a clock. SimNode runs the replication layer on it,
// and WholeNode runs the entire server.
#ifndef TRIREME_TESTS_SIM_SIM_HOST_H_
#define TRIREME_TESTS_SIM_SIM_HOST_H_

#include <cstdint>
#include <memory>
#include <random>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "replication/group_loop.h"
#include "tests/sim/fault_disk.h"
#include "tests/sim/random.h"
#include "tests/sim/sim_clock.h"
#include "tests/sim/sim_events.h"
#include "tests/sim/sim_history.h"
#include "tests/sim/sim_network.h"
#include "tests/sim/sim_trace.h"

namespace trireme::sim {

// What nodes share; all of it outlives them.
struct SimWorld {
  Events* events;
  Random* random;
  Trace* trace;
  History* history;
  SimNetwork* network;
  const std::vector<AddedGroups>* added_groups;
};

// How long the node's threads take for one turn.
struct SimSpeeds {
  Micros loop_max = 100;
  Micros sync_min = 100;
  Micros sync_max = 1000;
  Micros apply_max = 200;
};

class SimHost {
 public:
  enum class Stop {
    kKill,          // The process dies; what it wrote stays.
    kPowerFailure,  // The machine dies; what was not synced may be gone.
  };

  SimHost(NodeId id, const SimWorld& world);
  virtual ~SimHost() = default;

  NodeId id() const { return id_; }
  virtual bool up() const = 0;
  // False before the node has joined the cluster and after it has left.
  virtual bool is_member() const { return true; }
  // Grows with each start.
  uint64_t life() const { return life_number_; }
  // Null when not up.
  virtual GroupLoop* loop() = 0;
  FaultDisk& disk() { return *disk_; }
  SimClock& clock() { return clock_; }
  // The group's part of the node's own report; the node is up. Until its first
  // tick a node is taken to recover.
  GroupReport ReportOf(GroupId group);

  virtual void Start() = 0;
  // `in_write`: in the middle of a write of the log, if there is one.
  virtual void Crash(Stop how, bool in_write = false) = 0;
  // Begins an orderly stop, as SIGTERM does. OnFatal reports its end.
  virtual void Terminate() {}
  // A new, empty disk. The node is not up.
  virtual void Wipe() = 0;
  // Damages up to `bits` bits of segments that were surely synced. The node is
  // not up. Returns how many.
  int FlipBits(int bits);
  // Damages the last batch that is not a mark. The node is not up.
  void FlipBitOfLastWrite();
  // Removes the newest segment that holds a batch. The node is not up.
  void LoseNewestSegment();
  // The disk fails under the state machine.
  virtual void FailNextApply() = 0;
  // How many unflushed entries the state takes while the disk is full.
  virtual void HoldAtMost(size_t /*entries*/) {}
  void Pause(Micros duration);
  Micros paused_until() const { return paused_until_; }
  // The disk is whole and has space again, the process runs.
  virtual void EndFaults() = 0;
  void set_speeds(const SimSpeeds& speeds) { speeds_ = speeds; }
  const SimSpeeds& speeds() const { return speeds_; }

  // Called when the node has stopped itself, after its crash.
  void OnFatal(absl::AnyInvocable<void()> on_fatal) {
    on_fatal_ = std::move(on_fatal);
  }

 protected:
  static constexpr char kLogDirectory[] = "node/log";

  // Runs `run` in this life, once the node is not paused.
  void Later(Micros time, absl::AnyInvocable<void()> run);
  void EndHostFaults(uint64_t disk_bytes);

  // Set at construction.
  const NodeId id_;
  const SimWorld world_;

  SimClock clock_;
  std::mt19937_64 disk_random_;
  std::unique_ptr<FaultDisk> disk_;
  SimSpeeds speeds_;
  Micros paused_until_ = 0;
  uint64_t life_number_ = 0;
  absl::AnyInvocable<void()> on_fatal_;

 private:
  std::vector<std::string> SegmentPaths() const;
};

}  // namespace trireme::sim

#endif  // TRIREME_TESTS_SIM_SIM_HOST_H_
