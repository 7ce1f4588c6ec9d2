// RestoredCatalog is the meta group as a run restores it: as it was when the
// run began, without the operations that were in flight then
// (docs/internals/decisions/0018).
#ifndef TRIREME_STORAGE_BACKUP_RESTORED_CATALOG_H_
#define TRIREME_STORAGE_BACKUP_RESTORED_CATALOG_H_

#include <cstdint>
#include <map>
#include <memory>

#include "absl/status/status.h"
#include "storage/backup/backup_parts.h"
#include "storage/catalog/catalog.h"
#include "storage/consumer_groups/consumer_group.h"
#include "storage/state/group_install.h"
#include "storage/tables/item_tables.h"

namespace trireme {

struct RestoredCatalog {
  // `before` was read before the run's records, and `after` after them.
  static RestoredCatalog Of(const GroupInstall& before,
                            const GroupInstall& after);

  // Leaves one stream, with its consumer groups, data keys, queues and
  // channels.
  void KeepOnly(StreamId stream);
  void WriteTo(ChunkStream* chunks) const;

  std::map<StreamId, std::shared_ptr<const Stream>> streams;
  uint32_t next_stream_id = 1;
  AccountSettings account;
  ConsumerGroups consumer_groups;
  ItemTables tables;
};

}  // namespace trireme

#endif  // TRIREME_STORAGE_BACKUP_RESTORED_CATALOG_H_
