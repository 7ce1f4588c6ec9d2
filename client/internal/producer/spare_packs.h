// SparePacks is packs that were answered, kept for their memory. Freed, it goes
// back to the system with each answer, and the next records fault it in again.
//
// Owned by a Producer; thread-safe.
#ifndef TRIREME_CLIENT_INTERNAL_PRODUCER_SPARE_PACKS_H_
#define TRIREME_CLIENT_INTERNAL_PRODUCER_SPARE_PACKS_H_

#include <cstddef>
#include <utility>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"
#include "client/internal/producer/pack.h"

namespace trireme::client {

class SparePacks {
 public:
  // An empty one.
  Pack Take() {
    absl::MutexLock lock(&mu_);
    if (packs_.empty()) return {};
    Pack pack = std::move(packs_.back());
    packs_.pop_back();
    bytes_ -= pack.allocated_bytes();
    return pack;
  }
  // Their records end here, with their callbacks.
  void GiveBack(std::vector<Pack> packs) {
    // Otherwise, one busy shard would leave every other one a large pack.
    std::erase_if(packs, [](const Pack& pack) {
      return pack.allocated_bytes() > kSlackMax * pack.used_bytes() + kSmall;
    });
    for (Pack& pack : packs) pack.Clear();
    absl::MutexLock lock(&mu_);
    for (Pack& pack : packs) {
      if (bytes_ + pack.allocated_bytes() > kBytesMax) continue;
      bytes_ += pack.allocated_bytes();
      packs_.push_back(std::move(pack));
    }
  }

 private:
  static constexpr size_t kBytesMax = 16 << 20;
  static constexpr size_t kSlackMax = 8;
  static constexpr size_t kSmall = 4 << 10;

  absl::Mutex mu_;
  std::vector<Pack> packs_ ABSL_GUARDED_BY(mu_);
  size_t bytes_ ABSL_GUARDED_BY(mu_) = 0;
};

}  // namespace trireme::client

#endif  // TRIREME_CLIENT_INTERNAL_PRODUCER_SPARE_PACKS_H_
