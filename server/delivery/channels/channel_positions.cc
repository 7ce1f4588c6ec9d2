#include "server/delivery/channels/channel_positions.h"

#include <algorithm>
#include <cstddef>
#include <optional>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "server/base/api/await.h"
#include "server/streams/tables/outlet_table.h"
#include "server/streams/tables/stored_row.h"
#include "storage/base/status_macros.h"

namespace trireme {
namespace {

constexpr absl::Duration kPositionTimeout = absl::Seconds(10);
constexpr size_t kPositionsPerCommand = 500;

std::string PositionPrefixOf(const Channel& channel) {
  return absl::StrCat(ChannelPositionPrefix(channel.id),
                      channel.is_source_backup ? "backup/" : "");
}

std::string KeyOf(const Channel& channel, ShardIndex shard) {
  return absl::StrFormat("%s%010u", PositionPrefixOf(channel), shard.value());
}

v1::ChannelPositionRow RowOf(const std::optional<StoredItem>& item) {
  v1::ChannelPositionRow row;
  if (item.has_value()) ParseStoredRow(*item->bytes, &row).IgnoreError();
  return row;
}

// The backlog of an expired shard has expired with it.
void AddTotals(const v1::ChannelPositionRow& row, v1::ChannelPositionRow* sum) {
  sum->set_delivered_records(sum->delivered_records() +
                             row.delivered_records());
  sum->set_rejected_records(sum->rejected_records() + row.rejected_records());
  sum->set_expired_records(sum->expired_records() + row.expired_records() +
                           BacklogCount(row).records());
  sum->set_expired_ms(std::max(sum->expired_ms(), row.expired_ms()));
}

}  // namespace

PositionChange ChangeFor(ShardProgress progress, absl::Time now) {
  return [progress = std::move(progress), now](v1::ChannelPositionRow* row) {
    if (row->next() < progress.from || row->next() >= progress.next) return;
    // If another node has delivered some of them, they have not expired.
    if (progress.expired > 0 && row->next() == progress.from) {
      row->set_expired_records(row->expired_records() + progress.expired);
      row->set_expired_ms(absl::ToUnixMillis(now));
    }
    row->set_delivered_records(row->delivered_records() + progress.delivered);
    row->set_rejected_records(row->rejected_records() + progress.rejected);
    row->set_next(progress.next);
    progress.backlog.StoreIn(row);
  };
}

v1::ChannelPositionRow ChannelPositions::Get(const Channel& channel,
                                             ShardIndex shard) const {
  const auto table = tables_->Find(kChannelKind.table);
  return table ? RowOf(tables_->Get(table->number, KeyOf(channel, shard)))
               : v1::ChannelPositionRow();
}

PositionRows ChannelPositions::All(const Channel& channel) const {
  PositionRows rows;
  const size_t prefix_bytes = PositionPrefixOf(channel).size();
  for (const FoundItem& found : ItemsOf(channel)) {
    uint32_t index = 0;
    if (absl::SimpleAtoi(found.key.substr(prefix_bytes), &index))
      rows.emplace_hint(rows.end(), ShardIndex(index), RowOf(found.item));
  }
  return rows;
}

std::vector<std::string> ChannelPositions::KeysOf(
    const Channel& channel) const {
  std::vector<std::string> keys;
  for (FoundItem& found : ItemsOf(channel))
    keys.push_back(std::move(found.key));
  return keys;
}

std::vector<FoundItem> ChannelPositions::ItemsOf(const Channel& channel) const {
  return ChannelTable(tables_).ItemsBelow(PositionPrefixOf(channel));
}

absl::Status ChannelPositions::Change(const Channel& channel,
                                      const PositionChanges& changes) const {
  for (size_t done = 0; done < changes.size(); done += kPositionsPerCommand) {
    const auto part =
        absl::MakeConstSpan(changes).subspan(done, kPositionsPerCommand);
    auto plan = [this, channel,
                 part = PositionChanges(part.begin(), part.end())](
                    const FoundTable& table) {
      return Plan(table.number, channel, part);
    };
    const RequestContext context(tables_->clock(), kPositionTimeout);
    RETURN_IF_ERROR(Await(
        tables_->ChangeOwn(kChannelKind.table, std::move(plan), context)));
  }
  return absl::OkStatus();
}

absl::Status ChannelPositions::FoldExpired(const Channel& channel,
                                           const Stream& stream) const {
  std::vector<std::string> keys;
  for (const auto& [shard, row] : All(channel)) {
    if (stream.HasForgotten(shard) && keys.size() < kPositionsPerCommand)
      keys.push_back(KeyOf(channel, shard));
  }
  if (keys.empty()) return absl::OkStatus();
  auto plan =
      [this, channel, keys, heir = stream.shards.back().index](
          const FoundTable& table) -> absl::StatusOr<std::vector<TableWrite>> {
    std::vector<TableWrite> removals;
    v1::ChannelPositionRow totals;
    for (const std::string& key : keys) {
      const std::optional<StoredItem> item = tables_->Get(table.number, key);
      if (!item.has_value()) continue;
      AddTotals(RowOf(item), &totals);
      removals.push_back({0, key, item->version, WriteAction::kRemove, ""});
    }
    const auto add = [&totals](v1::ChannelPositionRow* row) {
      AddTotals(totals, row);
    };
    ASSIGN_OR_RETURN(std::vector<TableWrite> writes,
                     Plan(table.number, channel, {{heir, add}}));
    writes.insert(writes.end(), removals.begin(), removals.end());
    return writes;
  };
  const RequestContext context(tables_->clock(), kPositionTimeout);
  return Await(
      tables_->ChangeOwn(kChannelKind.table, std::move(plan), context));
}

absl::StatusOr<std::vector<TableWrite>> ChannelPositions::Plan(
    TableNumber table, const Channel& channel,
    const PositionChanges& changes) const {
  const std::string owner_key = absl::StrCat(kChannelKind.resource, channel.id);
  const std::optional<StoredItem> owner = tables_->Get(table, owner_key);
  // A restored channel has the same ID, but another stream. A deletion may have
  // listed the rows already.
  v1::ChannelRow current;
  if (!owner || !current.ParseFromString(*owner->bytes) ||
      current.stream_id() != channel.row.stream_id() ||
      current.status() == static_cast<uint32_t>(OutletStatus::kDeleting))
    return OutletNotFound(kChannelKind, channel.row.name());
  std::vector<TableWrite> writes;
  for (const auto& [shard, change] : changes) {
    std::string key = KeyOf(channel, shard);
    const std::optional<StoredItem> before = tables_->Get(table, key);
    v1::ChannelPositionRow row = RowOf(before);
    change(&row);
    std::string bytes = row.SerializeAsString();
    if (before ? bytes == *before->bytes : bytes.empty()) continue;
    writes.push_back({0, std::move(key), before ? before->version : 0,
                      WriteAction::kPut, std::move(bytes)});
  }
  if (!writes.empty())
    writes.push_back({0, owner_key, owner->version, WriteAction::kCheck, ""});
  return writes;
}

}  // namespace trireme
