#include "storage/shards/shard_log.h"

#include <algorithm>
#include <utility>

#include "absl/container/inlined_vector.h"
#include "storage/base/status_macros.h"
#include "storage/shards/partition_table.h"
#include "storage/shards/shard_cursor.h"
#include "storage/shards/shard_table.h"
#include "storage/store/store.h"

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
  std::string expanded = {};
  absl::Status take_status = {};

  absl::Status Add(const StoredBlock& stored) {
    full = bytes > 0 && bytes + stored.batch_bytes > bytes_max;
    if (full) return absl::OkStatus();
    ASSIGN_OR_RETURN(const BlockView block, stored.Expand(&expanded));
    bytes += stored.batch_bytes;
    from = block.last() + 1;
    const absl::StatusOr<bool> goes_on = take(block);
    take_status = goes_on.status();
    full = !goes_on.value_or(false) || bytes >= bytes_max;
    return absl::OkStatus();
  }
};

absl::StatusOr<std::vector<Block>> ShardLog::Read(GroupId group, ShardKey shard,
                                                  Counter from,
                                                  size_t bytes_max,
                                                  int64_t horizon_ms) const {
  while (true) {
    std::vector<Block> blocks;
    const auto copy = [&](const BlockView& block) {
      blocks.push_back({block.id.first, block.record_count, block.arrival_ms,
                        std::string(block.batch), block.link});
      return true;
    };
    ASSIGN_OR_RETURN(const bool is_whole,
                     TryRead(group, shard, from, bytes_max, horizon_ms, copy));
    if (is_whole) return blocks;
  }
}

absl::StatusOr<bool> ShardLog::TryRead(GroupId group, ShardKey shard,
                                       Counter from, size_t bytes_max,
                                       int64_t horizon_ms, Take take) const {
  const uint64_t moves = partitions_->moves();
  Reading reading{group, shard, from, bytes_max, horizon_ms, take};
  RETURN_IF_ERROR(store_->NoteRead(ReadOnce(reading)));
  RETURN_IF_ERROR(reading.take_status);
  return partitions_->moves() == moves;
}

absl::Status ShardLog::ReadOnce(Reading& reading) const {
  const std::optional<ShardRecord> record =
      shards_->Find(reading.group, reading.shard);
  if (!record) return absl::OkStatus();
  // Nearly always one. Several may hold parts of what is wanted, and those of
  // a block that is being moved hold it twice.
  absl::InlinedVector<ShardCursor, 1> cursors;
  for (const RetentionClass retention : kRetentionClasses) {
    if (record->PlaceIn(retention).until <= reading.from) continue;
    cursors.emplace_back(store_, &partitions_->of(retention), reading.group,
                         reading.shard, *record, reading.horizon_ms);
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
      RETURN_IF_ERROR(reading.Add(*oldest->block()));
    if (reading.full) break;
    RETURN_IF_ERROR(oldest->Next());
  }
  return absl::OkStatus();
}

absl::StatusOr<Counter> ShardLog::FindTime(GroupId group, ShardKey shard,
                                           int64_t time_ms) const {
  while (true) {
    const uint64_t moves = partitions_->moves();
    const absl::StatusOr<Counter> found = FindTimeOnce(group, shard, time_ms);
    RETURN_IF_ERROR(store_->NoteRead(found.status()));
    if (partitions_->moves() == moves) return found;
  }
}

absl::StatusOr<Counter> ShardLog::FindTimeOnce(GroupId group, ShardKey shard,
                                               int64_t time_ms) const {
  // Before the search: what arrives meanwhile comes at this counter or later.
  const ShardRecord record =
      shards_->Find(group, shard).value_or(ShardRecord());
  Counter lowest = record.next;
  for (const RetentionClass retention : kRetentionClasses) {
    const ShardPlace place = record.PlaceIn(retention);
    if (place.until == 0 || place.last_ms < time_ms) continue;
    ShardCursor cursor(store_, &partitions_->of(retention), group, shard,
                       record, time_ms);
    RETURN_IF_ERROR(cursor.Seek(0));
    if (cursor.block() != nullptr)
      lowest = std::min(lowest, cursor.block()->stored.id.first);
  }
  return lowest;
}

}  // namespace trireme
