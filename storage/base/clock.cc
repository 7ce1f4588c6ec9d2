#include "storage/base/clock.h"

#include <ctime>

#include "absl/time/clock.h"

namespace trireme {

SystemClock* SystemClock::Get() {
  static SystemClock* const clock = new SystemClock();
  return clock;
}

absl::Time SystemClock::WallNow() const { return absl::Now(); }

absl::Duration SystemClock::MonotonicNow() const {
  timespec now;
  clock_gettime(CLOCK_MONOTONIC, &now);
  return absl::DurationFromTimespec(now);
}

absl::Duration SystemClock::ElapsedNow() const {
  timespec now;
  clock_gettime(CLOCK_BOOTTIME, &now);
  // A time namespace can shift each of the two clocks by itself.
  return std::max(absl::DurationFromTimespec(now), MonotonicNow());
}

}  // namespace trireme
