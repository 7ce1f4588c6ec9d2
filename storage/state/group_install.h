// Reads the chunks of a replication group's state, and says what a replica
// already holds (docs/internals/storage-format.md#catch-up-chunks).
#ifndef TRIREME_STORAGE_STATE_GROUP_INSTALL_H_
#define TRIREME_STORAGE_STATE_GROUP_INSTALL_H_

#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "storage/base/fixed_ints.h"
#include "storage/catalog/catalog.h"
#include "storage/consumer_groups/consumer_group.h"
#include "storage/shards/claims.h"
#include "storage/shards/producer_row.h"
#include "storage/shards/shard_table.h"
#include "storage/state/replicated_state.h"
#include "storage/store/block.h"
#include "storage/tables/item_tables.h"
#include "storage/tier/tier_object.h"

namespace trireme {

// What a replica holds of a data group: each shard's next counter.
using HeldShards = absl::flat_hash_map<ShardKey, Counter>;
// No stream has this ID. Its entry is the log index up to which a replica has
// the rows of the tier's objects. A backup has no such entry, and gets their
// blocks instead.
inline constexpr ShardKey kHeldObjects{StreamId(0), ShardIndex(0)};
// With this entry, a backup accepts holes. Its counter is the one before which
// the backup wants the records of any log in the tier.
inline constexpr ShardKey kHeldAcceptsHoles{StreamId(0), ShardIndex(1)};
// A receiver that names this one can read blocks with exact links.
inline constexpr ShardKey kHeldExactLinks{StreamId(0), ShardIndex(2)};
std::string EncodeHeld(std::span<const ShardChange> shards);
// Adds kHeldExactLinks to an encoded description.
std::string WithExactLinks(absl::string_view held);
absl::StatusOr<HeldShards> DecodeHeld(absl::string_view held);
std::string AcceptingHoles(absl::string_view held, Counter until);

// Records of a log whose objects in the tier are missing or corrupt.
struct LogHole {
  ShardKey log;
  Counter from = 0;
  Counter until = 0;     // One beyond its last record.
  int64_t first_ms = 0;  // Arrival times.
  int64_t last_ms = 0;
  uint32_t object_count = 0;
  std::string first_object;  // Its name below the cluster's directory.
};

// The receiving side of one pull: keeps what becomes the group's state only at
// the end, hands out what can be stored at once. Lost in a crash; the next
// pull sends it again.
class GroupInstall {
 public:
  // Takes a chunk in. `blocks` get the verified blocks in it, views into
  // `chunk`. The first chunk of a source begins anew.
  absl::Status Add(GroupId group, absl::string_view chunk,
                   std::vector<BlockView>* blocks);

  // The source's last chunk has come.
  bool complete() const { return complete_; }
  const AppliedPosition& position() const { return position_; }
  std::span<const ShardChange> shards() const { return shards_; }
  // What the source said of the shard; as new: nothing.
  ShardRecord RecordOf(ShardKey shard) const;
  std::span<const std::shared_ptr<const Stream>> streams() const {
    return streams_;
  }
  uint32_t next_stream_id() const { return next_stream_id_; }
  const Claims& claims() const { return claims_; }
  std::span<const PlacedProducerRow> producers() const { return producers_; }
  const AccountSettings& account() const { return account_; }
  const ConsumerGroups& groups() const { return groups_; }
  const ItemTables& tables() const { return tables_; }
  // They follow the end, in chunks of their own.
  const std::vector<LogHole>& holes() const { return holes_; }
  // Where the log's last hole ends, or 0.
  Counter LostUntil(ShardKey log) const;
  // Only those of the last chunk.
  std::span<const TierObject> tier_objects() const { return tier_objects_; }

 private:
  absl::Status AddItem(GroupId group, bool is_first, ByteCursor* chunk,
                       std::vector<BlockView>* blocks);
  absl::Status Begin(ByteCursor* chunk);
  absl::Status AddShard(ByteCursor* chunk);
  absl::Status AddBlock(GroupId group, ByteCursor* chunk,
                        std::vector<BlockView>* blocks);
  absl::Status AddStream(ByteCursor* chunk);
  absl::Status AddClaims(ByteCursor* chunk);
  absl::Status AddProducer(ByteCursor* chunk);
  absl::Status AddAccount(ByteCursor* chunk);
  absl::Status AddConsumerGroup(ByteCursor* chunk);
  absl::Status AddItemTable(ByteCursor* chunk);
  absl::Status AddTierObject(GroupId group, ByteCursor* chunk);
  absl::Status AddHole(ByteCursor* chunk);

  bool begun_ = false;
  bool complete_ = false;
  AppliedPosition position_;
  std::vector<ShardChange> shards_;
  std::vector<std::shared_ptr<const Stream>> streams_;
  uint32_t next_stream_id_ = 1;
  Claims claims_;
  std::vector<PlacedProducerRow> producers_;
  AccountSettings account_;
  ConsumerGroups groups_;
  ItemTables tables_;
  std::vector<TierObject> tier_objects_;
  std::vector<LogHole> holes_;
};

}  // namespace trireme

#endif  // TRIREME_STORAGE_STATE_GROUP_INSTALL_H_
