#include "storage/base/monotonic_event.h"

#include "storage/base/machine.h"

namespace trireme {

void MonotonicEvent::Set() {
  // Under the lock, so that a waiter may destroy the event once it has woken.
  const std::lock_guard<std::mutex> lock(mu_);
  is_set_ = true;
  changed_.notify_all();
}

void MonotonicEvent::Reset() {
  const std::lock_guard<std::mutex> lock(mu_);
  is_set_ = false;
}

bool MonotonicEvent::WaitFor(absl::Duration timeout) {
  std::unique_lock<std::mutex> lock(mu_);
  return Machine::Current().WaitFor(
      changed_, lock, [this] { return is_set_; }, timeout);
}

}  // namespace trireme
