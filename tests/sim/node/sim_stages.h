// SimStages runs a node's loop, log writer and applier as events. Each turn
// takes as long as the host's speeds say, so a slow disk delays the writer
// alone.
#ifndef TRIREME_TESTS_SIM_NODE_SIM_STAGES_H_
#define TRIREME_TESTS_SIM_NODE_SIM_STAGES_H_

#include <vector>

#include "replication/stages.h"
#include "tests/sim/node/sim_machine.h"
#include "tests/sim/sim_host.h"

namespace trireme::sim {

class SimStages : public Stages {
 public:
  // All pointers must outlive it.
  SimStages(SimMachine* machine, const SimSpeeds* speeds, Random* random)
      : machine_(machine), speeds_(speeds), random_(random) {}

  // Runs the log writer now if it has work, for a crash in the middle of it.
  void RunWriter();

  // Stages
  Stage AddStage(absl::string_view name,
                 absl::AnyInvocable<void()> work) override;
  void Start(size_t /*threads*/) override {}
  void Stop() override { has_stopped_ = true; }
  void Call(Stage stage) override;
  void CallAt(Stage stage, absl::Duration when) override;

 private:
  // In the order in which Node adds them.
  enum : Stage { kLoop, kWriter, kApplier };

  struct Work {
    absl::AnyInvocable<void()> run;
    bool is_called = false;
  };

  Micros DelayOf(Stage stage);

  SimMachine* const machine_;
  const SimSpeeds* const speeds_;
  Random* const random_;
  // For the other stages, so that they shift no numbers of recorded seeds.
  Random own_random_{1};
  std::vector<Work> stages_;
  uint64_t timers_ = 0;  // Only the newest one counts.
  bool has_stopped_ = false;
};

}  // namespace trireme::sim

#endif  // TRIREME_TESTS_SIM_NODE_SIM_STAGES_H_
