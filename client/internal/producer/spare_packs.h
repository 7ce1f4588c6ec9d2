// SparePacks is packs that were answered, kept for their memory. Freed, it goes
// back to the system with each answer, and the next records fault it in again.
//
// Owned by a Strand; thread-safe.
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
  Pack Take(Pack::Size expected) {
    absl::MutexLock lock(&mu_);
    if (packs_.empty()) return Pack(expected);
    Pack pack = std::move(packs_.back());
    packs_.pop_back();
    return pack;
  }
  // Its records end here, with their callbacks.
  void GiveBack(Pack pack) {
    pack.Clear();
    absl::MutexLock lock(&mu_);
    if (packs_.size() < kPacksMax) packs_.push_back(std::move(pack));
  }

 private:
  static constexpr size_t kPacksMax = 16;  // Of a large request.

  absl::Mutex mu_;
  std::vector<Pack> packs_ ABSL_GUARDED_BY(mu_);
};

}  // namespace trireme::client

#endif  // TRIREME_CLIENT_INTERNAL_PRODUCER_SPARE_PACKS_H_
