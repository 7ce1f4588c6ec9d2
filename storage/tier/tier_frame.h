// The bytes of a frame (docs/internals/storage-format.md#objects-and-frames).
#ifndef TRIREME_STORAGE_TIER_TIER_FRAME_H_
#define TRIREME_STORAGE_TIER_TIER_FRAME_H_

#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "proto/common/records/batch_compression.h"
#include "storage/store/block.h"
#include "storage/tier/tier_object.h"

namespace trireme {

// Collects consecutive blocks of one log. Not thread-safe.
class TierFrameBuilder {
 public:
  // Begins the frame that continues the log at `from`.
  void Reset(Counter from);
  // Its `value` may be compressed.
  void Add(const BlockView& block);

  bool empty() const { return blocks_.empty(); }
  bool is_full() const { return blocks_.size() >= kTierFrameBytes; }
  // One for each block, with its bytes as the sizes of streams count them.
  std::span<const SizeStep> steps() const { return steps_; }
  // Its place and its stored form are known only after Finish.
  const TierFrame& frame() const { return frame_; }

  // Returns what is to be stored at `offset`. It is valid until the next Reset.
  absl::string_view Finish(uint64_t offset);

 private:
  TierFrame frame_;
  std::string blocks_;
  std::vector<SizeStep> steps_;
  Compressor compressor_;
  std::string compressed_;
};

// Returns the blocks of a frame. DataLoss if `stored` is not that frame.
absl::StatusOr<std::string> ExpandTierFrame(const TierFrame& frame,
                                            std::string stored);

// Gives the blocks that begin in the entry of `from` or later to `take`, until
// that returns false. Errors: DataLoss.
absl::Status ForEachTierBlock(const LogPlace& place, absl::string_view blocks,
                              Counter from,
                              absl::FunctionRef<bool(const StoredBlock&)> take);

}  // namespace trireme

#endif  // TRIREME_STORAGE_TIER_TIER_FRAME_H_
