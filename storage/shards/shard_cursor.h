// ShardCursor goes along the blocks of one shard in one class of time
// partitions, oldest first, from partition to partition.
//
// A value on a reader's stack; not thread-safe.
#ifndef TRIREME_STORAGE_SHARDS_SHARD_CURSOR_H_
#define TRIREME_STORAGE_SHARDS_SHARD_CURSOR_H_

#include <cstdint>
#include <memory>
#include <optional>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "storage/base/ids.h"
#include "storage/shards/shard_table.h"
#include "storage/shards/time_partitions.h"
#include "storage/store/block.h"
#include "storage/store/store.h"

namespace trireme {

class ShardCursor {
 public:
  // Blocks that arrived before `horizon_ms` are skipped. What is pointed to
  // must outlive the cursor.
  ShardCursor(const Store* store, const TimePartitions* partitions,
              GroupId group, ShardKey shard, const ShardRecord& record,
              int64_t horizon_ms)
      : store_(store),
        partitions_(partitions),
        group_(group),
        shard_(shard),
        imported_(record.imported),
        horizon_ms_(horizon_ms) {}

  // To the first block with records at or beyond `from`. Errors of this and
  // Next: DataLoss, naming shard and partition, for a damaged block.
  absl::Status Seek(Counter from);
  absl::Status Next();
  // Null at the end. Good until the next move.
  const StoredBlock* block() const { return block_ ? &*block_ : nullptr; }

 private:
  // False if the partition is known to have no block that the cursor wants.
  bool MayHaveBlocks(const PartitionView& partition) const;
  void Open(std::optional<PartitionView> partition);
  // To the first block of the partition whose entry has this index or more.
  absl::Status SeekIndex(LogIndex index);
  absl::Status Take();
  // Out of partitions that have no more, into the next, over what is expired.
  absl::Status Settle();
  // From an expired block to the partition's first that is not expired.
  absl::Status SkipExpired();
  absl::Status NameShard(const absl::Status& status) const;

  // Set at construction.
  const Store* const store_;
  const TimePartitions* const partitions_;
  const GroupId group_;
  const ShardKey shard_;
  const bool imported_;
  const int64_t horizon_ms_;

  Counter from_ = 0;
  LogIndex sought_ = 0;                        // For error messages.
  std::optional<PartitionView> partition_;     // Nothing: at the end.
  std::unique_ptr<Store::Iterator> iterator_;  // In the partition.
  std::optional<StoredBlock> block_;
};

}  // namespace trireme

#endif  // TRIREME_STORAGE_SHARDS_SHARD_CURSOR_H_
