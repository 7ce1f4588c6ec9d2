#include "tests/sim/sim_events.h"

#include <algorithm>

namespace trireme::sim {

void Events::At(Micros time, Run run) {
  if (free_slots_.empty()) {
    free_slots_.push_back(runs_.size());
    runs_.emplace_back();
  }
  const size_t slot = free_slots_.back();
  free_slots_.pop_back();
  runs_[slot] = std::move(run);
  heap_.push({std::max(time, now_), next_number_++, slot});
}

void Events::RunUntil(Micros until) {
  while (!heap_.empty() && heap_.top().time <= until) {
    const Event event = heap_.top();
    heap_.pop();
    now_ = event.time;
    Run run = std::move(runs_[event.slot]);
    free_slots_.push_back(event.slot);
    run();
  }
  now_ = std::max(now_, until);
}

}  // namespace trireme::sim
