// StoredState is a node's store, and the copies of its rows that readers find
// in memory. OpenState fills it. After that, rows change only under the lock of
// the StateWriter.
//
// Owned by the StateMachine. Each part is thread-safe.
#ifndef TRIREME_STORAGE_STATE_STORED_STATE_H_
#define TRIREME_STORAGE_STATE_STORED_STATE_H_

#include <functional>
#include <memory>
#include <vector>

#include "storage/catalog/catalog.h"
#include "storage/consumer_groups/lease_table.h"
#include "storage/shards/partition_table.h"
#include "storage/shards/shard_table.h"
#include "storage/store/store.h"
#include "storage/tables/item_table_set.h"
#include "storage/tier/tier_index.h"
#include "storage/tier/tier_reader.h"
#include "storage/tier/tier_store.h"

namespace trireme {

struct StateMachineOptions {
  // With which the cluster was formed, the meta group included; at least 2.
  uint32_t group_count = 9;
  std::vector<NodeId> nodes = {};  // That formed the cluster.
  // Applied bytes held in memory: a flush is due at half of it, so that what
  // is being flushed and what arrives meanwhile fit.
  uint64_t memtable_bytes_max = 256u << 20;
  uint64_t cache_bytes = 64u << 20;
  bool compresses = true;                            // The same.
  bool reserves_space = true;                        // The same.
  bool opens_corrupt_files = false;                  // The same.
  std::shared_ptr<FolderLimit> folder_limit;         // The same.
  std::shared_ptr<rocksdb::FileSystem> file_system;  // The same.
  // Asked while Open waits for space on a full disk; once true, Open fails.
  std::function<bool()> stop_opening;
  // Time partitions of streams with up to a day of retention
  // (docs/internals/design.md#time-partitions).
  int64_t partition_ms = int64_t{15} * 60 * 1000;
  uint64_t partition_bytes_max = 4ull << 30;
  TierOptions tier;
};

struct StoredState {
  StateMachineOptions options;
  const std::unique_ptr<Store> store;
  bool created = false;  // There was no store yet, and OpenState made one.
  std::unique_ptr<PartitionTable> partitions;
  ShardTable shards;
  Catalog catalog;
  LeaseTable leases;
  ItemTableSet tables;
  TierIndex tier_index{store.get(), options.tier.cache_bytes / kTierMemoShare};
  const TierReader tier_reader{&options.tier, &tier_index};
};

}  // namespace trireme

#endif  // TRIREME_STORAGE_STATE_STORED_STATE_H_
