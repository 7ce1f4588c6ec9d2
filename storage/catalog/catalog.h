// Catalog is the meta group's table of streams, shards and settings, in memory
// on every node and in RocksDB under the meta group's applied index.
//
// Owned by the StateMachine, written as it applies, read by anyone:
// a found stream is an immutable value that stays as it was when found.
// Survives a crash through the store and the log; see
// docs/internals/architecture.md.
#ifndef TRIREME_STORAGE_CATALOG_CATALOG_H_
#define TRIREME_STORAGE_CATALOG_CATALOG_H_

#include <algorithm>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/container/flat_hash_map.h"
#include "absl/strings/string_view.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "storage/base/expiry_time.h"
#include "storage/base/hash_key.h"
#include "storage/base/ids.h"
#include "storage/catalog/account_settings.h"
#include "storage/catalog/cells.h"
#include "storage/catalog/consumers.h"
#include "storage/catalog/daily_changes.h"
#include "storage/catalog/extent.h"
#include "storage/catalog/shard_metrics.h"

namespace trireme {

// Written to disk; never renumber.
enum class StreamStatus : uint8_t {
  kCreating = 1,
  kDeleting = 2,
  kActive = 3,
  kUpdating = 4,
};

// As clients see it, e.g. "ACTIVE".
absl::string_view StreamStatusName(StreamStatus status);

// Who decides how many shards a stream has. Written to disk; never renumber.
enum class StreamMode : uint8_t { kProvisioned = 0, kOnDemand = 1 };

// Who decides which shard a record goes to: its keys, or, of an on-demand
// stream, the service. Written to disk; never renumber.
enum class RecordDistribution : uint8_t { kUserPartitionKey = 0, kAuto = 1 };

// What an on-demand stream is to be ready for.
struct WarmThroughput {
  uint32_t target_mibps = 0;   // MiB a second.
  uint32_t current_mibps = 0;  // What it was ready for when last ACTIVE.

  friend bool operator==(const WarmThroughput&,
                         const WarmThroughput&) = default;
};

struct Shard {
  ShardIndex index;
  GroupId group;  // Of its newest extent.
  HashKeyRange range;
  uint64_t created_s = 0;  // Unix seconds; part of its sequence numbers.
  std::optional<ShardIndex> parent;
  std::optional<ShardIndex> adjacent_parent;
  // The counter of its end, once closed.
  std::optional<Counter> end;
  uint64_t closed_s = 0;  // Unix seconds, when closed.
  // One beyond its last record, once closed. 0 if it had none, and before
  // format level 4.
  Counter records_end = 0;

  // Of a shard that was moved.
  ShardIndex moved_log;         // Of its newest extent.
  LogIndex shift = 0;           // The same.
  Counter link = 0;             // The same.
  std::vector<Extent> earlier;  // The others that have not expired, by age.

  Extent NewestExtent() const;
  std::vector<Extent> Extents() const;  // By age.
  // The one that has the record with this counter, or will have it.
  Extent ExtentAt(Counter counter) const;
};

// Written to disk; never renumber.
enum class ScalingAction : uint8_t {
  kSplitShard = 1,
  kMergeShards = 2,
  kUpdateShardCount = 3,
};

// What an on-demand stream did about its load by itself.
struct ScalingDecision {
  absl::Time decided;
  ScalingAction action = ScalingAction::kSplitShard;
  std::vector<ShardIndex> shards;  // That ended; none of a new shard count.
  std::string reason;              // For people, with the figures.
};
inline constexpr size_t kScalingDecisionsKept = 100;

// One shard, or two neighbours, that end, and the shards that take over their
// range: a split or a merge under way (docs/internals/decisions/0005). Or a
// move: the only child is the parent itself, as it goes on in another group.
struct Reshard {
  std::vector<ShardIndex> parents;  // Of a merge, the first is ShardToMerge.
  std::vector<Shard> children;      // By range; not in Stream::shards yet.

  bool is_move() const { return children.front().index == parents.front(); }
};

struct Stream {
  StreamId id;
  std::string name;
  StreamStatus status = StreamStatus::kCreating;
  absl::Time created;
  absl::Duration retention = absl::Hours(24);
  std::optional<absl::Duration> retention_next;  // While it is being changed.
  uint32_t retention_change = 0;  // The number of the newest change.
  // Records that arrived before were trimmed, or had expired when the retention
  // was raised. They do not come back.
  int64_t trimmed_until_ms = 0;
  uint64_t size_limit_bytes = 0;   // 0: none.
  bool rejects_when_full = false;  // Otherwise its oldest records are trimmed.
  uint64_t record_bytes_max = 1u << 20;
  std::vector<Shard> shards;   // By index, ascending.
  std::vector<uint32_t> open;  // Positions in `shards` of the open ones,
                               // by start of their hash key range.
  // Under way together: moves while ACTIVE, others while UPDATING.
  std::vector<Reshard> reshards;
  uint32_t moves_begun = 0;  // The next one's number.
  // Logs that expired, as shards; their groups may not know yet.
  std::vector<Shard> forgotten;
  uint32_t shard_count_target = 0;  // Of an UpdateShardCount; 0: none.
  bool restoring = false;           // While CREATING: from a backup.
  Tags tags;
  Consumers consumers;
  std::string policy;  // JSON, as it was given; empty: none.
  ShardMetrics shard_metrics;
  std::string kms_key_id;  // As it was given; empty: not encrypted.
  // Whether records are compressed before they are encrypted. Nothing means no,
  // but that nobody has chosen it.
  std::optional<bool> compresses_encrypted;
  StreamMode mode = StreamMode::kProvisioned;
  RecordDistribution distribution = RecordDistribution::kUserPartitionKey;
  std::optional<WarmThroughput> warm;  // Nothing: none was asked for.
  DailyChanges daily_changes;
  std::vector<ScalingDecision> scaling_decisions;  // The newest, by age.

  const Shard* FindShard(ShardIndex index) const;
  // The shard has expired and left the stream. A lagging catalog lacks new
  // shards too, for which this is false.
  bool HasForgotten(ShardIndex index) const;
  // Whose log it is, as groups call them (extent.h).
  const Shard* FindLog(ShardIndex log) const;
  // The open shard that owns `key`. Open shards cover the whole space.
  const Shard& ShardFor(HashKey key) const;
  uint32_t moves_done() const;
  bool drops_oldest() const {
    return size_limit_bytes != 0 && !rejects_when_full;
  }
  // Rounded up, for the fields that count in hours.
  uint32_t retention_hours() const;
  // Records that arrived before this, in Unix milliseconds, have expired.
  int64_t TrimHorizonMs(const ExpiryTime& now) const;
  // Closed, and all its records have expired.
  bool IsExpired(const Shard& shard, const ExpiryTime& now) const;
  // The same of one that is not its shard's newest.
  bool IsExpired(const Extent& extent, const ExpiryTime& now) const;
};

// The time at which a command finds the stream's records expired. The entry's
// stamp alone would count a jump of the clocks as elapsed time.
template <typename Command>
ExpiryTime ExpiryTimeOf(const Command& command, const Stream& stream,
                        int64_t stamp_ms) {
  if (!command.has_horizon_ms()) return stamp_ms;
  return std::min(stamp_ms, command.horizon_ms() +
                                absl::ToInt64Milliseconds(stream.retention));
}

class Catalog {
 public:
  // Null when there is none of this name (a DELETING one is still found).
  std::shared_ptr<const Stream> Find(absl::string_view name) const;
  std::shared_ptr<const Stream> Find(StreamId id) const;
  // Up to `limit` streams by name, strictly after `after`.
  std::vector<std::shared_ptr<const Stream>> List(absl::string_view after,
                                                  size_t limit) const;
  // Shards per group that are open, or about to be, for placing new ones;
  // index = group id.
  std::vector<uint32_t> OpenShardsByGroup(uint32_t group_count) const;
  uint64_t open_shard_count() const;
  // The highest id that any stream has had, as far as it is known here.
  StreamId newest_id() const;
  size_t stream_count() const;
  size_t on_demand_stream_count() const;
  AccountSettings account() const;
  uint32_t format_level() const;
  // Of the cluster, the meta group included.
  uint32_t group_count() const;
  // Which nodes have which groups.
  Cells cells() const;

  // The applier's. Put replaces a stream of the same id.
  void Put(std::shared_ptr<const Stream> stream);
  void Remove(StreamId id);
  void PutAccount(const AccountSettings& account);
  // What the cluster was formed with. Before anybody reads.
  void SetFormed(uint32_t group_count, std::vector<NodeId> nodes);
  void Clear();

 private:
  mutable absl::Mutex mu_;
  std::map<std::string, std::shared_ptr<const Stream>, std::less<>> by_name_
      ABSL_GUARDED_BY(mu_);
  absl::flat_hash_map<StreamId, std::shared_ptr<const Stream>> by_id_
      ABSL_GUARDED_BY(mu_);
  StreamId newest_id_ ABSL_GUARDED_BY(mu_);
  AccountSettings account_ ABSL_GUARDED_BY(mu_);
  uint32_t formed_groups_ ABSL_GUARDED_BY(mu_) = 0;
  std::vector<NodeId> formed_by_ ABSL_GUARDED_BY(mu_);
};

}  // namespace trireme

#endif  // TRIREME_STORAGE_CATALOG_CATALOG_H_
