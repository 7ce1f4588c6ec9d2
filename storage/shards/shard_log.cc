#include "storage/shards/shard_log.h"

#include <algorithm>
#include <utility>

#include "absl/container/inlined_vector.h"
#include "storage/base/errors.h"
#include "storage/base/status_macros.h"
#include "storage/shards/partition_table.h"
#include "storage/shards/shard_cursor.h"
#include "storage/shards/shard_table.h"
#include "storage/store/store.h"
#include "storage/tier/tier_reader.h"

namespace trireme {

struct ShardLog::Reading {
  GroupId group;
  ShardKey shard;
  Counter from = 0;
  size_t bytes_max = 0;
  int64_t horizon_ms = 0;
  Take take;
  // What has been read.
  size_t bytes = 0;
  bool full = false;
  absl::Status take_status = {};

  void Add(const StoredBlock& block) {
    full = bytes > 0 && bytes + block.batch_bytes > bytes_max;
    if (full) return;
    bytes += block.batch_bytes;
    from = block.stored.last() + 1;
    const absl::StatusOr<bool> goes_on = take(block);
    take_status = goes_on.status();
    full = !goes_on.value_or(false) || bytes >= bytes_max;
  }
};

absl::StatusOr<std::vector<Block>> ShardLog::Read(GroupId group, ShardKey shard,
                                                  Counter from,
                                                  size_t bytes_max,
                                                  int64_t horizon_ms) const {
  while (true) {
    std::vector<Block> blocks;
    std::string expanded;
    const auto copy = [&](const StoredBlock& stored) -> absl::StatusOr<bool> {
      ASSIGN_OR_RETURN(const BlockView block, stored.Expand(&expanded));
      blocks.push_back({block.id.first, block.record_count, block.arrival_ms,
                        std::string(block.batch), block.link});
      return true;
    };
    ASSIGN_OR_RETURN(const bool is_whole,
                     TryRead({group, shard, from, bytes_max, horizon_ms, copy},
                             Patience::kOfScan));
    if (is_whole) return blocks;
  }
}

absl::StatusOr<bool> ShardLog::TryRead(GroupId group, ShardKey shard,
                                       Counter from, size_t bytes_max,
                                       int64_t horizon_ms, Take take) const {
  return TryRead({group, shard, from, bytes_max, horizon_ms, take},
                 Patience::kOfClient);
}

absl::StatusOr<bool> ShardLog::TryRead(Reading reading,
                                       Patience patience) const {
  const uint64_t moves = partitions_->moves();
  const std::optional<ShardRecord> record =
      shards_->Find(reading.group, reading.shard);
  if (!record) return true;
  if (reading.from < record->local_from) {
    // A dropped log may have lost its objects before its later blocks.
    if (record->dropped) return true;
    const auto add = [&](const StoredBlock& block) {
      reading.Add(block);
      return !reading.full;
    };
    ASSIGN_OR_RETURN(const bool has_read,
                     tier_->Read({{reading.group, reading.shard},
                                  reading.from,
                                  record->local_from,
                                  reading.horizon_ms},
                                 patience, add));
    RETURN_IF_ERROR(reading.take_status);
    const auto now = shards_->Find(reading.group, reading.shard);
    if (!now || now->dropped) return false;
    if (has_read) return true;
    reading.from = record->local_from;
  }
  const Counter from = reading.from;
  RETURN_IF_ERROR(store_->NoteRead(ReadOnce(*record, reading)));
  RETURN_IF_ERROR(reading.take_status);
  // Blocks that have moved to the tier meanwhile may have been dropped here.
  return partitions_->moves() == moves &&
         LocalFrom(reading.group, reading.shard) <= from;
}

Counter ShardLog::LocalFrom(GroupId group, ShardKey shard) const {
  const std::optional<ShardRecord> record = shards_->Find(group, shard);
  return record.has_value() ? record->local_from : 0;
}

absl::Status ShardLog::ReadOnce(const ShardRecord& record,
                                Reading& reading) const {
  // Nearly always one. Several may hold parts of what is wanted, and those of
  // a block that is being moved hold it twice.
  absl::InlinedVector<ShardCursor, 1> cursors;
  for (const RetentionClass retention : kRetentionClasses) {
    if (record.PlaceIn(retention).until <= reading.from) continue;
    cursors.emplace_back(store_, &partitions_->of(retention), reading.group,
                         reading.shard, record, reading.horizon_ms);
    RETURN_IF_ERROR(cursors.back().Seek(reading.from));
  }
  while (!reading.full) {
    ShardCursor* oldest = nullptr;
    for (ShardCursor& cursor : cursors) {
      if (cursor.block() == nullptr) continue;
      if (oldest == nullptr ||
          cursor.block()->stored.id.first < oldest->block()->stored.id.first)
        oldest = &cursor;
    }
    if (oldest == nullptr) break;
    if (oldest->block()->stored.last() >= reading.from)
      reading.Add(*oldest->block());
    if (reading.full) break;
    RETURN_IF_ERROR(oldest->Next());
  }
  return absl::OkStatus();
}

absl::StatusOr<Counter> ShardLog::FindTime(GroupId group, ShardKey shard,
                                           int64_t time_ms) const {
  while (true) {
    const uint64_t moves = partitions_->moves();
    // Before the search: what arrives meanwhile comes at its `next` or later.
    const ShardRecord record =
        shards_->Find(group, shard).value_or(ShardRecord());
    Counter tiered = 0;
    ASSIGN_OR_RETURN(
        const bool is_tiered,
        tier_->Read({{group, shard}, 0, record.local_from, time_ms},
                    Patience::kOfClient, [&](const StoredBlock& block) {
                      tiered = block.stored.id.first;
                      return false;
                    }));
    absl::StatusOr<Counter> found =
        is_tiered ? tiered : FindTimeOnce(group, shard, record, time_ms);
    RETURN_IF_ERROR(store_->NoteRead(found.status()));
    const ShardRecord now = shards_->Find(group, shard).value_or(ShardRecord());
    // The result may lie after records that other replicas still serve.
    if (now.dropped) {
      return MakeError(ErrorReason::kNoLeader,
                       "the shard's records are being deleted; retry");
    }
    if (is_tiered ||
        (partitions_->moves() == moves && now.local_from <= record.local_from))
      return found;
  }
}

absl::StatusOr<Counter> ShardLog::FindTimeOnce(GroupId group, ShardKey shard,
                                               const ShardRecord& record,
                                               int64_t time_ms) const {
  Counter lowest = record.next;
  for (const RetentionClass retention : kRetentionClasses) {
    const ShardPlace place = record.PlaceIn(retention);
    if (place.until == 0 || place.last_ms < time_ms) continue;
    ShardCursor cursor(store_, &partitions_->of(retention), group, shard,
                       record, time_ms);
    RETURN_IF_ERROR(cursor.Seek(record.local_from));
    if (cursor.block() != nullptr)
      lowest = std::min(lowest, cursor.block()->stored.id.first);
  }
  return lowest;
}

}  // namespace trireme
