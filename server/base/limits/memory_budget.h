// MemoryBudget is the memory that a node's deliveries and searches share
// (docs/operate/sizing.md#memory-for-deliveries-and-searches). Work asks for a
// Share, and starts once that is granted.
//
// Owned by the Broker; thread-safe; it must outlive its shares.
#ifndef TRIREME_SERVER_BASE_LIMITS_MEMORY_BUDGET_H_
#define TRIREME_SERVER_BASE_LIMITS_MEMORY_BUDGET_H_

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/functional/function_ref.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "storage/base/clock.h"
#include "storage/base/monotonic_event.h"

namespace trireme {

class MemoryBudget {
 public:
  static constexpr absl::Duration kPatienceMin = absl::Seconds(3);

  struct Request {
    uint64_t bytes = 0;  // More than the capacity stands for all of it.
    // How long it tolerates holders that make no progress. A patient request
    // also lets the others of that period go first.
    absl::Duration patience = kPatienceMin;
    // It follows the first waiting request, and overtakes the others.
    bool is_urgent = false;
    // One holder at a time may stall for this long, whoever is waiting.
    absl::Duration protection = absl::ZeroDuration();
    // Runs on any thread, unless the share is granted immediately.
    std::function<void()> on_granted = nullptr;
  };

  // One thread at a time uses a share. The destructor gives it back.
  class Share {
   public:
    Share(MemoryBudget* budget, Request request);
    ~Share();
    Share(const Share&) = delete;
    Share& operator=(const Share&) = delete;

    bool is_granted() const { return is_granted_; }
    // Blocks until it is granted, or until `stops` returns true.
    bool Await(absl::FunctionRef<bool()> stops);

    // The rest needs a granted share.
    uint64_t capacity() const { return budget_->capacity(); }
    bool TryGrowTo(uint64_t bytes);
    // It may overdraw the budget, which then grants nothing for a while.
    void Resize(uint64_t bytes);
    void NoteProgress() {
      has_progressed_.store(true, std::memory_order_relaxed);
    }
    // While it is spared, it is not asked to yield. Returns whether it is,
    // which needs a request with some protection. Any thread may call it.
    bool Spare(bool is_spared) {
      return is_spared_ =
                 is_spared && request_.protection > absl::ZeroDuration();
    }
    // It has stalled while others wait, so its work should be cancelled.
    bool must_yield() const { return must_yield_; }

   private:
    friend class MemoryBudget;

    MemoryBudget* const budget_;
    // Guarded by the budget's mutex.
    Request request_;
    absl::Duration turn_;
    absl::Duration progressed_at_;

    std::atomic<bool> is_granted_ = false;
    std::atomic<bool> has_progressed_ = false;
    std::atomic<bool> is_spared_ = false;
    std::atomic<bool> must_yield_ = false;
    MonotonicEvent granted_;
  };

  struct Usage {
    uint64_t bytes = 0;
    size_t waiting = 0;
  };

  MemoryBudget(uint64_t capacity, Clock* clock)
      : capacity_(capacity), clock_(clock) {}

  uint64_t capacity() const { return capacity_; }
  Usage usage() const;
  // Asks stalled holders to yield, if they alone keep the waiting requests out.
  // Call it every second.
  void EvictStalled();

 private:
  // Runs `change` under the mutex, and grants what fits afterwards.
  void Change(absl::FunctionRef<void()> change);

  // Set at construction.
  const uint64_t capacity_;
  Clock* const clock_;

  mutable absl::Mutex mu_;
  uint64_t held_ ABSL_GUARDED_BY(mu_) = 0;
  std::vector<Share*> holders_ ABSL_GUARDED_BY(mu_);
  std::vector<Share*> waiting_ ABSL_GUARDED_BY(mu_);  // By turn.
};

}  // namespace trireme

#endif  // TRIREME_SERVER_BASE_LIMITS_MEMORY_BUDGET_H_
