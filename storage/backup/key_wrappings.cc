#include "storage/backup/key_wrappings.h"

#include <memory>
#include <utility>

#include "storage/backup/backup_parts.h"
#include "storage/base/status_macros.h"
#include "storage/tables/system_tables.h"
#include "trireme/internal/access_rows.pb.h"
#include "trireme/internal/data_key_rows.pb.h"

namespace trireme {
namespace {

void CopySecret(const v1::DataKeyRow& from, v1::DataKeyRow* to) {
  to->set_secret(from.secret());
}
void CopySecret(const v1::AccessKeyRow& from, v1::AccessKeyRow* to) {
  to->set_secret(from.secret());
}
void CopySecret(const v1::UserRow& from, v1::UserRow* to) {
  to->set_session_secret(from.session_secret());
}

template <typename Row>
void Rewrap(const std::map<std::string, StoredItem>& newest,
            absl::string_view table, absl::string_view prefix,
            ItemTables* tables) {
  TableChange change;
  for (const auto& [key, item] : ItemsWithPrefix(*tables, table, prefix)) {
    const auto later = newest.find(key);
    Row row;
    Row later_row;
    if (later == newest.end() || !row.ParseFromString(*item.bytes) ||
        !later_row.ParseFromString(*later->second.bytes) ||
        row.master_key().empty() || later_row.master_key().empty() ||
        row.master_key() == later_row.master_key() ||
        row.created_ms() != later_row.created_ms())
      continue;
    CopySecret(later_row, &row);
    row.set_master_key(later_row.master_key());
    change.table = tables->Find(table)->first;
    change.items.push_back(
        {key, StoredItem{item.version, std::make_shared<const std::string>(
                                           row.SerializeAsString())}});
  }
  if (!change.items.empty()) tables->Apply(change);
}

template <typename Row>
void AddMasterKeys(const KeyedItems& items, std::set<std::string>* ids) {
  for (const auto& [key, item] : items) {
    Row row;
    if (row.ParseFromString(*item.bytes) && !row.master_key().empty())
      ids->insert(row.master_key());
  }
}

}  // namespace

absl::StatusOr<KeyWrappings> KeyWrappings::Read(const OpenedBackup& backup,
                                                size_t first_run) {
  KeyWrappings wrappings;
  for (size_t i = first_run; i < backup.index.runs.size(); ++i) {
    const BackupRun& run = backup.index.runs[i];
    const absl::StatusOr<GroupInstall> meta =
        ReadPartHeader(backup, run, run.last_meta());
    // A damaged run must not keep the runs before it from being restored.
    if (absl::IsDataLoss(meta.status())) continue;
    RETURN_IF_ERROR(meta.status());
    for (auto& [key, item] : ItemsWithPrefix(meta->tables(), kDataKeyTable, ""))
      wrappings.data_keys_[key] = std::move(item);
    for (auto& [key, item] : ItemsWithPrefix(meta->tables(), kAccessTable, ""))
      wrappings.access_[key] = std::move(item);
  }
  return wrappings;
}

void KeyWrappings::ApplyTo(ItemTables* tables) const {
  Rewrap<v1::DataKeyRow>(data_keys_, kDataKeyTable, "", tables);
  Rewrap<v1::AccessKeyRow>(access_, kAccessTable, kAccessKeyPrefix, tables);
  Rewrap<v1::UserRow>(access_, kAccessTable, kUserPrefix, tables);
}

NeededMasterKeys NeededMasterKeys::Of(const ItemTables& tables) {
  NeededMasterKeys needed;
  AddMasterKeys<v1::DataKeyRow>(ItemsWithPrefix(tables, kDataKeyTable, ""),
                                &needed.for_records);
  AddMasterKeys<v1::AccessKeyRow>(
      ItemsWithPrefix(tables, kAccessTable, kAccessKeyPrefix),
      &needed.for_access);
  AddMasterKeys<v1::UserRow>(ItemsWithPrefix(tables, kAccessTable, kUserPrefix),
                             &needed.for_access);
  return needed;
}

}  // namespace trireme
