// One node of a simulated cluster: the real loop, log writer, applier,
// catch-up and segment log over a faulty disk, run turn by turn from the
// event queue. It can crash, be paused, and lose its disk.
//
// What survives a crash is the disk, what of the state was flushed, and the
// incarnation. Everything else is a Life.
#ifndef TRIREME_TESTS_SIM_SIM_NODE_H_
#define TRIREME_TESTS_SIM_SIM_NODE_H_

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "replication/group_loop.h"
#include "storage/log/segment_log.h"
#include "tests/sim/sim_host.h"
#include "tests/sim/sim_state.h"

namespace trireme::sim {

struct SimNodeOptions {
  GroupLoopOptions
      loop;  // self, seed, incarnation and recovering are set here.
  SegmentLogOptions log;
  uint64_t disk_bytes = 64u << 20;
  Micros flush_period_max = 2 * kSecond;
  Micros pull_delay_max = 100 * kMillisecond;
  Micros pull_lag_max = 0;  // SimState::LagPulls.
  // How often a pull that waits ends in the turn in which entries arrive that
  // replace some of the log.
  double pull_ends_with_append = 0;
  // Commands are those of command.proto instead of sim_state.h's.
  bool product_commands = false;
  uint32_t groups_to_add = 0;  // That may come, all together.
};

class SimNode : public SimHost, public EnvelopeReceiver {
 public:
  SimNode(NodeId id, const SimNodeOptions& options, const SimWorld& world);
  ~SimNode() override;

  // SimHost
  bool up() const override { return life_ != nullptr; }
  GroupLoop* loop() override;
  void Start() override;
  void Crash(Stop how, bool in_write = false) override;
  void Wipe() override;
  void EndFaults() override;
  void FailNextApply() override { state_->FailNextApply(); }
  void HoldAtMost(size_t entries) override { state_->HoldAtMost(entries); }

  SimState& state() { return *state_; }
  // Groups were added: it hears of them soon, and again after each start.
  void LearnGroups();
  uint64_t incarnation() const { return incarnation_; }

  // Something was pushed to the loop.
  void Wake();
  // Whether it stopped itself in its last life.
  bool stopped_itself() const { return stopped_itself_; }
  uint64_t pulls() const { return pulls_; }
  uint64_t damages() const { return damages_; }

  // EnvelopeReceiver
  void Receive(Envelope envelope) override;
  void ConnectionLost(NodeId peer) override;

 private:
  struct Life;
  class NodeTransport;

  void DescribeDisk();
  void ScheduleFlush();
  std::unique_ptr<SimState> NewState() const;
  void ScheduleLoop(Micros time);
  void ScheduleThreads();
  template <typename Thread>
  void ScheduleThread(bool Life::*scheduled, Thread& thread, Micros low,
                      Micros high);
  void RunLoop(Micros time);
  void StopAtStart(const absl::Status& status);
  // Whether it surely replaces entries of the log.
  bool Replaces(const Envelope& envelope) const;
  void StopIfFatal();

  // Set at construction.
  const SimNodeOptions options_;

  std::unique_ptr<SimState> state_;
  uint64_t incarnation_ = 1;
  bool recovering_ = false;  // The disk replaced a member's.
  bool knows_groups_ = false;  // Has heard of those that were added.
  bool takes_over_ = false;    // Some of them from another cell: for good.
  std::unique_ptr<Life> life_;
  bool stopped_itself_ = false;
  uint64_t pulls_ = 0;
  uint64_t damages_ = 0;
};

}  // namespace trireme::sim

#endif  // TRIREME_TESTS_SIM_SIM_NODE_H_
