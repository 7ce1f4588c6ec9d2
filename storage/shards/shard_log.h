// ShardLog reads committed records of shards back from the store's time
// partitions: from a position, from a time, to the tip
// (docs/internals/design.md#time-partitions).
//
// A shard whose retention was changed has blocks in partitions of several
// classes; a reader merges them. Its oldest blocks may be in the tier.
//
// Thread-safe; owned by the StateMachine. Blocks are written by the applier
// thread only; what is here is committed and never changes.
#ifndef TRIREME_STORAGE_SHARDS_SHARD_LOG_H_
#define TRIREME_STORAGE_SHARDS_SHARD_LOG_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "storage/base/ids.h"
#include "storage/base/payload.h"
#include "storage/store/block.h"

namespace trireme {

// The records one entry brought to one shard.
struct Block {
  Counter first = 0;  // Counter of its first record; the others follow by one.
  uint32_t record_count = 0;
  int64_t arrival_ms = 0;  // Unix milliseconds; never decreases along a shard.
  std::string batch;       // See record.h; its checksum has been verified.
  BlockLink link = {};

  Counter last() const { return first + record_count - 1; }
};

// Where a shard's log stands on this node.
struct ShardState {
  bool exists = false;          // Opened here and not dropped.
  Counter next = 0;             // One beyond the newest record's counter.
  int64_t last_arrival_ms = 0;  // Of the newest record; 0 when there is none.
  std::optional<Counter> end;   // Set once sealed: no record is at or beyond.
  int64_t trimmed_until_ms = 0;  // See ShardRecord.
  Counter lost_until = 0;        // See ShardRecord.
};

class ShardTable;
class PartitionTable;
class Store;
class TierReader;
struct ShardRecord;
enum class Patience;

class ShardLog {
 public:
  // All must outlive the object.
  ShardLog(const Store* store, const PartitionTable* partitions,
           const ShardTable* shards, const TierReader* tier)
      : store_(store), partitions_(partitions), shards_(shards), tier_(tier) {}

  // Blocks of `shard` that hold records with counter >= `from`, oldest first,
  // until `bytes_max` of batches (at least one block when there is any). The
  // first block may begin before `from`. Records older than the retention
  // horizon are skipped. A read from the tier may end early, and waits for it
  // as long as a scan may. Errors: DataLoss when a block is damaged, and
  // kTierUnavailable.
  absl::StatusOr<std::vector<Block>> Read(GroupId group, ShardKey shard,
                                          Counter from, size_t bytes_max,
                                          int64_t horizon_ms) const;

  // The same without copying or expanding blocks: gives them to `take` until
  // that says false. False when blocks were moved meanwhile: then some may be
  // missing, and what was taken means nothing. An error of `take` is returned,
  // but does not mark the store as corrupt, because the block has passed its
  // checksum. It waits for the tier only as long as a client may.
  using Take = absl::FunctionRef<absl::StatusOr<bool>(const StoredBlock&)>;
  absl::StatusOr<bool> TryRead(GroupId group, ShardKey shard, Counter from,
                               size_t bytes_max, int64_t horizon_ms,
                               Take take) const;

  // The lowest counter whose record arrived at or after `time_ms`, or the
  // shard's next counter when there is none yet. A dropped log gives kNoLeader.
  absl::StatusOr<Counter> FindTime(GroupId group, ShardKey shard,
                                   int64_t time_ms) const;

  // This node reads the log's records before that counter from the tier.
  Counter LocalFrom(GroupId group, ShardKey shard) const;

 private:
  struct Reading;

  absl::StatusOr<bool> TryRead(Reading reading, Patience patience) const;
  // Both may miss a block that is moved to another class meanwhile.
  absl::Status ReadOnce(const ShardRecord& record, Reading& reading) const;
  absl::StatusOr<Counter> FindTimeOnce(GroupId group, ShardKey shard,
                                       const ShardRecord& record,
                                       int64_t time_ms) const;

  // Set at construction.
  const Store* const store_;
  const PartitionTable* const partitions_;
  const ShardTable* const shards_;
  const TierReader* const tier_;
};

}  // namespace trireme

#endif  // TRIREME_STORAGE_SHARDS_SHARD_LOG_H_
