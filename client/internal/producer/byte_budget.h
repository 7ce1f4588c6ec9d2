// How much a producer has taken and not yet settled. Put waits here while it
// is full; Flush waits here until all that came before it is settled. Any
// thread.
//
// Taking needs no lock. All that can end a wait happens under the lock.
#ifndef TRIREME_CLIENT_INTERNAL_PRODUCER_BYTE_BUDGET_H_
#define TRIREME_CLIENT_INTERNAL_PRODUCER_BYTE_BUDGET_H_

#include <algorithm>
#include <array>
#include <atomic>
#include <cstdint>
#include <optional>

#include "absl/base/thread_annotations.h"
#include "absl/functional/function_ref.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"

namespace trireme::client {

class ByteBudget {
 public:
  ByteBudget(uint64_t bytes_max, uint64_t count_max) : bytes_max_(bytes_max) {
    set_count_max(count_max);
  }

  // A record is of the half that was current when it came. Each Flush makes the
  // other half current and waits until this one is empty.
  using Half = uint8_t;  // 0 or 1.
  using Counts = std::array<uint64_t, 2>;

  void set_count_max(uint64_t count_max) {
    absl::MutexLock lock(&mu_);
    count_max_ = std::min(count_max, kCountMask);
  }

  // Waits for room, and tells the record's half; none when closed. A record of
  // any size is taken while less than the budget is there.
  std::optional<Half> Acquire(uint64_t bytes) {
    std::optional<Half> half;
    while (!(half = TryAcquire(bytes)).has_value() && !closed())
      AwaitRoom(absl::InfiniteFuture());
    return half;
  }
  // None when there is no room, or closed.
  std::optional<Half> TryAcquire(uint64_t bytes) {
    uint64_t before = bytes_;
    do {
      if (before >= bytes_max_) return std::nullopt;
    } while (!bytes_.compare_exchange_weak(before, before + bytes));
    for (uint64_t state = state_;
         (state & kClosed) == 0 && CountOf(state) < count_max_;) {
      const Half half = (state & kSecondIsCurrent) != 0 ? 1 : 0;
      if (state_.compare_exchange_weak(state, state + OneOf(half))) return half;
    }
    Release(bytes, {});
    return std::nullopt;
  }
  // Gives back what so many records of each half had taken.
  void Release(uint64_t bytes, const Counts& records) {
    absl::MutexLock lock(&mu_);
    bytes_ -= bytes;
    state_ -= records[0] * OneOf(0) + records[1] * OneOf(1);
  }
  // Those who wait, and all who come later, get none.
  void Close() {
    absl::MutexLock lock(&mu_);
    state_ |= kClosed;
  }
  bool closed() const { return (state_ & kClosed) != 0; }
  // Records that are here, those whose Acquire has just returned included.
  uint64_t count() const { return CountOf(state_); }
  uint64_t bytes() const { return bytes_; }
  // Until Acquire would not wait; false when that is not so by the deadline.
  bool AwaitRoom(absl::Time deadline) {
    absl::MutexLock lock(&mu_);
    return mu_.AwaitWithDeadline(
        absl::Condition(this, &ByteBudget::HasRoomOrClosed), deadline);
  }
  // Waits until nothing is here, or `stop` says so, which is asked when
  // something goes.
  void WaitUntilEmpty(absl::Time deadline, absl::FunctionRef<bool()> stop) {
    absl::MutexLock lock(&mu_);
    const auto is_over = [&] { return count() == 0 || stop(); };
    mu_.AwaitWithDeadline(absl::Condition(&is_over), deadline);
  }
  // Waits until all that came before is released, whatever comes meanwhile.
  void Flush() {
    absl::MutexLock lock(&mu_);
    mu_.Await(absl::Condition(this, &ByteBudget::NotFlushing));
    flushing_ = true;
    const Half earlier =
        (state_.fetch_xor(kSecondIsCurrent) & kSecondIsCurrent) != 0 ? 1 : 0;
    const auto is_empty = [&] {
      return (state_ & kCountMask * OneOf(earlier)) == 0;
    };
    mu_.Await(absl::Condition(&is_empty));
    flushing_ = false;
  }

 private:
  // The parts of `state_`: a count for each half, and two flags.
  static constexpr unsigned kCountBits = 31;
  static constexpr uint64_t kCountMask = (uint64_t{1} << kCountBits) - 1;
  static constexpr uint64_t kSecondIsCurrent = uint64_t{1} << 62;
  static constexpr uint64_t kClosed = uint64_t{1} << 63;

  static uint64_t OneOf(Half half) { return uint64_t{1} << half * kCountBits; }
  static uint64_t CountOf(uint64_t state) {
    return (state & kCountMask) + (state >> kCountBits & kCountMask);
  }
  bool HasRoomOrClosed() const {
    return closed() || (bytes_ < bytes_max_ && count() < count_max_);
  }
  bool NotFlushing() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_) {
    return !flushing_;
  }

  // Set at construction.
  const uint64_t bytes_max_;

  std::atomic<uint64_t> count_max_ = 0;
  std::atomic<uint64_t> bytes_ = 0;
  std::atomic<uint64_t> state_ = 0;

  absl::Mutex mu_;
  bool flushing_ ABSL_GUARDED_BY(mu_) = false;
};

}  // namespace trireme::client

#endif  // TRIREME_CLIENT_INTERNAL_PRODUCER_BYTE_BUDGET_H_
