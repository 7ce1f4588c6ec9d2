// Steps summarize when the bytes of many blocks arrived. They tell how much is
// left after any horizon, without the blocks
// (docs/internals/storage-format.md#stream-sizes).
#ifndef TRIREME_STORAGE_BASE_SIZE_STEPS_H_
#define TRIREME_STORAGE_BASE_SIZE_STEPS_H_

#include <cstdint>
#include <span>
#include <vector>

namespace trireme {

// A step has at most this fraction of the newer steps' bytes, unless all of its
// blocks arrived in the same millisecond.
inline constexpr uint64_t kSizeStepShare = 32;

// The true size is never outside these.
struct SizeBounds {
  SizeBounds& operator+=(const SizeBounds& other) {
    min += other.min;
    max += other.max;
    return *this;
  }

  uint64_t min = 0;
  uint64_t max = 0;

  friend bool operator==(const SizeBounds&, const SizeBounds&) = default;
};

// Blocks that arrived from `first_ms` to `last_ms`, both included.
struct SizeStep {
  SizeBounds Since(int64_t horizon_ms) const {
    return {first_ms >= horizon_ms ? bytes : 0,
            last_ms >= horizon_ms ? bytes : 0};
  }

  int64_t first_ms = 0;
  int64_t last_ms = 0;
  uint64_t bytes = 0;

  friend auto operator<=>(const SizeStep&, const SizeStep&) = default;
};

// The bytes that arrived at the horizon or later.
SizeBounds BytesOfStepsSince(std::span<const SizeStep> steps,
                             int64_t horizon_ms);

// Takes any number of blocks in any order, and holds 3 MiB at most. Not
// thread-safe.
class SizeStepsBuilder {
 public:
  void Add(int64_t arrival_ms, uint64_t bytes);
  // Ordered by `last_ms`, newest first.
  std::vector<SizeStep> Take();

 private:
  void Merge(uint64_t share);

  std::vector<SizeStep> steps_;
};

}  // namespace trireme

#endif  // TRIREME_STORAGE_BASE_SIZE_STEPS_H_
