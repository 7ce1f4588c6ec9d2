#include "storage/state/hole_finder.h"

#include <algorithm>

#include "storage/base/status_macros.h"
#include "storage/state/transfer_chunk.h"

namespace trireme {

absl::StatusOr<std::optional<Counter>> HoleFinder::SkipKnown(
    const TierSpan& span, Counter until) {
  if (missing_.empty()) return std::nullopt;
  ASSIGN_OR_RETURN(const std::vector<PlacedFrame> frames,
                   tier_->index().FramesOf(span, 1));
  if (frames.empty() || !missing_.contains(frames.front().object))
    return std::nullopt;
  return Add(span, until, frames.front());
}

std::optional<Counter> HoleFinder::SkipIfLost(const TierSpan& span,
                                              Counter until) {
  const std::optional<TierCache::Failure> lost = tier_->DamagedFrameOf(span);
  if (!lost.has_value()) return std::nullopt;
  // The other frames of a corrupt object may be intact.
  if (absl::IsNotFound(lost->why)) missing_.insert(lost->frame.object);
  return Add(span, until, lost->frame);
}

Counter HoleFinder::Add(const TierSpan& span, Counter until,
                        const PlacedFrame& lost) {
  const Counter from = std::max(span.from, lost.frame.from);
  if (from >= until) return until;
  if (holes_.empty() || holes_.back().log != span.place.log ||
      holes_.back().until != from) {
    holes_.push_back({.log = span.place.log,
                      .from = from,
                      .first_ms = lost.frame.first_ms,
                      .object_count = 1,
                      .first_object = lost.object.ToString()});
  } else if (lost.object != last_object_) {
    ++holes_.back().object_count;
  }
  last_object_ = lost.object;
  holes_.back().until = std::min(until, lost.frame.until);
  holes_.back().last_ms = lost.frame.last_ms;
  return holes_.back().until;
}

std::string HoleFinder::NextChunk() {
  if (listed_ == holes_.size()) return "";
  TransferChunk chunk(group_);
  while (listed_ < holes_.size() && !chunk.full())
    chunk.AddHole(holes_[listed_++]);
  return chunk.Take();
}

}  // namespace trireme
