#include "storage/state/restored_shard.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "storage/base/errors.h"
#include "storage/base/status_macros.h"
#include "storage/consumer_groups/consumer_group_rows.h"
#include "storage/shards/retention.h"
#include "storage/shards/shard_commands.h"
#include "trireme/internal/command.pb.h"

namespace trireme {
namespace {

absl::Status CountedFurther() {
  return MakeError(ErrorReason::kInvalidArgument,
                   "the backup's sequence numbers or timestamps are ahead of "
                   "this cluster's; restore the whole backup into a new "
                   "cluster with `triremed --restore`");
}

// In order, and before all that may still come: `index` and `stamp_ms` are the
// entry's.
absl::Status CheckBlocks(const v1::RestoreShardCommand& command, LogIndex index,
                         int64_t stamp_ms) {
  const Counter limit =
      command.imported() ? kCounterMax : MakeCounter(index, 0);
  const Counter end = command.has_end_counter() ? command.end_counter() : limit;
  if (command.lost_until() > std::min(end, limit)) return CountedFurther();
  Counter next = 0;
  int64_t arrival_ms = 0;
  for (const v1::RestoredBlock& block : command.blocks()) {
    const Counter after = block.first_counter() + block.record_count();
    if (block.record_count() == 0 || block.first_counter() < next ||
        block.arrival_ms() < arrival_ms) {
      return MakeError(ErrorReason::kInvalidArgument,
                       absl::StrCat("records to restore are out of order at ",
                                    block.first_counter()));
    }
    if (after > end || after > limit || block.arrival_ms() > stamp_ms) {
      return CountedFurther();
    }
    next = after;
    arrival_ms = block.arrival_ms();
  }
  return absl::OkStatus();
}

}  // namespace

absl::Status DecodeRestoredGroups(const v1::RestoreStreamCommand& command,
                                  LogIndex index, ConsumerGroups* groups) {
  for (const v1::RestoredRow& row : command.consumer_groups()) {
    const absl::Status added =
        AddConsumerGroupRow(row.key(), row.row(), groups);
    if (!added.ok())
      return MakeError(ErrorReason::kInvalidArgument, added.message());
  }
  // New groups are numbered by the entries that make them.
  if (!groups->empty() && groups->rbegin()->first.number >= index)
    return CountedFurther();
  return absl::OkStatus();
}

absl::Status DecideRestoredShard(const ShardTable& shards,
                                 const CommittedEntry& entry,
                                 const v1::RestoreShardCommand& command,
                                 int64_t stamp_ms, RestoredShard* restored) {
  const ShardKey shard{StreamId(command.stream_id()),
                       ShardIndex(command.shard())};
  ShardRecord record = shards.FindOrNew(entry.group, shard);
  if (record.dropped) return ShardNotOpen(shard);
  if (record.opened && !record.restored) {
    return MakeError(
        ErrorReason::kResourceInUse,
        absl::StrCat("shard ", shard.shard.value(), " of stream ",
                     shard.stream.value(), " was not opened from a backup"));
  }
  RETURN_IF_ERROR(CheckBlocks(command, entry.index, stamp_ms));
  if (!record.opened) {
    record.opened = true;
    record.restored = true;
    record.imported = command.imported();
    record.created_s = command.created_s();
    if (command.has_end_counter()) record.end = command.end_counter();
    record.retention = RetentionIn(command);
    record.retention_change = command.retention_change();
  }
  if (record.imported && command.has_end_counter())
    record.end = command.end_counter();
  record.GoOnIn(ClassOfRetention(record.retention));
  for (const v1::RestoredBlock& block : command.blocks()) {
    // It came before, by this command or by a catch-up.
    if (block.first_counter() < record.next) continue;
    const BlockId id = {entry.group, shard, block.first_counter()};
    // The backup's link also tells of expired blocks that were left out.
    BlockLink link = BlockLink::In(block);
    if (!link.is_known() || link.follows > id.first)
      link = BlockLink::To(record.next);
    restored->blocks.push_back(EncodeBlock(
        {id, block.record_count(), block.arrival_ms(), block.batch(), {}, link},
        &restored->values.emplace_back()));
    record.next = restored->blocks.back().last() + 1;
    record.last_arrival_ms = block.arrival_ms();
  }
  if (command.lost_until() > record.next)
    record.next = record.lost_until = command.lost_until();
  restored->change = {shard, std::move(record)};
  return absl::OkStatus();
}

}  // namespace trireme
