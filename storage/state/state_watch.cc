#include "storage/state/state_watch.h"

#include <utility>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"

namespace trireme {

StateWatch::StateWatch(GroupId group, LogIndex first,
                       std::unique_ptr<Store::Snapshot> snapshot)
    : group_(group), first_(first), newest_(first) {
  states_.push_back({first, std::move(snapshot)});
}

void StateWatch::OnApplied(LogIndex index, const Store& store) {
  {
    absl::MutexLock lock(&mu_);
    if (wanted_.has_value() && index != *wanted_) {
      newest_ = index;
      return;
    }
  }
  State state{index, store.NewSnapshot()};
  State oldest;  // Released without the lock.
  absl::MutexLock lock(&mu_);
  newest_ = index;
  states_.push_back(std::move(state));
  if (states_.size() <= kStatesMax) return;
  oldest = std::move(states_.front());
  states_.pop_front();
}

void StateWatch::Keep(Store::FamilyRef partition) {
  absl::MutexLock lock(&mu_);
  kept_.push_back(std::move(partition));
}

absl::StatusOr<std::unique_ptr<Store::Snapshot>> StateWatch::Take(
    LogIndex index) {
  std::deque<State> others;  // Released without the lock.
  absl::MutexLock lock(&mu_);
  wanted_ = index;
  others.swap(states_);
  for (State& state : others) {
    if (state.index == index) return std::move(state.snapshot);
  }
  if (newest_ < index) return nullptr;
  return absl::FailedPreconditionError(absl::StrCat(
      "group ", group_.value(), " is at entry ", newest_,
      " and its state after entry ", index, " is no longer available"));
}

std::vector<Store::FamilyRef> StateWatch::kept() const {
  absl::MutexLock lock(&mu_);
  return kept_;
}

}  // namespace trireme
