#include "storage/state/state_recovery.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "proto/common/check.h"
#include "storage/base/fixed_ints.h"
#include "storage/base/status_macros.h"
#include "storage/catalog/catalog_tables.h"
#include "storage/consumer_groups/consumer_group_rows.h"
#include "storage/store/keys.h"
#include "storage/tables/system_tables.h"
#include "storage/tables/table_rows.h"
#include "trireme/internal/log_rows.pb.h"
#include "trireme/internal/node_rows.pb.h"

namespace trireme {
namespace {

// Version 2 writes no time rows, and version 3 has blocks with exact links.
// Earlier releases must not open either.
constexpr uint32_t kFormatVersion = 3;

std::string RecordedTierMarker(const ItemTableSet& tables,
                               const std::string& cluster) {
  v1::TierMarkerRow row;
  bool is_ours = false;
  tables.Read([&](const ItemTables& all) {
    const auto* const table = all.Find(kNodeTable);
    if (table == nullptr) return;
    const StoredItem* const item = FindItem(table->second, kTierMarkerKey);
    is_ours = item != nullptr && row.ParseFromString(*item->bytes) &&
              row.cluster_id() == cluster;
  });
  return is_ours ? row.marker() : std::string();
}

absl::Status CheckStoreFormat(Store* store, bool* created) {
  ASSIGN_OR_RETURN(const std::optional<std::string> row,
                   store->Get(*store->tables(), FormatKey().view()));
  if (row) {
    const uint32_t version =
        row->size() == sizeof(uint32_t) ? LoadLittle<uint32_t>(row->data()) : 0;
    if (version == kFormatVersion) return absl::OkStatus();
    if (version == 0 || version > kFormatVersion) {
      return absl::FailedPreconditionError(
          "it was written by another version of Trireme; upgrade this node");
    }
  }
  std::string value;
  AppendLittle(kFormatVersion, &value);
  Store::Batch batch;
  batch.Put(*store->tables(), FormatKey().view(), value);
  RETURN_IF_ERROR(store->Write(&batch));
  if (row) return absl::OkStatus();
  // Durable at once: a store that is new at the second start was lost.
  *created = true;
  return store->Flush();
}

absl::Status LoadPositions(const Store& store,
                           std::vector<AppliedPosition>* positions) {
  positions->resize(kGroupCountMax);
  return store.ForEachRow(Key(KeyKind::kGroup), [&](auto key, auto value) {
    const std::optional<GroupId> group = DecodeGroupKey(key);
    v1::GroupRow row;
    if (!group ||
        !row.ParseFromArray(value.data(), static_cast<int>(value.size())))
      return absl::DataLossError("malformed row of a group");
    if (group->value() >= kGroupCountMax)
      return absl::DataLossError("a row has an invalid group number");
    AppliedPosition& position = (*positions)[group->value()];
    position = {row.applied_index(), row.applied_term(), row.stamp_ms(),
                row.installed_index()};
    if (row.has_membership())
      position.membership = MakePayload(row.membership());
    return absl::OkStatus();
  });
}

absl::Status LoadShards(const Store& store, ShardTable* shards) {
  return store.ForEachRow(Key(KeyKind::kShardState), [&](auto key, auto value) {
    const auto id = DecodeShardStateKey(key);
    if (!id) return absl::DataLossError("malformed key of a shard");
    ASSIGN_OR_RETURN(const ShardRecord record, DecodeShardRecord(value));
    const ShardChange change = {id->shard, record};
    shards->Publish(id->group, std::span(&change, 1));
    return absl::OkStatus();
  });
}

absl::Status LoadStreams(const Store& store, Catalog* catalog,
                         uint32_t* next_id) {
  RETURN_IF_ERROR(
      store.ForEachRow(Key(KeyKind::kStream), [&](auto, auto value) {
        ASSIGN_OR_RETURN(auto stream, DecodeStream(value));
        catalog->Put(std::move(stream));
        return absl::OkStatus();
      }));
  ASSIGN_OR_RETURN(const std::optional<std::string> next,
                   store.Get(*store.tables(), NextStreamIdKey().view()));
  if (!next) return absl::OkStatus();
  if (next->size() != sizeof(uint32_t))
    return absl::DataLossError("malformed row of the next stream ID");
  *next_id = LoadLittle<uint32_t>(next->data());
  return absl::OkStatus();
}

absl::Status LoadClaims(const Store& store, std::vector<Claims>* claims) {
  return store.ForEachRow(Key(KeyKind::kClaims), [&](auto key, auto value) {
    const std::optional<GroupId> group = DecodeClaimsKey(key);
    if (!group || group->value() >= kGroupCountMax)
      return absl::DataLossError("malformed key of a group's claims");
    ASSIGN_OR_RETURN((*claims)[group->value()], DecodeClaims(value));
    return absl::OkStatus();
  });
}

absl::Status LoadProducers(const Store& store,
                           std::vector<Producers>* producers) {
  return store.ForEachRow(Key(KeyKind::kProducer), [&](auto key, auto value) {
    const std::optional<ProducerRowPlace> place = DecodeProducerKey(key);
    if (!place || place->group.value() >= kGroupCountMax)
      return absl::DataLossError("malformed key of a producer");
    ASSIGN_OR_RETURN(ProducerRow row, DecodeProducerRow(value));
    return (*producers)[place->group.value()].Restore(
        {place->shard, place->row, std::move(row)});
  });
}

absl::Status LoadAccount(const Store& store, Catalog* catalog) {
  ASSIGN_OR_RETURN(const std::optional<std::string> row,
                   store.Get(*store.tables(), AccountKey().view()));
  if (!row) return absl::OkStatus();
  ASSIGN_OR_RETURN(const AccountSettings account, DecodeAccount(*row));
  catalog->PutAccount(account);
  return absl::OkStatus();
}

absl::Status LoadConsumerGroups(const Store& store, LeaseTable* leases) {
  ConsumerGroups groups;
  RETURN_IF_ERROR(
      store.ForEachRow(Key(KeyKind::kConsumerGroup), [&](auto key, auto value) {
        return AddConsumerGroupRow(key, value, &groups);
      }));
  leases->Replace(std::move(groups));
  return absl::OkStatus();
}

absl::Status LoadTables(const Store& store, ItemTableSet* set) {
  ItemTables tables;
  for (const KeyKind kind : {KeyKind::kItemTable, KeyKind::kItem}) {
    RETURN_IF_ERROR(store.ForEachRow(Key(kind), [&](auto key, auto value) {
      return AddTableRow(key, value, &tables);
    }));
  }
  set->Replace(std::move(tables));
  return absl::OkStatus();
}

absl::Status OpenPartitions(const std::vector<AppliedPosition>& positions,
                            StoredState* state) {
  ASSIGN_OR_RETURN(
      state->partitions,
      PartitionTable::Open(state->store.get(),
                           {RetentionClass::kDay, state->options.partition_ms,
                            state->options.partition_bytes_max}));
  CHECK(state->catalog.group_count() <= positions.size(), "no such group here");
  // If the meta group's replica lags, the store can have the records of a group
  // that the catalog does not have yet.
  for (uint32_t number = 0; number < positions.size(); ++number) {
    const GroupId group(number);
    LogIndex last_index = positions[number].index;
    int64_t last_stamp_ms = positions[number].stamp_ms;
    // An interrupted catch-up leaves blocks beyond the applied index.
    for (const ShardChange& shard : state->shards.List(group)) {
      if (!shard.record.imported)
        last_index = std::max(last_index, CounterIndex(shard.record.next));
      last_stamp_ms = std::max(last_stamp_ms, shard.record.last_arrival_ms);
    }
    if (last_index == 0 && last_stamp_ms == 0) continue;
    state->partitions->Resume(group, last_index, last_stamp_ms);
  }
  return state->partitions->PrepareNext();
}

absl::Status LoadState(RecoveredState* recovered) {
  StoredState& state = *recovered->stored;
  WriterRows& rows = recovered->writer_rows;
  Store& store = *state.store;
  RETURN_IF_ERROR(CheckStoreFormat(&store, &state.created));
  RETURN_IF_ERROR(LoadPositions(store, &recovered->positions));
  RETURN_IF_ERROR(LoadShards(store, &state.shards));
  RETURN_IF_ERROR(LoadStreams(store, &state.catalog, &rows.next_stream_id));
  RETURN_IF_ERROR(LoadClaims(store, &rows.claims));
  RETURN_IF_ERROR(LoadProducers(store, &rows.producers));
  RETURN_IF_ERROR(LoadAccount(store, &state.catalog));
  RETURN_IF_ERROR(LoadConsumerGroups(store, &state.leases));
  RETURN_IF_ERROR(LoadTables(store, &state.tables));
  RETURN_IF_ERROR(state.tier_index.Load());
  return OpenPartitions(recovered->positions, &state);
}

}  // namespace

absl::StatusOr<RecoveredState> OpenState(const std::string& directory,
                                         const StateMachineOptions& options) {
  CHECK(options.group_count >= 2, "a cluster has at least one data group");
  CHECK(options.group_count <= kGroupCountMax, "too many replication groups");
  StoreOptions store_options;
  store_options.reserves_space = options.reserves_space;
  // RocksDB's own limit stands above ours: it acts only when whoever should
  // call Flush() does not.
  store_options.write_buffer_bytes = options.memtable_bytes_max / 4 * 3;
  store_options.cache_bytes = options.cache_bytes;
  store_options.compresses = options.compresses;
  store_options.opens_corrupt_files = options.opens_corrupt_files;
  store_options.folder_limit = options.folder_limit;
  store_options.file_system = options.file_system;
  store_options.stop_opening = options.stop_opening;
  ASSIGN_OR_RETURN(auto store, Store::Open(directory, store_options));
  RecoveredState recovered;
  recovered.stored.reset(new StoredState{options, std::move(store)});
  StoredState& state = *recovered.stored;
  state.options.tier.recorded_marker = [&state] {
    return RecordedTierMarker(state.tables, state.options.tier.cluster_id);
  };
  state.catalog.SetFormed(options.group_count, options.nodes);
  const absl::Status loaded = LoadState(&recovered);
  if (loaded.ok()) return recovered;
  return absl::Status(
      loaded.code(),
      absl::StrCat(
          "cannot load the state in ", directory, ": ", loaded.message(),
          absl::IsDataLoss(loaded)
              ? "; if the other two nodes are healthy, move the directory away "
                "and restart: the node then copies its state from them"
              : ""));
}

}  // namespace trireme
