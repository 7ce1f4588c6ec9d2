#include "storage/shards/shard_table.h"

#include <algorithm>
#include <map>
#include <utility>

#include "storage/shards/retention.h"
#include "trireme/internal/log_rows.pb.h"

namespace trireme {

// The retention of a log that a catch-up brought ahead is not known yet. A
// queue needs its journal until it drops it, even after a long outage.
absl::Duration ShardRecord::KeptFor(const ShardKey& log) const {
  return opened && log.stream < kFirstJournalStream ? retention : kRetentionMax;
}

ShardPlace ShardRecord::PlaceIn(RetentionClass retention) const {
  if (retention == newest_in) return {retention, next, last_arrival_ms};
  for (const ShardPlace& place : elsewhere) {
    if (place.retention == retention) return place;
  }
  return {retention};
}

void ShardRecord::GoOnIn(RetentionClass retention) {
  if (retention == newest_in) return;
  if (next > 0) AddPlace({newest_in, next, last_arrival_ms});
  newest_in = retention;
  std::erase_if(elsewhere, [retention](const ShardPlace& place) {
    return place.retention == retention;
  });
}

void ShardRecord::AddPlace(const ShardPlace& place) {
  for (ShardPlace& known : elsewhere) {
    if (known.retention != place.retention) continue;
    known.until = std::max(known.until, place.until);
    known.last_ms = std::max(known.last_ms, place.last_ms);
    return;
  }
  elsewhere.push_back(place);
}

std::string EncodeShardRecord(const ShardRecord& record) {
  v1::ShardStateRow row;
  row.set_created_s(record.created_s);
  row.set_next_counter(record.next);
  row.set_last_arrival_ms(record.last_arrival_ms);
  if (record.end) row.set_end_counter(*record.end);
  row.set_dropped(record.dropped);
  row.set_dropped_ms(record.dropped_ms);
  WriteRetention(record.retention, &row);
  row.set_retention_change(record.retention_change);
  row.set_restored(record.restored);
  row.set_imported(record.imported);
  row.set_tiered_until(record.tiered_until);
  row.set_local_from(record.local_from);
  row.set_trimmed_until_ms(record.trimmed_until_ms);
  row.set_lost_until(record.lost_until);
  row.set_not_opened(!record.opened);
  row.set_newest_in(static_cast<uint32_t>(record.newest_in));
  for (const ShardPlace& place : record.elsewhere) {
    v1::ShardPlaceRow& out = *row.add_elsewhere();
    out.set_retention_class(static_cast<uint32_t>(place.retention));
    out.set_until_counter(place.until);
    out.set_last_ms(place.last_ms);
  }
  return row.SerializeAsString();
}

absl::StatusOr<ShardRecord> DecodeShardRecord(absl::string_view bytes) {
  v1::ShardStateRow row;
  if (!row.ParseFromArray(bytes.data(), static_cast<int>(bytes.size())))
    return absl::DataLossError("malformed shard row");
  ShardRecord record;
  record.created_s = row.created_s();
  record.next = row.next_counter();
  record.last_arrival_ms = row.last_arrival_ms();
  if (row.has_end_counter()) record.end = row.end_counter();
  record.dropped = row.dropped();
  record.dropped_ms = row.dropped_ms();
  record.retention = RetentionIn(row);
  record.retention_change = row.retention_change();
  record.restored = row.restored();
  record.imported = row.imported();
  record.tiered_until = row.tiered_until();
  record.local_from = row.local_from();
  record.trimmed_until_ms = row.trimmed_until_ms();
  record.lost_until = row.lost_until();
  record.opened = !row.not_opened();
  // Written by a version that knew one class only: 0.
  const auto newest_in = ToRetentionClass(
      row.newest_in() == 0 ? static_cast<uint32_t>(RetentionClass::kDay)
                           : row.newest_in());
  if (!newest_in) return absl::DataLossError("malformed shard row");
  record.newest_in = *newest_in;
  for (const v1::ShardPlaceRow& place : row.elsewhere()) {
    const auto retention = ToRetentionClass(place.retention_class());
    if (!retention) return absl::DataLossError("malformed shard row");
    record.AddPlace({*retention, place.until_counter(), place.last_ms()});
  }
  return record;
}

std::optional<ShardRecord> ShardTable::Find(GroupId group,
                                            ShardKey shard) const {
  absl::MutexLock lock(&mu_);
  const auto shards = groups_.find(group);
  if (shards == groups_.end()) return std::nullopt;
  const auto found = shards->second.find(shard);
  if (found == shards->second.end()) return std::nullopt;
  return found->second;
}

ShardState ShardTable::State(GroupId group, ShardKey shard) const {
  ShardState state;
  const std::optional<ShardRecord> record = Find(group, shard);
  if (!record) return state;
  state.exists = record->exists();
  state.next = record->next;
  state.last_arrival_ms = record->last_arrival_ms;
  state.end = record->end;
  state.trimmed_until_ms = record->trimmed_until_ms;
  state.lost_until = record->lost_until;
  return state;
}

std::vector<ShardChange> ShardTable::List(GroupId group) const {
  std::vector<ShardChange> shards;
  {
    absl::MutexLock lock(&mu_);
    const auto found = groups_.find(group);
    if (found == groups_.end()) return shards;
    shards.reserve(found->second.size());
    for (const auto& [shard, record] : found->second)
      shards.push_back({shard, record});
  }
  std::sort(shards.begin(), shards.end(),
            [](const ShardChange& a, const ShardChange& b) {
              return a.shard < b.shard;
            });
  return shards;
}

std::map<absl::Duration, int64_t> ShardTable::NewestByRetention(
    RetentionClass retention) const {
  std::map<absl::Duration, int64_t> newest;
  absl::MutexLock lock(&mu_);
  for (const auto& [group, shards] : groups_) {
    for (const auto& [shard, record] : shards) {
      const ShardPlace place = record.PlaceIn(retention);
      if (place.until == 0 || record.dropped) continue;
      int64_t& last_ms = newest[record.KeptFor(shard)];
      last_ms = std::max(last_ms, place.last_ms);
    }
  }
  return newest;
}

std::vector<ShardKey> ShardTable::DroppedBefore(GroupId group, int64_t time_ms,
                                                size_t count_max) const {
  std::vector<ShardKey> logs;
  {
    absl::MutexLock lock(&mu_);
    const auto found = groups_.find(group);
    if (found == groups_.end()) return logs;
    for (const auto& [shard, record] : found->second) {
      if (record.dropped && record.dropped_ms < time_ms) logs.push_back(shard);
    }
  }
  std::ranges::sort(logs);
  logs.resize(std::min(logs.size(), count_max));
  return logs;
}

LogHorizons::Tiered ShardTable::TieredLogs() const {
  LogHorizons::Tiered tiered;
  absl::MutexLock lock(&mu_);
  for (const auto& [group, shards] : groups_) {
    for (const auto& [shard, record] : shards) {
      if (record.tiered_until > 0) tiered[{group, shard}] = record.tiered_until;
    }
  }
  return tiered;
}

LogHorizons ShardTable::HorizonsAt(
    const ExpiryTime& now, const LogHorizons::Trims& trims,
    std::shared_ptr<const LogHorizons::Tiered> tiered) const {
  LogHorizons horizons(trims, std::move(tiered));
  absl::MutexLock lock(&mu_);
  for (const auto& [group, shards] : groups_) {
    for (const auto& [shard, record] : shards) {
      if (!record.dropped)
        horizons.Set({group, shard}, HorizonOf(record.KeptFor(shard), now));
    }
  }
  return horizons;
}

void ShardTable::Publish(GroupId group, std::span<const ShardChange> changes) {
  if (changes.empty()) return;
  absl::MutexLock lock(&mu_);
  auto& shards = groups_[group];
  for (const ShardChange& change : changes) {
    if (change.is_removed) {
      shards.erase(change.shard);
    } else {
      shards[change.shard] = change.record;
    }
  }
}

}  // namespace trireme
