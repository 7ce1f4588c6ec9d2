#include "server/base/limits/memory_budget.h"

#include <algorithm>
#include <ranges>
#include <utility>

namespace trireme {
namespace {

constexpr absl::Duration kSharePollPeriod = absl::Milliseconds(50);

}  // namespace

MemoryBudget::Share::Share(MemoryBudget* budget, Request request)
    : budget_(budget),
      request_(std::move(request)),
      turn_(budget->clock_->MonotonicNow() + request_.patience) {
  request_.bytes = std::min(request_.bytes, budget->capacity_);
  budget->Change([this] {
    budget_->mu_.AssertHeld();
    std::vector<Share*>& waiting = budget_->waiting_;
    auto at = std::ranges::upper_bound(waiting, turn_, {}, &Share::turn_);
    if (request_.is_urgent && at != waiting.begin()) {
      at = waiting.begin() + 1;
      turn_ = waiting.front()->turn_;
    }
    at = waiting.insert(at, this);
    if (at == waiting.begin() &&
        budget_->held_ + request_.bytes <= budget_->capacity_)
      request_.on_granted = nullptr;
  });
}

MemoryBudget::Share::~Share() {
  budget_->Change([this] {
    budget_->mu_.AssertHeld();
    std::erase(is_granted_ ? budget_->holders_ : budget_->waiting_, this);
    if (is_granted_) budget_->held_ -= request_.bytes;
  });
}

bool MemoryBudget::Share::Await(absl::FunctionRef<bool()> stops) {
  while (!is_granted_ && !stops()) granted_.WaitFor(kSharePollPeriod);
  return is_granted_;
}

bool MemoryBudget::Share::TryGrowTo(uint64_t bytes) {
  const absl::MutexLock lock(&budget_->mu_);
  if (bytes <= request_.bytes) return true;
  const uint64_t held = budget_->held_ - request_.bytes + bytes;
  if (held > budget_->capacity_) return false;
  budget_->held_ = held;
  request_.bytes = bytes;
  return true;
}

void MemoryBudget::Share::Resize(uint64_t bytes) {
  budget_->Change([&] {
    budget_->mu_.AssertHeld();
    budget_->held_ += bytes;
    budget_->held_ -= std::exchange(request_.bytes, bytes);
  });
}

MemoryBudget::Usage MemoryBudget::usage() const {
  const absl::MutexLock lock(&mu_);
  return {held_, waiting_.size()};
}

// No request overtakes the first, so that large ones do not starve.
void MemoryBudget::Change(absl::FunctionRef<void()> change) {
  const absl::Duration now = clock_->MonotonicNow();
  std::vector<std::function<void()>> callbacks;
  {
    const absl::MutexLock lock(&mu_);
    change();
    while (!waiting_.empty() &&
           held_ + waiting_.front()->request_.bytes <= capacity_) {
      Share* const share = holders_.emplace_back(waiting_.front());
      waiting_.erase(waiting_.begin());
      held_ += share->request_.bytes;
      share->progressed_at_ = now;
      share->is_granted_ = true;
      share->granted_.Set();
      if (share->request_.on_granted)
        callbacks.push_back(std::move(share->request_.on_granted));
    }
  }
  for (const std::function<void()>& callback : callbacks) callback();
}

void MemoryBudget::EvictStalled() {
  const absl::Duration now = clock_->MonotonicNow();
  const absl::MutexLock lock(&mu_);
  for (Share* const holder : holders_) {
    if (holder->has_progressed_.exchange(false)) holder->progressed_at_ = now;
  }
  if (waiting_.empty()) return;
  absl::Duration patience = absl::InfiniteDuration();
  uint64_t wanted = 0;
  for (const Share* const share : waiting_) {
    patience = std::min(patience, share->request_.patience);
    wanted += share->request_.bytes;
  }
  // Slow destinations may keep half of the budget, however long the queue is.
  wanted = std::max(waiting_.front()->request_.bytes,
                    std::min(wanted, capacity_ / 2));
  std::vector<Share*> stalled = holders_;
  std::erase_if(stalled, [&](const Share* holder) {
    return now - holder->progressed_at_ < patience || holder->is_spared_ ||
           holder->must_yield_;
  });
  std::ranges::stable_sort(stalled, {}, &Share::progressed_at_);
  const auto protect =
      std::ranges::find_if(stalled, [now](const Share* holder) {
        return now - holder->progressed_at_ < holder->request_.protection;
      });
  if (protect != stalled.end()) {
    wanted += (*protect)->request_.bytes;
    stalled.erase(protect);
  }
  for (Share* const holder : std::views::reverse(stalled)) {
    if (wanted + holder->request_.bytes > capacity_) {
      holder->must_yield_ = true;
    } else {
      wanted += holder->request_.bytes;
    }
  }
}

}  // namespace trireme
