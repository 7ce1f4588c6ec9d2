// The simulator's time: a queue of things that happen at given moments of
// virtual time. Everything of a simulated cluster runs from it, in one thread;
// equal moments run in the order in which they were asked for.
#ifndef TRIREME_TESTS_SIM_SIM_EVENTS_H_
#define TRIREME_TESTS_SIM_SIM_EVENTS_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <queue>
#include <utility>
#include <vector>

#include "absl/functional/any_invocable.h"

namespace trireme::sim {

// Virtual time in microseconds since the simulation began.
using Micros = int64_t;
inline constexpr Micros kMillisecond = 1000;
inline constexpr Micros kSecond = 1000 * kMillisecond;

class Events {
 public:
  using Run = absl::AnyInvocable<void()>;

  Micros now() const { return now_; }

  void At(Micros time, Run run);
  void After(Micros delay, Run run) { At(now_ + delay, std::move(run)); }

  // Runs everything up to and including the moment `until`.
  void RunUntil(Micros until);

 private:
  // The heap moves these much faster than it would move functions.
  struct Event {
    Micros time;
    uint64_t number;
    size_t slot;  // In `runs_`.

    bool operator>(const Event& other) const {
      return time != other.time ? time > other.time : number > other.number;
    }
  };

  Micros now_ = 0;
  uint64_t next_number_ = 0;
  std::priority_queue<Event, std::vector<Event>, std::greater<>> heap_;
  std::vector<Run> runs_;
  std::vector<size_t> free_slots_;
};

}  // namespace trireme::sim

#endif  // TRIREME_TESTS_SIM_SIM_EVENTS_H_
