#include "storage/backup/restored_catalog.h"

#include <algorithm>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/strip.h"
#include "storage/tables/system_tables.h"
#include "storage/tables/table_rows.h"
#include "trireme/internal/channel_rows.pb.h"
#include "trireme/internal/queue_rows.pb.h"

namespace trireme {
namespace {

// OutletStatus::kDeleting, as the row of a queue or channel stores it.
constexpr uint32_t kDeletingReader = 3;

bool IsRestorable(const Stream& stream) {
  return stream.status != StreamStatus::kDeleting && !stream.restoring;
}

// The groups were read at different steps of a reshard or a move, so it cannot
// continue. Its parents are open again, and its children do not exist.
std::shared_ptr<Stream> WithoutReshards(const Stream& stream) {
  auto settled = std::make_shared<Stream>(stream);
  settled->reshards.clear();
  settled->shard_count_target = 0;
  settled->forgotten.clear();
  if (stream.status == StreamStatus::kUpdating &&
      !stream.retention_next.has_value())
    settled->status = StreamStatus::kActive;
  return settled;
}

// Copies the items with that prefix, and their table if `to` lacks it.
void CopyItems(const ItemTables& from, absl::string_view table,
               absl::string_view prefix, ItemTables* to) {
  const auto* const source = from.Find(table);
  if (source == nullptr) return;
  TableChange change{.table = source->first, .head = source->second.head};
  for (auto& [key, item] : ItemsWithPrefix(from, table, prefix))
    change.items.push_back({key, std::move(item)});
  to->Apply(change);
}

// Copies the queues or channels of a stream, with their other rows.
template <typename Row>
void CopyReaders(const ItemTables& from, StreamId stream,
                 absl::string_view table, absl::string_view row_prefix,
                 std::string (*prefix_of)(absl::string_view id),
                 ItemTables* to) {
  for (const auto& [key, item] : ItemsWithPrefix(from, table, row_prefix)) {
    Row row;
    if (!row.ParseFromString(*item.bytes) ||
        row.stream_id() != stream.value() || row.status() == kDeletingReader)
      continue;
    CopyItems(from, table, key, to);
    CopyItems(from, table, prefix_of(absl::StripPrefix(key, row_prefix)), to);
  }
}

}  // namespace

RestoredCatalog RestoredCatalog::Of(const GroupInstall& before,
                                    const GroupInstall& after) {
  // The groups no longer send the records of a stream that has been deleted.
  std::map<StreamId, const Stream*> surviving;
  for (const auto& stream : after.streams()) {
    if (IsRestorable(*stream)) surviving[stream->id] = stream.get();
  }
  RestoredCatalog catalog;
  catalog.next_stream_id =
      std::max(before.next_stream_id(), after.next_stream_id());
  catalog.account = before.account();
  catalog.tables = before.tables();
  if (const auto* const keys = catalog.tables.Find(kDataKeyTable))
    catalog.tables.Apply({.table = keys->first, .removed = true});
  for (const auto& stream : before.streams()) {
    if (!IsRestorable(*stream) || !surviving.contains(stream->id)) continue;
    const std::shared_ptr<Stream> settled = WithoutReshards(*stream);
    // Nor do they send what has been trimmed meanwhile.
    settled->trimmed_until_ms = surviving[stream->id]->trimmed_until_ms;
    catalog.streams[stream->id] = settled;
    ForConsumerGroupsOf(
        stream->id, before.groups(),
        [&](const ConsumerGroupId& id, const ConsumerGroup& group) {
          catalog.consumer_groups.emplace(id, group);
        });
    // The newest records may have a key that was made during the run.
    for (const GroupInstall* meta : {&before, &after}) {
      CopyItems(meta->tables(), kDataKeyTable, DataKeyRowPrefix(stream->id),
                &catalog.tables);
    }
  }
  return catalog;
}

void RestoredCatalog::KeepOnly(StreamId stream) {
  std::erase_if(streams, [&](const auto& one) { return one.first != stream; });
  std::erase_if(consumer_groups,
                [&](const auto& one) { return one.first.stream != stream; });
  const ItemTables all = std::exchange(tables, {});
  CopyItems(all, kDataKeyTable, DataKeyRowPrefix(stream), &tables);
  CopyReaders<v1::QueueRow>(all, stream, kQueueTable, kQueueRowPrefix,
                            QueueStatePrefix, &tables);
  CopyReaders<v1::ChannelRow>(all, stream, kChannelTable, kChannelRowPrefix,
                              ChannelPositionPrefix, &tables);
}

void RestoredCatalog::WriteTo(ChunkStream* chunks) const {
  chunks->Next().AddNextStreamId(next_stream_id);
  chunks->Next().AddAccount(account);
  for (const auto& [id, stream] : streams) chunks->Next().AddStream(*stream);
  for (const ConsumerGroupRowChange& row : RowsOf(consumer_groups))
    chunks->Next().AddConsumerGroup(row);
  const ItemTables none;
  for (const TableChange& table : Difference(none, tables)) {
    ForRowsOf(
        none, table,
        [&](absl::string_view key, const std::optional<std::string>& row) {
          chunks->Next().AddItemTable(key, *row);
        });
  }
}

}  // namespace trireme
