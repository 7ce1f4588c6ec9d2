// KeyWrappings has the newest wrapping of each data key and access secret in a
// backup. After a rotation, older runs then need only the new master key.
#ifndef TRIREME_STORAGE_BACKUP_KEY_WRAPPINGS_H_
#define TRIREME_STORAGE_BACKUP_KEY_WRAPPINGS_H_

#include <cstddef>
#include <map>
#include <set>
#include <string>

#include "absl/status/statusor.h"
#include "storage/backup/backup_index.h"
#include "storage/tables/item_tables.h"

namespace trireme {

class KeyWrappings {
 public:
  // Of the runs from `first_run` on.
  static absl::StatusOr<KeyWrappings> Read(const OpenedBackup& backup,
                                           size_t first_run);

  // Replaces each wrapped secret of `tables` that a later run has, too.
  void ApplyTo(ItemTables* tables) const;

 private:
  // Rows by their keys.
  std::map<std::string, StoredItem> data_keys_;
  std::map<std::string, StoredItem> access_;
};

// The IDs of the master keys that wrap the secrets of some tables.
struct NeededMasterKeys {
  static NeededMasterKeys Of(const ItemTables& tables);

  std::set<std::string> for_records;
  std::set<std::string> for_access;  // Access keys and roles.
};

}  // namespace trireme

#endif  // TRIREME_STORAGE_BACKUP_KEY_WRAPPINGS_H_
