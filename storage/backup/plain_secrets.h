// The secrets of the meta group that no master key protects, and the marks that
// a backup has in their place (docs/internals/storage-format.md#backups).
#ifndef TRIREME_STORAGE_BACKUP_PLAIN_SECRETS_H_
#define TRIREME_STORAGE_BACKUP_PLAIN_SECRETS_H_

#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "storage/base/ids.h"
#include "storage/tables/item_tables.h"
#include "trireme/internal/data_key_rows.pb.h"

namespace trireme {

// In the access table, before the ID of a key that is left out. The item is the
// name of its user. Nodes of all releases ignore such rows.
inline constexpr absl::string_view kLeftOutKeyPrefix = "left-out/";
// The master key of an HTTP endpoint's secret that is left out. No node has it,
// so none delivers without the secret.
inline constexpr absl::string_view kLeftOutMasterKey = "left-out";

struct PlainDataKey {
  StreamId stream;
  std::string name;  // Of its row.
  ItemVersion version = 0;
  v1::DataKeyRow row;
};
std::vector<PlainDataKey> PlainDataKeysOf(const ItemTables& tables);

// Whether a data key, or the secret of an access key, a role or an HTTP
// endpoint, is in plaintext.
bool HasPlainSecrets(const ItemTables& tables);

// One sentence for each kind of secret that is left out, with the next step.
std::vector<std::string> DescribeLeftOutSecrets(const ItemTables& tables);

void RemoveMarksOfLeftOutKeys(ItemTables* tables);

}  // namespace trireme

#endif  // TRIREME_STORAGE_BACKUP_PLAIN_SECRETS_H_
