// ShardTable knows every shard of this node's groups, in memory: whether it is
// open, where its log ends, when it was sealed. The same stands in rows of the
// store, written in the same batches as the records.
//
// Thread-safe. Owned by the StateMachine, which publishes a change here after
// it was written to the store: a counter seen here can be read.
#ifndef TRIREME_STORAGE_SHARDS_SHARD_TABLE_H_
#define TRIREME_STORAGE_SHARDS_SHARD_TABLE_H_

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/container/flat_hash_map.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "storage/base/expiry_time.h"
#include "storage/base/ids.h"
#include "storage/shards/shard_log.h"
#include "storage/store/keys.h"
#include "storage/store/log_horizons.h"

namespace trireme {

// What one class of time partitions holds of a shard.
struct ShardPlace {
  RetentionClass retention = RetentionClass::kDay;
  Counter until = 0;    // One beyond its newest block there.
  int64_t last_ms = 0;  // When that arrived.

  friend bool operator==(const ShardPlace&, const ShardPlace&) = default;
};

struct ShardRecord {
  uint64_t created_s = 0;
  Counter next = 0;  // One beyond the newest record.
  int64_t last_arrival_ms = 0;
  std::optional<Counter> end;  // Sealed there.
  // False while only catch-up has brought blocks of it (FinishInstall opens).
  bool opened = false;
  // The row stays for a day, so that a late OpenShards cannot revive the log.
  bool dropped = false;
  int64_t dropped_ms = 0;
  absl::Duration retention = absl::Hours(24);
  uint32_t retention_change = 0;  // Which change of the stream made it so.
  // From a backup, with counters and times of its own.
  bool restored = false;
  // Restored with counters that may be beyond its group's log. It takes no
  // puts, and the log indexes of time partitions say nothing about it.
  bool imported = false;
  // Where this node's blocks of it are: the newest, and others if its retention
  // was changed. Not the same on other nodes.
  RetentionClass newest_in = RetentionClass::kDay;
  std::vector<ShardPlace> elsewhere;  // Each class once.
  // Its records before this counter have moved to the tier.
  Counter tiered_until = 0;
  // This node reads those before this counter from the tier. It is higher while
  // an unfinished snapshot transfer has left out records for that reason.
  Counter local_from = 0;
  // A copy of Stream::trimmed_until_ms, for readers whose catalog lags.
  int64_t trimmed_until_ms = 0;
  // The backup that it was restored from ended with a hole, up to this counter.
  Counter lost_until = 0;

  bool exists() const { return opened && !dropped; }
  // How long this node keeps the blocks of the log, unless it is dropped.
  absl::Duration KeptFor(const ShardKey& log) const;
  // Until 0: never any.
  ShardPlace PlaceIn(RetentionClass retention) const;
  // Before its next block is written to `retention`.
  void GoOnIn(RetentionClass retention);
  // Blocks of it were copied to `place`.
  void AddPlace(const ShardPlace& place);
  friend bool operator==(const ShardRecord&, const ShardRecord&) = default;
};

struct ShardChange {
  ShardKey shard;
  ShardRecord record;
  bool is_removed = false;  // The row is deleted instead.
};

// The value of a shard's row. Decode gives DataLoss for what is not one.
std::string EncodeShardRecord(const ShardRecord& record);
absl::StatusOr<ShardRecord> DecodeShardRecord(absl::string_view row);

class ShardTable {
 public:
  std::optional<ShardRecord> Find(GroupId group, ShardKey shard) const;
  ShardRecord FindOrNew(GroupId group, ShardKey shard) const {
    return Find(group, shard).value_or(ShardRecord());
  }
  ShardState State(GroupId group, ShardKey shard) const;
  // All of a group, by shard.
  std::vector<ShardChange> List(GroupId group) const;
  // Who wants what a class of partitions holds: of all shards with the same
  // retention, when the newest block there arrived.
  std::map<absl::Duration, int64_t> NewestByRetention(
      RetentionClass retention) const;
  // Up to `count_max` logs of the group that were dropped before that time.
  std::vector<ShardKey> DroppedBefore(GroupId group, int64_t time_ms,
                                      size_t count_max) const;
  // The caller must keep writers out, because a block without a row is dead.
  LogHorizons HorizonsAt(
      const ExpiryTime& now, const LogHorizons::Trims& trims,
      std::shared_ptr<const LogHorizons::Tiered> tiered = nullptr) const;
  LogHorizons::Tiered TieredLogs() const;

  void Publish(GroupId group, std::span<const ShardChange> changes);

 private:
  mutable absl::Mutex mu_;
  absl::flat_hash_map<GroupId, absl::flat_hash_map<ShardKey, ShardRecord>>
      groups_ ABSL_GUARDED_BY(mu_);
};

}  // namespace trireme

#endif  // TRIREME_STORAGE_SHARDS_SHARD_TABLE_H_
