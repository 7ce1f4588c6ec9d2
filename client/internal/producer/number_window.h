// NumberWindow gives a Producer's records their numbers and knows the oldest
// one that is not settled: what the service needs to write each record exactly
// once (records.proto, Producer).
//
// Owned by a Producer; thread-safe.
#ifndef TRIREME_CLIENT_INTERNAL_PRODUCER_NUMBER_WINDOW_H_
#define TRIREME_CLIENT_INTERNAL_PRODUCER_NUMBER_WINDOW_H_

#include <atomic>
#include <cstdint>
#include <deque>
#include <functional>
#include <span>
#include <utility>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/clock.h"
#include "absl/time/time.h"

namespace trireme::client {

class NumberWindow {
 public:
  // The service's bound on how far numbers may go beyond the oldest one: those
  // that Take gives, and what lanes need to put records again.
  static constexpr size_t kSize = 61'440;
  static constexpr size_t kReserve = 4'096;
  static constexpr size_t kRunMax = 5'000;

  // `first`: 1 or more. `on_room` is called without the lock when the window
  // is no longer full.
  explicit NumberWindow(
      uint64_t first, std::function<void()> on_room = [] {})
      : on_room_(std::move(on_room)), oldest_(first) {}

  // The first of `count` consecutive numbers, at most kRunMax. 0 while it is
  // full, whatever the count, so that short runs do not starve long ones.
  uint64_t TryTakeRun(size_t count) {
    absl::MutexLock lock(&mu_);
    return is_full_ ? 0 : Add(count);
  }
  bool is_full() const { return is_full_; }
  // The last moment up to `now` at which it was.
  absl::Time FullUntil(absl::Time now) const {
    absl::MutexLock lock(&mu_);
    return is_full_ ? now : full_until_;
  }

  // The next number; waits while the oldest one is too far behind. 0 when
  // closed.
  uint64_t Take() {
    absl::MutexLock lock(&mu_);
    mu_.Await(absl::Condition(this, &NumberWindow::HasRoomOrClosed));
    return closed_ ? 0 : Add();
  }
  // The same without waiting; 0 also when it is too far behind.
  uint64_t TryTake() {
    absl::MutexLock lock(&mu_);
    return !closed_ && settled_.size() < kSize ? Add() : 0;
  }
  // For a lane, on which others may wait: from the reserve too.
  uint64_t TakeReserved() {
    absl::MutexLock lock(&mu_);
    return !closed_ && settled_.size() < kSize + kReserve ? Add() : 0;
  }
  // Until Take would not wait; false when that is not so by the deadline.
  bool AwaitRoom(absl::Time deadline) {
    absl::MutexLock lock(&mu_);
    return mu_.AwaitWithDeadline(
        absl::Condition(this, &NumberWindow::HasRoomOrClosed), deadline);
  }
  // Its record will not be sent any more.
  void Settle(uint64_t number) { Settle({&number, 1}); }
  void Settle(std::span<const uint64_t> numbers) {
    {
      absl::MutexLock lock(&mu_);
      for (const uint64_t number : numbers) settled_[number - oldest_] = true;
      for (; !settled_.empty() && settled_.front(); ++oldest_)
        settled_.pop_front();
      if (!is_full_ || !HasRoomForRun()) return;
      is_full_ = false;
      full_until_ = absl::Now();
    }
    on_room_();
  }
  uint64_t oldest() const {
    absl::MutexLock lock(&mu_);
    return oldest_;
  }
  // Those who wait, and all who come later, get 0.
  void Close() {
    absl::MutexLock lock(&mu_);
    closed_ = true;
  }

 private:
  uint64_t Add(size_t count = 1) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_) {
    settled_.resize(settled_.size() + count);
    if (!HasRoomForRun()) is_full_ = true;
    return oldest_ + settled_.size() - count;
  }
  bool HasRoomForRun() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_) {
    return settled_.size() + kRunMax <= kSize;
  }
  bool HasRoomOrClosed() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_) {
    return closed_ || settled_.size() < kSize;
  }

  // Set at construction.
  const std::function<void()> on_room_;

  mutable absl::Mutex mu_;
  std::atomic<bool> is_full_ = false;  // Changed under mu_.
  absl::Time full_until_ ABSL_GUARDED_BY(mu_) = absl::InfinitePast();
  uint64_t oldest_ ABSL_GUARDED_BY(mu_);
  std::deque<bool> settled_ ABSL_GUARDED_BY(mu_);  // From oldest_ on.
  bool closed_ ABSL_GUARDED_BY(mu_) = false;
};

}  // namespace trireme::client

#endif  // TRIREME_CLIENT_INTERNAL_PRODUCER_NUMBER_WINDOW_H_
