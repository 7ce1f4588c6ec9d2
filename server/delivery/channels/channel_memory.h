// ChannelMemory asks the node's MemoryBudget for the shares of one channel's
// batches, by what the channel's last batch needed.
//
// Thread-safe.
#ifndef TRIREME_SERVER_DELIVERY_CHANNELS_CHANNEL_MEMORY_H_
#define TRIREME_SERVER_DELIVERY_CHANNELS_CHANNEL_MEMORY_H_

#include <cstdint>
#include <functional>
#include <memory>

#include "absl/base/thread_annotations.h"
#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "server/base/limits/memory_budget.h"
#include "server/delivery/channels/batch_memory.h"
#include "server/delivery/channels/delivery_tools.h"

namespace trireme {

class ChannelMemory {
 public:
  struct Ticket {
    BatchNeeds needs;
    std::unique_ptr<MemoryBudget::Share> share;
    bool may_restart = true;  // See BatchMemory.
  };

  // `budget` must outlive it.
  explicit ChannelMemory(MemoryBudget* budget) : budget_(budget) {}

  uint64_t capacity() const { return budget_->capacity(); }
  // The share may have to wait. It covers at least `writer_bytes`.
  Ticket Request(std::function<void()> on_granted,
                 uint64_t writer_bytes = 0) const;
  // Runs `batch` in a granted share, with a copy of `tools` that has its
  // memory. Errors: the batch's, which is Cancelled if it had to yield.
  absl::Status Run(Ticket ticket, DeliveryTools tools,
                   absl::FunctionRef<absl::Status(const DeliveryTools&)> batch);

 private:
  MemoryBudget* const budget_;  // Set at construction.

  mutable absl::Mutex mu_;
  BatchNeeds needs_ ABSL_GUARDED_BY(mu_);
  // It grows while the channel's batches stall, so that channels that hang or
  // are slow do not evict each other.
  absl::Duration patience_ ABSL_GUARDED_BY(mu_) = MemoryBudget::kPatienceMin;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_DELIVERY_CHANNELS_CHANNEL_MEMORY_H_
