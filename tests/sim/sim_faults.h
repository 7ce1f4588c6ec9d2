// What goes wrong in a simulated cluster, by its dice: each seed has its own
// mix of faults, and each fault ends after a while.
#ifndef TRIREME_TESTS_SIM_SIM_FAULTS_H_
#define TRIREME_TESTS_SIM_SIM_FAULTS_H_

#include <cstdint>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "tests/sim/sim_fleet.h"

namespace trireme::sim {

class SimFaults {
 public:
  // The cluster must outlive all its events. `put` asks a node to write to a
  // group, without waiting; without it no leader is stranded.
  using Put = absl::AnyInvocable<void(int node, GroupId group)>;
  explicit SimFaults(SimFleet* cluster, Put put = nullptr);

  // Before Start: nodes are drained, too, and may lead again later.
  void AlsoDrain();
  // Nodes are stopped in order, too.
  void AlsoTerminate();
  // Single replicas lag, too, and often.
  void AlsoLag();
  void Start();
  // Within two milliseconds, the node crashes, pauses or is cut off. That lasts
  // for up to kStrikeMax.
  static constexpr Micros kStrikeMax = 5 * kSecond;
  void Strike(int node);
  // No new ones; SimFleet::EndFaults ends those that last.
  void Stop();

 private:
  using Fault = void (SimFaults::*)();
  // Every fault that the dice may choose.
  static const std::vector<Fault>& All();

  // Processes and machines.
  void KillOne();
  void PowerFailureOfOne();
  void PowerFailureOfAll();
  void PauseOne();
  void DrainAndStop();
  void DrainForAWhile();
  void TerminateOne();
  // Network.
  void CutOneOff();
  void StrandLeader();
  void LagOneReplica();
  void BlockOneWay();
  void BlockPair();
  void BreakOne();
  void SlowLink();
  void BadNetwork();
  // Disks and clocks.
  void SlowDisk();
  void SlowApplier();
  void Fill(int node);
  void FillDisk();
  void FillAllDisks();
  void FailSync();
  void FailWrite();
  void FailApply();
  void LoseDisk();
  void DamageDisk();
  void JumpWallClock();

  void Next();
  Micros Between(Micros low, Micros high);
  // Later, if the faults have not been stopped since.
  void After(Micros delay, absl::AnyInvocable<void()> run);
  int AnyNode();
  void Crash(int i, SimHost::Stop how);
  void StartLater(int i, Micros delay_max);
  void RestartWhenItStopsItself();

  SimFleet* const cluster_;
  Put put_;
  std::vector<Fault> mix_;
  Micros pause_max_ = 0;
  uint64_t round_ = 0;  // Grows at Start and Stop.
};

}  // namespace trireme::sim

#endif  // TRIREME_TESTS_SIM_SIM_FAULTS_H_
