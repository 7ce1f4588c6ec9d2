#include "storage/state/partition_mover.h"

#include <algorithm>
#include <deque>
#include <utility>

#include "absl/cleanup/cleanup.h"
#include "storage/base/status_macros.h"
#include "storage/shards/reclaimer.h"
#include "storage/shards/retention.h"

namespace trireme {
namespace {

// Blocks that are copied in one batch.
constexpr size_t kCopyBytes = 4u << 20;

// By the shard, of a partition of these times.
bool IsWanted(const ShardKey& shard, const ShardRecord& record,
              const PartitionTimes& times, const ExpiryTime& now) {
  if (record.dropped) return false;
  return times.last_ms >= HorizonOf(record.KeptFor(shard), now);
}

// Blocks on their way from one partition to another, as they are stored.
struct Copies {
  std::deque<std::string> values;  // That the blocks are views of.
  std::vector<BlockView> blocks;
  size_t bytes = 0;

  absl::Status Add(absl::string_view key, absl::string_view value) {
    values.emplace_back(value);
    ASSIGN_OR_RETURN(const StoredBlock block,
                     StoredBlock::Verify(key, values.back()));
    blocks.push_back(block.stored);
    bytes += value.size();
    return absl::OkStatus();
  }
};

}  // namespace

std::optional<TimePartitions::Sealed> PartitionMover::FindRaised(
    RetentionClass retention, const ExpiryTime& now, uint64_t free_bytes) {
  if (!KeptIn(retention)) return std::nullopt;
  const int64_t cutoff_ms = HorizonOf(LongestRetentionOf(retention), now);
  absl::MutexLock lock(&writer_->mu);
  auto oldest = state_->partitions->of(retention).OldestBefore(cutoff_ms);
  if (!oldest) return std::nullopt;
  const uint64_t bytes = state_->store->family_bytes_on_disk(*oldest->family);
  if (bytes + kBackgroundFreeBytesMin > free_bytes) return std::nullopt;
  return oldest;
}

bool PartitionMover::HasRaised(const ExpiryTime& now, uint64_t free_bytes) {
  return std::ranges::any_of(kRetentionClasses, [&](RetentionClass retention) {
    return FindRaised(retention, now, free_bytes).has_value();
  });
}

absl::Status PartitionMover::KeepRaised(const ExpiryTime& now,
                                        uint64_t free_bytes) {
  for (const RetentionClass retention : kRetentionClasses) {
    const auto oldest = FindRaised(retention, now, free_bytes);
    if (!oldest) continue;
    stream_sizes_->NoteCopying();
    const absl::Cleanup ends_copy = [this] { stream_sizes_->NoteCopying(); };
    for (uint32_t group = 1; group < state_->catalog.group_count(); ++group) {
      RETURN_IF_ERROR(
          CopyGroup(GroupId(group), *oldest, *KeptIn(retention), now));
    }
    // The copies are on disk before the only other one goes.
    RETURN_IF_ERROR(flusher_->Flush());
    RETURN_IF_ERROR(state_->store->CheckSpace());
    std::vector<TimePartitions::Expired> taken;
    {
      absl::MutexLock lock(&writer_->mu);
      state_->partitions->NoteMove();
      taken = state_->partitions->of(retention).Take(oldest->number);
      writer_->KeepForWatches(taken);
    }
    return writer_->DropPartitions(taken);
  }
  return absl::OkStatus();
}

absl::Status PartitionMover::CopyGroup(GroupId group,
                                       const TimePartitions::Sealed& partition,
                                       RetentionClass target,
                                       const ExpiryTime& now) {
  const Key prefix = GroupBlocksKey(group);
  const auto rows =
      state_->store->NewIterator(partition.family, prefix.PrefixEnd());
  Copies copies;
  const auto write = [&]() -> absl::Status {
    RETURN_IF_ERROR(WriteCopies(group, target, copies.blocks));
    copies = Copies();
    return flusher_->FlushDue() ? flusher_->Flush() : absl::OkStatus();
  };
  rows->Seek(prefix.view());
  while (rows->Valid()) {
    const std::optional<BlockId> first = DecodeBlockKey(rows->key());
    if (!first) return absl::DataLossError("malformed key of a block");
    const ShardKey shard = first->shard;
    const std::string end = ShardBlocksKey(group, shard).PrefixEnd();
    const ShardRecord record = state_->shards.Find(group, shard)
                                   .value_or(ShardRecord{.dropped = true});
    if (!IsWanted(shard, record, partition.times, now)) {
      rows->Seek(end);
      continue;
    }
    const Counter from = std::max(
        {first->first, record.PlaceIn(target).until, record.tiered_until});
    for (rows->Seek(BlockKey({group, shard, from}).view());
         rows->Valid() && rows->key() < end; rows->Next()) {
      RETURN_IF_ERROR(
          state_->store->NoteRead(copies.Add(rows->key(), rows->value())));
      if (copies.bytes >= kCopyBytes) RETURN_IF_ERROR(write());
    }
  }
  RETURN_IF_ERROR(state_->store->NoteRead(rows->status()));
  return copies.blocks.empty() ? absl::OkStatus() : write();
}

absl::Status PartitionMover::WriteCopies(GroupId group, RetentionClass target,
                                         std::span<const BlockView> blocks) {
  absl::MutexLock lock(&writer_->mu);
  writer_->Begin();
  RETURN_IF_ERROR(installer_->PutBlocks(group, target, blocks));
  // By shard; the last of each is its newest.
  for (size_t i = 0; i < blocks.size(); ++i) {
    const BlockView& block = blocks[i];
    const ShardKey shard = block.id.shard;
    if (i + 1 < blocks.size() && blocks[i + 1].id.shard == shard) continue;
    std::optional<ShardRecord> record = state_->shards.Find(group, shard);
    if (!record.has_value()) continue;  // It was forgotten meanwhile.
    record->AddPlace({target, block.last() + 1, block.arrival_ms});
    writer_->PutShard(group, {shard, *std::move(record)});
  }
  return writer_->Commit(group);
}

}  // namespace trireme
