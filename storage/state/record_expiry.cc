#include "storage/state/record_expiry.h"

#include <algorithm>
#include <map>
#include <utility>

#include "storage/base/status_macros.h"
#include "storage/shards/retention.h"
#include "storage/shards/rewrite_policy.h"

namespace trireme {
namespace {

// By any shard that has blocks in a partition of these times. `newest`: when
// the newest block in partitions of its class arrived, by retention period.
bool IsWanted(const std::map<absl::Duration, int64_t>& newest,
              const PartitionTimes& times, const ExpiryTime& now) {
  return std::any_of(newest.begin(), newest.end(), [&](const auto& shards) {
    const auto& [period, last_ms] = shards;
    return last_ms >= times.first_ms && times.last_ms >= HorizonOf(period, now);
  });
}

// Whether nothing in a partition of the class is wanted any more. Without its
// index, the times of the partition and of the shards have to show that.
auto IsUnwanted(const ShardTable& shards, const LogHorizons& horizons,
                RetentionClass retention, const ExpiryTime& now) {
  return [newest = shards.NewestByRetention(retention), &horizons, now](
             const PartitionTimes& times, const BlockIndex* index) {
    return index != nullptr ? IsAllDead(*index, horizons)
                            : !IsWanted(newest, times, now);
  };
}

}  // namespace

RecordExpiry::RecordExpiry(StoredState* state, StateFlusher* flusher,
                           StateWriter* writer)
    : state_(state),
      flusher_(flusher),
      writer_(writer),
      reclaimer_(state->store.get(), state->partitions.get(),
                 [this](const ExpiryTime& now) { return HorizonsAt(now); }) {}

bool RecordExpiry::AdoptTrims() {
  LogHorizons::Trims newest;
  for (const auto& stream :
       state_->catalog.List("", state_->catalog.stream_count())) {
    if (stream->trimmed_until_ms > 0)
      newest[stream->id] = stream->trimmed_until_ms;
  }
  absl::MutexLock lock(&writer_->mu);
  const bool has_changed = trims_ != next_trims_;
  trims_ = std::exchange(next_trims_, std::move(newest));
  return has_changed;
}

LogHorizons RecordExpiry::HorizonsAt(const ExpiryTime& now) {
  absl::MutexLock lock(&writer_->mu);
  return LockedHorizonsAt(now);
}

LogHorizons RecordExpiry::LockedHorizonsAt(const ExpiryTime& now) const {
  return state_->shards.HorizonsAt(now, trims_, flusher_->durably_tiered());
}

bool RecordExpiry::HasExpired(const ExpiryTime& now) {
  const LogHorizons horizons = HorizonsAt(now);
  if (state_->tier_index.HasDead(horizons)) return true;
  return std::ranges::any_of(kRetentionClasses, [&](RetentionClass retention) {
    return state_->partitions->of(retention).Any(
        IsUnwanted(state_->shards, horizons, retention, now));
  });
}

std::vector<TimePartitions::Expired> RecordExpiry::TakeExpired(
    const ExpiryTime& now) {
  std::vector<TimePartitions::Expired> expired;
  // No writer meanwhile: what is in a partition is in the table of shards.
  absl::MutexLock lock(&writer_->mu);
  const LogHorizons horizons = LockedHorizonsAt(now);
  for (const RetentionClass retention : kRetentionClasses) {
    const auto taken = state_->partitions->of(retention).TakeExpired(
        IsUnwanted(state_->shards, horizons, retention, now));
    expired.insert(expired.end(), taken.begin(), taken.end());
  }
  writer_->KeepForWatches(expired);
  return expired;
}

absl::Status RecordExpiry::DropExpired(const ExpiryTime& now) {
  RETURN_IF_ERROR(state_->store->CheckSpace());
  RETURN_IF_ERROR(writer_->DropPartitions(TakeExpired(now)));
  return DropTiered(now);
}

absl::Status RecordExpiry::DropTiered(const ExpiryTime& now) {
  absl::MutexLock lock(&writer_->mu);
  RETURN_IF_ERROR(flusher_->CheckMemory());
  writer_->Begin();
  RETURN_IF_ERROR(
      state_->tier_index.RemoveDead(LockedHorizonsAt(now), &writer_->batch()));
  if (writer_->batch().bytes() == 0) return absl::OkStatus();
  flusher_->NoteWritten(writer_->batch().bytes());
  return state_->store->Write(&writer_->batch());
}

std::set<StreamPlace> RecordExpiry::TakeShrunkStreams() {
  absl::MutexLock lock(&writer_->mu);
  return state_->tier_index.TakeShrunkStreams();
}

absl::StatusOr<bool> RecordExpiry::Reclaim(const ExpiryTime& now,
                                           Reclaimer::Disk disk,
                                           Reclaimer::Confirm confirm) {
  disk.free -= std::min(disk.free, flusher_->bytes_in_memory());
  // The file system does not report every limit, a quota for example.
  if (state_->store->waits_for_space()) disk.free = 0;
  return reclaimer_.Step(now, disk, confirm);
}

}  // namespace trireme
