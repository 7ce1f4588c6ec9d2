#include "server/base/api/start_gate.h"

#include <algorithm>
#include <utility>

namespace trireme {

void StartGate::Hold(absl::Duration timeout,
                     absl::AnyInvocable<void()> resume) {
  mu_.Lock();
  if (is_open_ || held_.size() >= kHeldCallsMax) {
    mu_.Unlock();
    return resume();
  }
  const uint64_t id = next_id_++;
  held_.emplace(id, std::move(resume));
  mu_.Unlock();
  timers_->After(std::min(timeout, kHoldMax), [this, id] { Expire(id); });
}

void StartGate::Expire(uint64_t id) {
  HeldCalls::node_type call;
  {
    absl::MutexLock lock(&mu_);
    call = held_.extract(id);
  }
  if (!call.empty()) call.mapped()();
}

void StartGate::Open() {
  HeldCalls calls;
  {
    absl::MutexLock lock(&mu_);
    is_open_ = true;
    calls.swap(held_);
  }
  for (auto& [id, resume] : calls) resume();
}

}  // namespace trireme
