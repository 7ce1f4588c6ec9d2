// TierReader reads a log's blocks from the tier. It never passes over a frame
// that it cannot get (docs/internals/read-path.md#reading-from-the-tier).
//
// Owned by the StateMachine; thread-safe.
#ifndef TRIREME_STORAGE_TIER_TIER_READER_H_
#define TRIREME_STORAGE_TIER_TIER_READER_H_

#include <memory>
#include <optional>
#include <span>
#include <string>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "storage/store/block.h"
#include "storage/tier/tier_cache.h"
#include "storage/tier/tier_index.h"
#include "storage/tier/tier_store.h"

namespace trireme {

// How long a read waits for the object store.
enum class Patience {
  kOfClient,  // A few seconds, because the client retries.
  kOfScan,    // A minute, because a backup would have to begin again.
};

class TierReader {
 public:
  // Both must outlive it.
  TierReader(const TierOptions* options, const TierIndex* index);

  // Gives the span's blocks to `take`, until that returns false or the next
  // block would need a download. False if the span has no block. Errors:
  // kTierUnavailable.
  absl::StatusOr<bool> Read(
      TierSpan span, Patience patience,
      absl::FunctionRef<bool(const StoredBlock&)> take) const;

  // For scans: starts the downloads for which the cache has room.
  void ReadAhead(std::span<const PlacedFrame> frames) const;
  // Checks all blocks of the frame, and drops it from the cache. It waits like
  // a scan. Errors: kTierUnavailable.
  absl::Status Verify(const PlacedFrame& frame) const;

  // The span's first frame, if a download shows that it is missing or corrupt.
  std::optional<TierCache::Failure> DamagedFrameOf(const TierSpan& span) const;

  const TierIndex& index() const { return *index_; }
  // Null if no tier is configured.
  TierCache* cache() const { return cache_.get(); }

 private:
  absl::StatusOr<TierCache::Blocks> Await(const PlacedFrame& frame,
                                          Patience patience) const;

  // Set at construction.
  const TierIndex* const index_;
  const std::unique_ptr<TierCache> cache_;
};

// For people: "object NAME is missing". `why` is an error of a download.
std::string DescribeTierDamage(const TierObjectName& object,
                               const absl::Status& why);

}  // namespace trireme

#endif  // TRIREME_STORAGE_TIER_TIER_READER_H_
