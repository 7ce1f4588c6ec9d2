// StateMachine's retention: partitions go when nobody wants a record of them
// any more (docs/internals/design.md#time-partitions). What is wanted
// longer than its partition was made for, since the retention was raised, moves
// to partitions that are longer.
#include <algorithm>
#include <deque>
#include <map>
#include <utility>

#include "absl/cleanup/cleanup.h"
#include "storage/base/status_macros.h"
#include "storage/shards/retention.h"
#include "storage/shards/rewrite_policy.h"
#include "storage/state/state_machine.h"

namespace trireme {
namespace {

// Blocks that are copied in one batch.
constexpr size_t kCopyBytes = 4u << 20;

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

absl::Status StateMachine::PutBlocks(GroupId group, RetentionClass retention,
                                     std::span<const BlockView* const> blocks) {
  if (blocks.empty()) return absl::OkStatus();
  Arrival arrival;
  arrival.group = group;
  std::optional<LogIndex> first_index;
  arrival.first_ms = blocks.front()->arrival_ms;
  arrival.last_ms = blocks.front()->arrival_ms;
  for (const BlockView* block : blocks) {
    arrival.first_ms = std::min(arrival.first_ms, block->arrival_ms);
    arrival.last_ms = std::max(arrival.last_ms, block->arrival_ms);
    arrival.bytes += block->value.size();
    const ShardRecord record = RecordOnceWritten(group, block->id.shard);
    if (record.imported) continue;
    const LogIndex index = CounterIndex(block->id.first);
    first_index = std::min(first_index.value_or(index), index);
    arrival.last_index = std::max(arrival.last_index, index);
  }
  arrival.first_index = first_index.value_or(0);
  ASSIGN_OR_RETURN(const Store::FamilyRef family,
                   partitions_->of(retention).Place(arrival, &batch_));
  for (const BlockView* block : blocks)
    batch_.Put(*family, BlockKey(block->id).view(), block->value);
  return absl::OkStatus();
}

// As it will be when this batch is written, or the catch-up that brings it
// ends.
ShardRecord StateMachine::RecordOnceWritten(GroupId group,
                                            const ShardKey& shard) const {
  for (const ShardChange& change : shard_changes_) {
    if (change.shard == shard) return change.record;
  }
  ShardRecord record = shards_.Find(group, shard).value_or(ShardRecord());
  const auto install = installs_.find(group);
  if (record.opened || install == installs_.end()) return record;
  return install->second.RecordOf(shard);
}

// --- dropping ---

bool StateMachine::AdoptTrims() {
  LogHorizons::Trims newest;
  for (const auto& stream : catalog_.List("", catalog_.stream_count())) {
    if (stream->trimmed_until_ms > 0)
      newest[stream->id] = stream->trimmed_until_ms;
  }
  absl::MutexLock lock(&write_mu_);
  const bool has_changed = trims_ != next_trims_;
  trims_ = std::exchange(next_trims_, std::move(newest));
  return has_changed;
}

LogHorizons StateMachine::HorizonsAt(const ExpiryTime& now) {
  absl::MutexLock lock(&write_mu_);
  return LockedHorizonsAt(now);
}

LogHorizons StateMachine::LockedHorizonsAt(const ExpiryTime& now) const {
  std::shared_ptr<const LogHorizons::Tiered> tiered;
  {
    absl::MutexLock lock(&positions_mu_);
    tiered = durably_tiered_;
  }
  return shards_.HorizonsAt(now, trims_, std::move(tiered));
}

bool StateMachine::HasExpired(const ExpiryTime& now) {
  const LogHorizons horizons = HorizonsAt(now);
  if (tier_index_.HasDead(horizons)) return true;
  return std::ranges::any_of(kRetentionClasses, [&](RetentionClass retention) {
    return partitions_->of(retention).Any(
        IsUnwanted(shards_, horizons, retention, now));
  });
}

std::vector<TimePartitions::Expired> StateMachine::TakeExpired(
    const ExpiryTime& now) {
  std::vector<TimePartitions::Expired> expired;
  // No writer meanwhile: what is in a partition is in the table of shards.
  absl::MutexLock lock(&write_mu_);
  const LogHorizons horizons = LockedHorizonsAt(now);
  for (const RetentionClass retention : kRetentionClasses) {
    const auto taken = partitions_->of(retention).TakeExpired(
        IsUnwanted(shards_, horizons, retention, now));
    expired.insert(expired.end(), taken.begin(), taken.end());
  }
  KeepForWatches(expired);
  return expired;
}

absl::Status StateMachine::DropExpired(const ExpiryTime& now) {
  RETURN_IF_ERROR(store_->CheckSpace());
  RETURN_IF_ERROR(Drop(TakeExpired(now)));
  return DropTiered(now);
}

absl::Status StateMachine::Drop(
    std::span<const TimePartitions::Expired> partitions) {
  if (partitions.empty()) return absl::OkStatus();
  // Families first: if we stop in between, a row without a family is
  // forgotten at the next start, while data without a row would stay.
  for (const TimePartitions::Expired& partition : partitions)
    RETURN_IF_ERROR(store_->DropFamily(partition.family));
  absl::MutexLock lock(&write_mu_);
  BeginBatch();
  for (const TimePartitions::Expired& partition : partitions)
    batch_.Delete(*store_->tables(), PartitionKey(partition.id).view());
  return store_->Write(&batch_);
}

absl::StatusOr<bool> StateMachine::Reclaim(const ExpiryTime& now,
                                           Reclaimer::Disk disk,
                                           Reclaimer::Confirm confirm) {
  disk.free -= std::min(disk.free, unflushed_bytes_ + flushing_bytes_);
  // The file system does not report every limit, a quota for example.
  if (waits_for_space()) disk.free = 0;
  return reclaimer_->Step(now, disk, confirm);
}

// --- moving ---

std::optional<TimePartitions::Sealed> StateMachine::FindRaised(
    RetentionClass retention, const ExpiryTime& now, uint64_t free_bytes) {
  if (!KeptIn(retention)) return std::nullopt;
  const int64_t cutoff_ms = HorizonOf(LongestRetentionOf(retention), now);
  absl::MutexLock lock(&write_mu_);
  auto oldest = partitions_->of(retention).OldestBefore(cutoff_ms);
  if (!oldest) return std::nullopt;
  const uint64_t bytes = store_->family_bytes_on_disk(*oldest->family);
  if (bytes + kBackgroundFreeBytesMin > free_bytes) return std::nullopt;
  return oldest;
}

bool StateMachine::HasRaised(const ExpiryTime& now, uint64_t free_bytes) {
  return std::any_of(
      kRetentionClasses.begin(), kRetentionClasses.end(),
      [&](RetentionClass retention) {
        return FindRaised(retention, now, free_bytes).has_value();
      });
}

absl::Status StateMachine::KeepRaised(const ExpiryTime& now,
                                      uint64_t free_bytes) {
  for (const RetentionClass retention : kRetentionClasses) {
    const auto oldest = FindRaised(retention, now, free_bytes);
    if (!oldest) continue;
    stream_sizes_->NoteCopying();
    const absl::Cleanup ends_copy = [this] { stream_sizes_->NoteCopying(); };
    RETURN_IF_ERROR(Copy(*oldest, *KeptIn(retention), now));
    // The copies are on disk before the only other one goes.
    RETURN_IF_ERROR(Flush());
    RETURN_IF_ERROR(store_->CheckSpace());
    std::vector<TimePartitions::Expired> taken;
    {
      absl::MutexLock lock(&write_mu_);
      partitions_->NoteMove();
      taken = partitions_->of(retention).Take(oldest->number);
      KeepForWatches(taken);
    }
    return Drop(taken);
  }
  return absl::OkStatus();
}

absl::Status StateMachine::Copy(const TimePartitions::Sealed& partition,
                                RetentionClass target, const ExpiryTime& now) {
  for (uint32_t group = 1; group < catalog_.group_count(); ++group)
    RETURN_IF_ERROR(CopyGroup(GroupId(group), partition, target, now));
  return absl::OkStatus();
}

absl::Status StateMachine::CopyGroup(GroupId group,
                                     const TimePartitions::Sealed& partition,
                                     RetentionClass target,
                                     const ExpiryTime& now) {
  const Key prefix = GroupBlocksKey(group);
  const auto rows = store_->NewIterator(partition.family, prefix.PrefixEnd());
  Copies copies;
  const auto write = [&]() -> absl::Status {
    RETURN_IF_ERROR(WriteCopies(group, target, copies.blocks));
    copies = Copies();
    return FlushDue() ? Flush() : absl::OkStatus();
  };
  rows->Seek(prefix.view());
  while (rows->Valid()) {
    const std::optional<BlockId> first = DecodeBlockKey(rows->key());
    if (!first) return absl::DataLossError("malformed key of a block");
    const ShardKey shard = first->shard;
    const std::string end = ShardBlocksKey(group, shard).PrefixEnd();
    const ShardRecord record =
        shards_.Find(group, shard).value_or(ShardRecord{.dropped = true});
    if (!IsWanted(shard, record, partition.times, now)) {
      rows->Seek(end);
      continue;
    }
    const Counter from = std::max(
        {first->first, record.PlaceIn(target).until, record.tiered_until});
    for (rows->Seek(BlockKey({group, shard, from}).view());
         rows->Valid() && rows->key() < end; rows->Next()) {
      RETURN_IF_ERROR(store_->NoteRead(copies.Add(rows->key(), rows->value())));
      if (copies.bytes >= kCopyBytes) RETURN_IF_ERROR(write());
    }
  }
  RETURN_IF_ERROR(store_->NoteRead(rows->status()));
  return copies.blocks.empty() ? absl::OkStatus() : write();
}

absl::Status StateMachine::WriteCopies(GroupId group, RetentionClass target,
                                       std::span<const BlockView> blocks) {
  std::vector<const BlockView*> all;
  for (const BlockView& block : blocks) all.push_back(&block);
  absl::MutexLock lock(&write_mu_);
  BeginBatch();
  RETURN_IF_ERROR(PutBlocks(group, target, all));
  // By shard; the last of each is its newest.
  for (size_t i = 0; i < blocks.size(); ++i) {
    const BlockView& block = blocks[i];
    const ShardKey shard = block.id.shard;
    if (i + 1 < blocks.size() && blocks[i + 1].id.shard == shard) continue;
    std::optional<ShardRecord> record = shards_.Find(group, shard);
    if (!record.has_value()) continue;  // It was forgotten meanwhile.
    record->AddPlace({target, block.last() + 1, block.arrival_ms});
    PutShard(group, {shard, *std::move(record)});
  }
  return WriteBatch(group);
}

}  // namespace trireme
