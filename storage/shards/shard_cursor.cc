#include "storage/shards/shard_cursor.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "storage/base/sequence_number.h"
#include "storage/base/status_macros.h"
#include "storage/store/keys.h"

namespace trireme {

absl::Status ShardCursor::Seek(Counter from) {
  from_ = from;
  Open(partitions_->FirstFrom(group_, imported_ ? 0 : CounterIndex(from)));
  if (partition_) RETURN_IF_ERROR(SeekIndex(CounterIndex(from)));
  return Settle();
}

absl::Status ShardCursor::Next() {
  iterator_->Next();
  RETURN_IF_ERROR(Take());
  return Settle();
}

bool ShardCursor::MayHaveBlocks(const PartitionView& partition) const {
  if (partition.last_stamp_ms < horizon_ms_) return false;
  if (partition.index == nullptr) return true;
  const LogRange* const range = partition.index->Find({group_, shard_});
  return range != nullptr && range->until > from_ &&
         range->last_ms >= horizon_ms_;
}

void ShardCursor::Open(std::optional<PartitionView> partition) {
  block_.reset();
  iterator_.reset();
  partition_ = std::move(partition);
  while (partition_ && !MayHaveBlocks(*partition_))
    partition_ = partitions_->After(group_, partition_->number);
  if (!partition_) return;
  iterator_ = store_->NewLogIterator(partition_->family, {group_, shard_});
}

absl::Status ShardCursor::SeekIndex(LogIndex index) {
  sought_ = index;
  iterator_->Seek(BlockKey({group_, shard_, MakeCounter(index, 0)}).view());
  return Take();
}

absl::Status ShardCursor::Take() {
  block_.reset();
  if (!iterator_->Valid()) return NameShard(iterator_->status());
  ASSIGN_OR_RETURN(block_,
                   StoredBlock::Verify(iterator_->key(), iterator_->value()));
  return absl::OkStatus();
}

absl::Status ShardCursor::Settle() {
  while (partition_) {
    if (block_ && block_->stored.arrival_ms < horizon_ms_) {
      RETURN_IF_ERROR(SkipExpired());
    }
    while (block_ && block_->stored.last() < from_) {
      iterator_->Next();
      RETURN_IF_ERROR(Take());
    }
    if (block_) return absl::OkStatus();
    Open(partitions_->After(group_, partition_->number));
    if (partition_) RETURN_IF_ERROR(SeekIndex(CounterIndex(from_)));
  }
  return absl::OkStatus();
}

// Arrival times never decrease along a log, so this bisects its log indexes.
absl::Status ShardCursor::SkipExpired() {
  LogIndex begin = CounterIndex(block_->stored.id.first) + 1;
  iterator_->SeekForPrev(BlockKey({group_, shard_, kCounterMax}).view());
  RETURN_IF_ERROR(Take());
  if (!block_ || block_->stored.arrival_ms < horizon_ms_) {
    block_.reset();
    return absl::OkStatus();
  }
  for (LogIndex end = CounterIndex(block_->stored.id.first); begin < end;) {
    const LogIndex middle = begin + (end - begin) / 2;
    RETURN_IF_ERROR(SeekIndex(middle));
    if (block_ && block_->stored.arrival_ms < horizon_ms_) {
      begin = CounterIndex(block_->stored.id.first) + 1;
    } else {
      end = middle;
    }
  }
  return SeekIndex(begin);
}

// RocksDB's own words name a file; a reader wants to know whose records.
absl::Status ShardCursor::NameShard(const absl::Status& status) const {
  if (status.ok()) return status;
  return absl::Status(
      status.code(),
      absl::StrCat(status.message(), " (reading stream ", shard_.stream.value(),
                   ", shard ", shard_.shard.value(), " from counter ",
                   MakeCounter(sought_, 0), " in ", partition_->family->name(),
                   ")"));
}

}  // namespace trireme
