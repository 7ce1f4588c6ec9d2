// TierObjectWriter writes the frames of one object to the tier, and describes
// them (docs/internals/storage-format.md#objects-and-frames).
//
// One owner, one thread. Calls block.
#ifndef TRIREME_STORAGE_TIER_TIER_OBJECT_WRITER_H_
#define TRIREME_STORAGE_TIER_TIER_OBJECT_WRITER_H_

#include <cstddef>
#include <cstdint>
#include <memory>

#include "absl/status/status.h"
#include "storage/tier/tier_frame.h"
#include "storage/tier/tier_object.h"
#include "storage/tier/tier_store.h"

namespace trireme {

// An object is deleted only when all of its records have expired.
inline constexpr int64_t kTierSliceMsMax = 12 * 3'600'000LL;

class TierObjectWriter {
 public:
  // `store` must outlive it. If it is null, the object is only described.
  TierObjectWriter(TierStore* store, const TierObjectId& id, uint64_t bytes_max)
      : store_(store), bytes_max_(bytes_max), object_{.id = id} {}

  bool is_full() const;
  // Logs must be added in ascending order.
  absl::Status Add(ShardIndex log, TierFrameBuilder* frame);
  // Completes the object. It needs a frame.
  absl::Status Finish();
  // Downloads the last frame, because the object becomes the only copy. A
  // policy, for example, may let the nodes write objects but not read them.
  absl::Status ReadBack();
  TierObject& object() { return object_; }

 private:
  // Set at construction.
  TierStore* const store_;
  const uint64_t bytes_max_;

  TierObject object_;
  SizeStepsBuilder steps_;
  std::unique_ptr<ObjectWriter> writer_;  // Null before the first frame.
  uint64_t stored_bytes_ = 0;
  size_t frame_count_ = 0;
};

}  // namespace trireme

#endif  // TRIREME_STORAGE_TIER_TIER_OBJECT_WRITER_H_
