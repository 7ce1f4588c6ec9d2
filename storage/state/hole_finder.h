// HoleFinder lets the source of a backup pass over the frames that the tier has
// lost, and lists them (docs/internals/storage-format.md#holes).
//
// One owner, one thread. Calls block.
#ifndef TRIREME_STORAGE_STATE_HOLE_FINDER_H_
#define TRIREME_STORAGE_STATE_HOLE_FINDER_H_

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "storage/state/group_install.h"
#include "storage/tier/tier_reader.h"

namespace trireme {

class HoleFinder {
 public:
  // `tier` must outlive it.
  HoleFinder(GroupId group, const TierReader* tier)
      : group_(group), tier_(tier) {}

  // These two look at the span's first frame, and return the counter after it
  // if it is lost, but at most `until`. The first downloads nothing, and knows
  // only of the objects that the second has found to be missing.
  absl::StatusOr<std::optional<Counter>> SkipKnown(const TierSpan& span,
                                                   Counter until);
  std::optional<Counter> SkipIfLost(const TierSpan& span, Counter until);

  // Lists the holes that have been found. Empty after the last chunk.
  std::string NextChunk();

 private:
  Counter Add(const TierSpan& span, Counter until, const PlacedFrame& lost);

  // Set at construction.
  const GroupId group_;
  const TierReader* const tier_;

  std::set<TierObjectName> missing_;
  std::vector<LogHole> holes_;
  TierObjectName last_object_;  // Of the last hole.
  size_t listed_ = 0;
};

}  // namespace trireme

#endif  // TRIREME_STORAGE_STATE_HOLE_FINDER_H_
