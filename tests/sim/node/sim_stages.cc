#include "tests/sim/node/sim_stages.h"

#include <utility>

#include "proto/common/check.h"
#include "storage/base/clock.h"

namespace trireme::sim {

Stages::Stage SimStages::AddStage(absl::string_view name,
                                  absl::AnyInvocable<void()> work) {
  CHECK((name == "log") == (stages_.size() == kWriter),
        "the order has changed");
  stages_.push_back({std::move(work)});
  return stages_.size() - 1;
}

Micros SimStages::DelayOf(Stage stage) {
  const Micros least = stage == kWriter ? speeds_->sync_min : 1;
  Micros most = stage == kWriter ? speeds_->sync_max : speeds_->apply_max;
  if (stage == kLoop) most = speeds_->loop_max;
  Random& random = stage <= kApplier ? *random_ : own_random_;
  return static_cast<Micros>(random.Between(least, most));
}

void SimStages::Call(Stage stage) {
  if (std::exchange(stages_[stage].is_called, true)) return;
  machine_->After(DelayOf(stage), [this, stage] {
    stages_[stage].is_called = false;
    if (!has_stopped_) stages_[stage].run();
  });
}

void SimStages::CallAt(Stage stage, absl::Duration when) {
  const absl::Duration delay = when - machine_->clock()->MonotonicNow();
  machine_->After(absl::ToInt64Microseconds(delay) + 1,
                  [this, stage, timer = ++timers_] {
                    if (timer == timers_ && !has_stopped_) stages_[stage].run();
                  });
}

void SimStages::RunWriter() {
  if (!has_stopped_ && stages_[kWriter].is_called) stages_[kWriter].run();
}

}  // namespace trireme::sim
