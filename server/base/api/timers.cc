#include "server/base/api/timers.h"

namespace trireme {

Timers::~Timers() { Stop(); }

void Timers::Start() {
  if (thread_ != nullptr) return;
  thread_ = Machine::Current().StartThread("timers", [this] { Run(); });
}

void Timers::Stop() {
  {
    absl::MutexLock lock(&mu_);
    stopping_ = true;
  }
  changed_.Set();
  thread_.reset();
  Queue left;  // Goes without the lock: who is let go of may call After.
  absl::MutexLock lock(&mu_);
  left.swap(queue_);
}

void Timers::After(absl::Duration delay, absl::AnyInvocable<void()> callback) {
  const absl::Duration due = clock_->MonotonicNow() + delay;
  bool is_first = false;
  {
    absl::MutexLock lock(&mu_);
    if (stopping_) return;
    const auto added =
        queue_.emplace(std::make_pair(due, next_id_++), std::move(callback));
    is_first = added.first == queue_.begin();
  }
  if (is_first) changed_.Set();
}

Task<> Timers::Sleep(absl::Duration delay) {
  const auto begin = [&](Resume<> resume) { After(delay, std::move(resume)); };
  co_await Suspend(begin);
}

bool Timers::RunDue() {
  bool ran = false;
  for (;;) {
    absl::AnyInvocable<void()> callback;
    {
      const absl::Duration now = clock_->MonotonicNow();
      absl::MutexLock lock(&mu_);
      if (stopping_ || queue_.empty()) return ran;
      const auto first = queue_.begin();
      if (first->first.first > now) return ran;
      callback = std::move(first->second);
      queue_.erase(first);
    }
    callback();
    ran = true;
  }
}

void Timers::Run() {
  for (;;) {
    // Before looking: what comes afterwards sets it again.
    changed_.Reset();
    RunDue();
    absl::Duration delay = absl::InfiniteDuration();
    {
      absl::MutexLock lock(&mu_);
      if (stopping_) return;
      if (!queue_.empty()) {
        delay = queue_.begin()->first.first - clock_->MonotonicNow();
      }
    }
    if (delay > absl::ZeroDuration()) changed_.WaitFor(delay);
  }
}

}  // namespace trireme
