// LogHorizons says which blocks of a store are dead: those of dropped logs,
// those that arrived before their log's horizon, and those that have moved to
// the tier.
#ifndef TRIREME_STORAGE_STORE_LOG_HORIZONS_H_
#define TRIREME_STORAGE_STORE_LOG_HORIZONS_H_

#include <algorithm>
#include <cstdint>
#include <limits>
#include <memory>
#include <utility>

#include "absl/container/flat_hash_map.h"
#include "storage/base/ids.h"
#include "storage/store/keys.h"

namespace trireme {

// In Unix milliseconds.
class LogHorizons {
 public:
  static constexpr int64_t kAllIsDead = std::numeric_limits<int64_t>::max();
  // The time before which each stream has been trimmed, if it has.
  using Trims = absl::flat_hash_map<StreamId, int64_t>;

  // The counter before which each log's blocks are in the tier, if any are.
  using Tiered = absl::flat_hash_map<LogPlace, Counter>;

  explicit LogHorizons(Trims trims,
                       std::shared_ptr<const Tiered> tiered = nullptr)
      : trims_(std::move(trims)), tiered_(std::move(tiered)) {}

  // For each log that exists, by its retention period.
  void Set(const LogPlace& place, int64_t horizon_ms) {
    ms_[place] = horizon_ms;
    int64_t& of_stream =
        stream_ms_.try_emplace({place.group, place.log.stream}, horizon_ms)
            .first->second;
    of_stream = std::min(of_stream, horizon_ms);
  }
  int64_t Of(const LogPlace& place) const {
    const auto found = ms_.find(place);
    if (found == ms_.end()) return kAllIsDead;
    return std::max(found->second, TrimOf(place.log.stream));
  }
  // The earliest of the stream's logs in that group.
  int64_t OfStream(const StreamPlace& place) const {
    const auto found = stream_ms_.find({place.group, place.stream});
    if (found == stream_ms_.end()) return kAllIsDead;
    return std::max(found->second, TrimOf(place.stream));
  }
  Counter TieredUntil(const LogPlace& place) const {
    if (tiered_ == nullptr) return 0;
    const auto found = tiered_->find(place);
    return found == tiered_->end() ? 0 : found->second;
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
  std::shared_ptr<const Tiered> tiered_;  // Null: nothing is.
  absl::flat_hash_map<LogPlace, int64_t> ms_;
  absl::flat_hash_map<std::pair<GroupId, StreamId>, int64_t> stream_ms_;
};

}  // namespace trireme

#endif  // TRIREME_STORAGE_STORE_LOG_HORIZONS_H_
