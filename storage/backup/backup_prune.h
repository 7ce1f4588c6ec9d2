// Removes old runs from a backup. The oldest run that stays takes over their
// records, except those that had expired or were deleted by its time.
#ifndef TRIREME_STORAGE_BACKUP_BACKUP_PRUNE_H_
#define TRIREME_STORAGE_BACKUP_BACKUP_PRUNE_H_

#include <cstddef>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "storage/backup/backup_index.h"

namespace trireme {

// The number of runs that began before `time`. It never counts the newest run.
size_t CountRunsBefore(const BackupIndex& index, absl::Time time);

// Removes the first `count` runs, which may be none, and what killed attempts
// have left. It updates `backup->index`. Runs that are added meanwhile stay.
// Errors: Aborted if another prune was faster.
absl::Status PruneBackup(OpenedBackup* backup, size_t count, absl::Time now);

}  // namespace trireme

#endif  // TRIREME_STORAGE_BACKUP_BACKUP_PRUNE_H_
