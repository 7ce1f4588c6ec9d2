// SimTables is what the product's own commands (command.proto) have made of a
// group: its catalogue, or its shards. The same pure functions decide it as in
// the real state machine.
#ifndef TRIREME_TESTS_SIM_SIM_TABLES_H_
#define TRIREME_TESTS_SIM_SIM_TABLES_H_

#include <cstdint>
#include <map>
#include <memory>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "storage/base/ids.h"
#include "storage/catalog/catalog.h"
#include "storage/consumer_groups/consumer_group.h"
#include "storage/shards/producers.h"
#include "storage/shards/shard_table.h"
#include "storage/state/replicated_state.h"
#include "storage/tables/item_tables.h"

namespace trireme::sim {

struct SimTables {
  std::map<StreamId, std::shared_ptr<const Stream>> streams;
  AccountSettings account;
  uint32_t next_stream_id = 1;
  std::map<ShardKey, ShardRecord> shards;
  // What is known of producers: as rows, and what is made of them.
  std::map<std::pair<ShardKey, ProducerRowId>, ProducerRow> rows;
  Producers producers;
  // Consumer groups: as rows, and what is made of them.
  std::map<std::string, std::string> group_rows;
  ConsumerGroups groups;
  // Tables of items: the same.
  std::map<std::string, std::string> item_rows;
  ItemTables items;
  uint32_t added_since_check = 0;  // Batches of them; see AddProducers.

  void AddProducers(Producers::Changes changes);
  void ChangeGroups(const std::vector<ConsumerGroupChange>& changes);
  void ChangeItems(const std::vector<TableChange>& changes);

  // Whether records of the shard are taken.
  absl::Status Admit(ShardKey shard) const;
  // Equal tables have equal sums.
  uint32_t Sum() const;
};

// What the cluster was formed with.
struct SimFormed {
  uint32_t group_count = 0;  // The meta group included.
  std::vector<NodeId> nodes;
};

struct SimEntryPlace {
  GroupId group;
  LogIndex index = 0;
  int64_t stamp_ms = 0;
};

// Applies a serialized v1::Command.
void ApplyToTables(const SimEntryPlace& place, const SimFormed& formed,
                   absl::string_view command, SimTables* tables,
                   ApplyResult* result);

}  // namespace trireme::sim

#endif  // TRIREME_TESTS_SIM_SIM_TABLES_H_
