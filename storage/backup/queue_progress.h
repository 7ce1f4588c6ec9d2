// Turns the journals of a run's queues into rows of its catalog, from which
// each queue begins its first journal after a restore
// (docs/internals/storage-format.md#queues).
#ifndef TRIREME_STORAGE_BACKUP_QUEUE_PROGRESS_H_
#define TRIREME_STORAGE_BACKUP_QUEUE_PROGRESS_H_

#include <cstddef>
#include <map>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "storage/backup/backup_index.h"
#include "storage/backup/restored_catalog.h"

namespace trireme {

// The state of a queue never refers to records that the run lacks. Returns the
// names of the queues whose journal is not in the backup. They deliver all
// retained records again.
absl::StatusOr<std::vector<std::string>> RestoreQueueProgress(
    const OpenedBackup& backup, size_t run, RestoredCatalog* catalog);

// For each shard, one beyond the counter of its newest record in a run. A shard
// that has never had a record has 0.
absl::StatusOr<std::map<ShardIndex, Counter>> ShardEndsIn(const BackupRun& run,
                                                          const Stream& stream);

}  // namespace trireme

#endif  // TRIREME_STORAGE_BACKUP_QUEUE_PROGRESS_H_
