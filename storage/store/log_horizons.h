// LogHorizons says which blocks of a store are dead: those of dropped logs, and
// those that arrived before their log's horizon.
#ifndef TRIREME_STORAGE_STORE_LOG_HORIZONS_H_
#define TRIREME_STORAGE_STORE_LOG_HORIZONS_H_

#include <algorithm>
#include <cstdint>
#include <limits>
#include <utility>

#include "absl/container/flat_hash_map.h"
#include "storage/base/ids.h"

namespace trireme {

// In Unix milliseconds.
class LogHorizons {
 public:
  static constexpr int64_t kAllIsDead = std::numeric_limits<int64_t>::max();
  // The time before which each stream has been trimmed, if it has.
  using Trims = absl::flat_hash_map<StreamId, int64_t>;

  explicit LogHorizons(Trims trims) : trims_(std::move(trims)) {}

  // For each log that exists, by its retention period.
  void Set(const LogPlace& place, int64_t horizon_ms) {
    ms_[place] = horizon_ms;
  }
  int64_t Of(const LogPlace& place) const {
    const auto found = ms_.find(place);
    if (found == ms_.end()) return kAllIsDead;
    return std::max(found->second, TrimOf(place.log.stream));
  }
  int64_t TrimOf(StreamId stream) const {
    const auto found = trims_.find(stream);
    return found == trims_.end() ? 0 : found->second;
  }
  bool IsDead(const LogPlace& place, int64_t arrival_ms) const {
    const int64_t horizon_ms = Of(place);
    return horizon_ms == kAllIsDead || arrival_ms < horizon_ms;
  }

 private:
  Trims trims_;
  absl::flat_hash_map<LogPlace, int64_t> ms_;
};

}  // namespace trireme

#endif  // TRIREME_STORAGE_STORE_LOG_HORIZONS_H_
