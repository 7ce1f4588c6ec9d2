#include "server/streams/tables/outlet_table.h"

#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "server/streams/tables/stored_row.h"
#include "storage/base/errors.h"
#include "storage/base/status_macros.h"

namespace trireme {
namespace {

// Beside the outlets: their ids by name, and the next one's number.
constexpr absl::string_view kNamePrefix = "name/";
constexpr absl::string_view kNextNumberKey = "next-number";
// More than any cluster may have.
constexpr size_t kOutletsMax = 100'000;

template <typename Outlet>
std::string KeyOf(absl::string_view id) {
  return absl::StrCat(Outlet::kKind.resource, id);
}

std::string NameKeyOf(absl::string_view name) {
  return absl::StrCat(kNamePrefix, name);
}

FoundItems ItemsOf(const TableOperations& tables, TableNumber table,
                   absl::string_view prefix) {
  ItemRange range;
  range.table = table;
  range.from = std::string(prefix);
  range.to = absl::StrCat(absl::StripSuffix(prefix, "/"), "0");  // Follows '/'.
  range.items_max = kOutletsMax;
  range.bytes_max = UINT64_MAX;
  return tables.List(range);
}

std::vector<TableWrite> RemovalsOf(const std::vector<std::string>& keys) {
  std::vector<TableWrite> writes;
  writes.reserve(keys.size() + 1);
  for (const std::string& key : keys)
    writes.push_back({0, key, std::nullopt, WriteAction::kRemove, ""});
  return writes;
}

template <typename Outlet>
std::vector<Outlet> ListOf(const TableOperations& tables, TableNumber table) {
  const absl::string_view prefix = Outlet::kKind.resource;
  std::vector<Outlet> outlets;
  for (const FoundItem& item : ItemsOf(tables, table, prefix).items) {
    Outlet& outlet = outlets.emplace_back();
    outlet.id = std::string(absl::StripPrefix(item.key, prefix));
    ParseStoredRow(*item.item.bytes, &outlet.row).IgnoreError();
  }
  return outlets;
}

template <typename Outlet>
TableWrite WriteOf(const Outlet& outlet, ItemVersion version) {
  return {0, KeyOf<Outlet>(outlet.id), version, WriteAction::kPut,
          outlet.row.SerializeAsString()};
}

}  // namespace

template <typename Outlet>
std::optional<Outlet> OutletTable<Outlet>::Find(absl::string_view id) const {
  const std::optional<FoundTable> table = tables_->Find(Outlet::kKind.table);
  if (!table) return std::nullopt;
  const std::optional<StoredItem> item =
      tables_->Get(table->number, KeyOf<Outlet>(id));
  Outlet outlet{std::string(id), {}};
  if (!item || !outlet.row.ParseFromString(*item->bytes)) return std::nullopt;
  return outlet;
}

template <typename Outlet>
std::optional<Outlet> OutletTable<Outlet>::FindNamed(
    absl::string_view name) const {
  const std::optional<FoundTable> table = tables_->Find(Outlet::kKind.table);
  if (!table) return std::nullopt;
  const std::optional<StoredItem> id =
      tables_->Get(table->number, NameKeyOf(name));
  if (id) return Find(*id->bytes);
  // Version 0.2 could remove the name of one that had been created again.
  for (Outlet& outlet : ListOf<Outlet>(*tables_, table->number)) {
    if (outlet.row.name() == name) return std::move(outlet);
  }
  return std::nullopt;
}

template <typename Outlet>
std::vector<Outlet> OutletTable<Outlet>::List() const {
  const std::optional<FoundTable> table = tables_->Find(Outlet::kKind.table);
  if (!table) return {};
  return ListOf<Outlet>(*tables_, table->number);
}

template <typename Outlet>
Task<absl::Status> OutletTable<Outlet>::Add(Outlet outlet, Check check,
                                            RequestContext context) const {
  const auto plan =
      [&](const FoundTable& table) -> absl::StatusOr<std::vector<TableWrite>> {
    const std::string name_key = NameKeyOf(outlet.row.name());
    if (const std::optional<Outlet> namesake = FindNamed(outlet.row.name())) {
      return MakeError(
          ErrorReason::kResourceInUse,
          absl::StrCat(absl::AsciiStrToLower(Outlet::kKind.title), " '",
                       outlet.row.name(),
                       namesake->status() == OutletStatus::kDeleting
                           ? "' is still being deleted; retry in a few seconds"
                           : "' already exists"));
    }
    RETURN_IF_ERROR(check(ListOf<Outlet>(*tables_, table.number)));
    // Also so that two that are made at once do not miss each other.
    const std::optional<StoredItem> next =
        tables_->Get(table.number, kNextNumberKey);
    Row counted;
    if (next) RETURN_IF_ERROR(ParseStoredRow(*next->bytes, &counted));
    Outlet added = outlet;
    added.row.set_number(counted.number());
    counted.set_number(counted.number() + 1);
    return std::vector<TableWrite>{
        WriteOf(added, 0),
        {0, name_key, 0, WriteAction::kPut, outlet.id},
        {0, std::string(kNextNumberKey), next ? next->version : 0,
         WriteAction::kPut, counted.SerializeAsString()}};
  };
  co_return co_await tables_->ChangeOwn(Outlet::kKind.table, plan, context);
}

template <typename Outlet>
Task<absl::Status> OutletTable<Outlet>::Update(std::string id, Change change,
                                               RequestContext context) const {
  const auto plan =
      [&](const FoundTable& table) -> absl::StatusOr<std::vector<TableWrite>> {
    const std::optional<StoredItem> item =
        tables_->Get(table.number, KeyOf<Outlet>(id));
    if (!item) {
      return OutletNotFound(Outlet::kKind,
                            OutletArn(Outlet::kKind, tables_->account(), id));
    }
    Outlet outlet{id, {}};
    RETURN_IF_ERROR(ParseStoredRow(*item->bytes, &outlet.row));
    RETURN_IF_ERROR(change(&outlet.row));
    return std::vector<TableWrite>{WriteOf(outlet, item->version)};
  };
  co_return co_await tables_->ChangeOwn(Outlet::kKind.table, plan, context);
}

template <typename Outlet>
Task<absl::Status> OutletTable<Outlet>::Remove(Outlet outlet,
                                               std::vector<std::string> keys,
                                               RequestContext context) const {
  keys.push_back(KeyOf<Outlet>(outlet.id));
  const std::string name_key = NameKeyOf(outlet.row.name());
  const auto plan = [&](const FoundTable& table) {
    std::vector<TableWrite> writes = RemovalsOf(keys);
    // A removal may come late, when the name belongs to another one.
    const std::optional<StoredItem> name = tables_->Get(table.number, name_key);
    if (name && *name->bytes == outlet.id)
      writes.push_back({0, name_key, name->version, WriteAction::kRemove, ""});
    return writes;
  };
  co_return co_await tables_->ChangeOwn(Outlet::kKind.table, plan, context);
}

template <typename Outlet>
std::vector<FoundItem> OutletTable<Outlet>::ItemsBelow(
    absl::string_view prefix) const {
  const std::optional<FoundTable> table = tables_->Find(Outlet::kKind.table);
  if (!table) return {};
  return ItemsOf(*tables_, table->number, prefix).items;
}

template <typename Outlet>
Task<absl::Status> OutletTable<Outlet>::RemoveItems(
    std::vector<std::string> keys, RequestContext context) const {
  const auto plan = [&](const FoundTable&) { return RemovalsOf(keys); };
  co_return co_await tables_->ChangeOwn(Outlet::kKind.table, plan, context);
}

template class OutletTable<Queue>;
template class OutletTable<Channel>;

}  // namespace trireme
