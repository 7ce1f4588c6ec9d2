// What a replica that is too far behind pulls from another: the source that
// makes chunks from one moment's view of the store
// (docs/internals/replication.md#catch-up). group_install.h reads them.
#ifndef TRIREME_STORAGE_STATE_STATE_TRANSFER_H_
#define TRIREME_STORAGE_STATE_STATE_TRANSFER_H_

#include <cstdint>
#include <memory>
#include <optional>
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
#include "storage/consumer_groups/consumer_group_rows.h"
#include "storage/shards/claims.h"
#include "storage/shards/producer_row.h"
#include "storage/shards/shard_log.h"
#include "storage/shards/shard_table.h"
#include "storage/shards/time_partitions.h"
#include "storage/state/group_install.h"
#include "storage/state/replicated_state.h"
#include "storage/store/block.h"
#include "storage/store/store.h"
#include "storage/tables/item_tables.h"

namespace trireme {

// A data group: its claims, its shards, their producers, its objects in the
// tier, then the blocks from what the other side holds.
struct ShardSourceParts {
  const Store* store = nullptr;
  const ShardLog* log = nullptr;  // For shards with blocks in several classes.
  // Null unless it can tell a lost object from the wrong store.
  const TierReader* tier = nullptr;
  std::unique_ptr<Store::Snapshot> snapshot;
  std::vector<PartitionView> partitions;  // Class by class, oldest first.
  std::vector<ShardChange> shards;
  Claims claims;
};
std::unique_ptr<StateSource> MakeShardSource(GroupId group,
                                             const AppliedPosition& position,
                                             ShardSourceParts parts,
                                             const HeldShards& held);

// The meta group: all that it knows. Tables of items are read from the store.
struct CatalogSourceParts {
  const Store* store = nullptr;
  std::unique_ptr<Store::Snapshot> snapshot;
  std::vector<std::shared_ptr<const Stream>> streams;
  uint32_t next_stream_id = 1;
  AccountSettings account;
  std::vector<ConsumerGroupRowChange> groups;
};
std::unique_ptr<StateSource> MakeCatalogSource(GroupId group,
                                               const AppliedPosition& position,
                                               CatalogSourceParts parts);

}  // namespace trireme

#endif  // TRIREME_STORAGE_STATE_STATE_TRANSFER_H_
