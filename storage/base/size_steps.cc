#include "storage/base/size_steps.h"

#include <algorithm>
#include <cstddef>
#include <functional>
#include <tuple>

namespace trireme {
namespace {

// At this count, steps are merged so finely that the result hardly changes.
constexpr size_t kUnmergedStepsMax = 128U << 10;
constexpr uint64_t kFineStepShare = 1024;

}  // namespace

SizeBounds BytesOfStepsSince(std::span<const SizeStep> steps,
                             int64_t horizon_ms) {
  SizeBounds bytes;
  for (const SizeStep& step : steps) bytes += step.Since(horizon_ms);
  return bytes;
}

void SizeStepsBuilder::Add(int64_t arrival_ms, uint64_t bytes) {
  if (steps_.size() == kUnmergedStepsMax) Merge(kFineStepShare);
  steps_.push_back({arrival_ms, arrival_ms, bytes});
}

std::vector<SizeStep> SizeStepsBuilder::Take() {
  Merge(kSizeStepShare);
  // A copy has no spare capacity.
  std::vector<SizeStep> steps = steps_;
  steps_.clear();
  return steps;
}

// The order is total, because the founders of a restored cluster must come to
// the same steps.
void SizeStepsBuilder::Merge(uint64_t share) {
  std::ranges::sort(steps_, std::greater(), [](const SizeStep& step) {
    return std::tuple(step.last_ms, step.first_ms, step.bytes);
  });
  size_t count = 0;
  uint64_t newer = 0;
  for (size_t at = 0; at < steps_.size();) {
    SizeStep merged = steps_[at++];
    for (; at < steps_.size(); ++at) {
      const int64_t first_ms = std::min(merged.first_ms, steps_[at].first_ms);
      const uint64_t bytes = merged.bytes + steps_[at].bytes;
      if (first_ms != merged.last_ms && bytes > newer / share) break;
      merged = {first_ms, merged.last_ms, bytes};
    }
    newer += merged.bytes;
    steps_[count++] = merged;
  }
  steps_.resize(count);
}

}  // namespace trireme
