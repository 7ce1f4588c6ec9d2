#include "replication/log_trimmer.h"

#include <algorithm>
#include <utility>

#include "absl/container/flat_hash_map.h"
#include "replication/fair_share.h"

namespace trireme {
namespace {

constexpr absl::Duration kErasingPeriod = absl::Hours(24);
// A peer that is restarting too still finds the entries that it lacks.
constexpr absl::Duration kFirstErasingDelay = absl::Hours(1);
// For followers to receive the newest entries before those are trimmed.
constexpr absl::Duration kErasingGrace = absl::Seconds(10);

}  // namespace

// Deleted and expired records would otherwise stay in the log's files until
// later puts overwrite them.
void LogTrimmer::EraseOldLog(absl::Duration now) {
  const absl::Time time = parts_.cluster_clock->WallNow();
  if (!next_erasing_.has_value()) {
    int64_t newest_ms = 0;
    for (const auto& [id, group] : parts_.groups->replicas())
      newest_ms = std::max(newest_ms, parts_.state->Applied(id).stamp_ms);
    const bool was_idle =
        newest_ms > 0 &&
        absl::FromUnixMillis(newest_ms) + kErasingPeriod < time;
    next_erasing_ = was_idle ? time : time + kFirstErasingDelay;
  }
  // The second condition holds after the time has been set back.
  const bool is_due =
      time >= *next_erasing_ || time + 2 * kErasingPeriod < *next_erasing_;
  // It needs two more segments for a while, which must not stop puts.
  if (is_due && !parts_.log->IsErasing() && parts_.disks->HasAmpleRoom()) {
    next_erasing_ = time + kErasingPeriod;
    trims_erased_from_ = now + kErasingGrace;
    parts_.log->Erase();
  }
}

void LogTrimmer::BoundMemory(absl::Duration now) {
  std::vector<uint64_t> cached;
  std::vector<uint64_t> kept;
  for (auto& [id, group] : parts_.groups->replicas()) {
    group.TakeStock();
    cached.push_back(group.cached_bytes());
    kept.push_back(group.log_bytes());
  }
  const uint64_t cached_max =
      FairShare(std::move(cached), options_.cached_payload_bytes);
  const uint64_t kept_max = FairShare(std::move(kept), options_.log_bytes_kept);
  absl::flat_hash_map<GroupId, LogIndex> excess;
  for (const auto& [group, last] : parts_.log->FindExcess(
           options_.log_bytes_kept, /*erases=*/now >= trims_erased_from_))
    excess[group] = last;
  for (auto& [id, group] : parts_.groups->replicas()) {
    const LogIndex base = group.core().base_index();
    const LogIndex trimmed = group.Bound(parts_.state->Durable(id).index,
                                         cached_max, kept_max, excess[id]);
    if (trimmed > base) parts_.log->Trim(id, trimmed);
  }
}

}  // namespace trireme
