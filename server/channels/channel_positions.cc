#include "server/channels/channel_positions.h"

#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "server/api/await.h"
#include "storage/base/errors.h"
#include "storage/base/logging.h"
#include "storage/base/status_macros.h"

namespace trireme {
namespace {

constexpr absl::Duration kPositionTimeout = absl::Seconds(10);
constexpr size_t kProblemBytesMax = 1'000;
constexpr size_t kShardsMax = 100'000;

std::string KeyOf(const Channel& channel, ShardIndex shard) {
  return absl::StrFormat("%s%010u", ChannelPositionPrefix(channel.id),
                         shard.value());
}

v1::ChannelPositionRow RowOf(const std::optional<StoredItem>& item) {
  v1::ChannelPositionRow row;
  if (item.has_value()) row.ParseFromString(*item->bytes);
  return row;
}

}  // namespace

v1::ChannelPositionRow ChannelPositions::Get(const Channel& channel,
                                             ShardIndex shard) const {
  const auto table = tables_->Find(kChannelKind.table);
  return table ? RowOf(tables_->Get(table->number, KeyOf(channel, shard)))
               : v1::ChannelPositionRow();
}

std::vector<std::string> ChannelPositions::KeysOf(
    const Channel& channel) const {
  const auto table = tables_->Find(kChannelKind.table);
  if (!table) return {};
  ItemRange range;
  range.table = table->number;
  range.from = absl::StrCat("position/", channel.id, "/");
  range.to = absl::StrCat("position/", channel.id, "0");  // Follows '/'.
  range.items_max = kShardsMax;
  range.bytes_max = UINT64_MAX;
  std::vector<std::string> keys;
  for (FoundItem& row : tables_->List(range).items)
    keys.push_back(std::move(row.key));
  return keys;
}

absl::Status ChannelPositions::Advance(const Channel& channel, ShardIndex shard,
                                       Counter from, Counter next) const {
  return Change(channel, shard, [from, next](v1::ChannelPositionRow* row) {
    if (row->next() != from) {
      return MakeError(ErrorReason::kResourceInUse,
                       "another node has delivered it meanwhile");
    }
    row->set_next(next);
    row->clear_problem();
    return absl::OkStatus();
  });
}

void ChannelPositions::NoteProblem(const Channel& channel, ShardIndex shard,
                                   absl::string_view problem) const {
  const absl::Status noted =
      Change(channel, shard,
             [problem = std::string(problem.substr(0, kProblemBytesMax))](
                 v1::ChannelPositionRow* row) {
               row->set_problem(problem);
               return absl::OkStatus();
             });
  if (!noted.ok()) {
    LogWarning(absl::StrCat("channel ", channel.row.name(),
                            " does not tell that: ", noted.message()));
  }
}

absl::Status ChannelPositions::Change(const Channel& channel, ShardIndex shard,
                                      ChangeRow change) const {
  const auto plan =
      [this, key = KeyOf(channel, shard),
       owner_key = absl::StrCat(kChannelKind.resource, channel.id),
       change = std::move(change)](
          const FoundTable& table) -> absl::StatusOr<std::vector<TableWrite>> {
    const std::optional<StoredItem> owner =
        tables_->Get(table.number, owner_key);
    if (!owner) return OutletNotFound(kChannelKind, owner_key);
    const std::optional<StoredItem> before = tables_->Get(table.number, key);
    v1::ChannelPositionRow row = RowOf(before);
    const std::string bytes = row.SerializeAsString();
    RETURN_IF_ERROR(change(&row));
    if (before && row.SerializeAsString() == bytes)
      return std::vector<TableWrite>();
    return std::vector<TableWrite>{
        {0, owner_key, owner->version, WriteAction::kCheck, ""},
        {0, key, before ? before->version : 0, WriteAction::kPut,
         row.SerializeAsString()}};
  };
  return Await<absl::Status>([&](auto done) {
    tables_->ChangeOwn(kChannelKind.table, plan, kPositionTimeout,
                       std::move(done));
  });
}

}  // namespace trireme
