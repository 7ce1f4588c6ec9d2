// Checks that each run of a backup can be restored: it reads every object, and
// compares each run's catalog with its logs and data keys.
#ifndef TRIREME_STORAGE_BACKUP_BACKUP_CHECK_H_
#define TRIREME_STORAGE_BACKUP_BACKUP_CHECK_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "storage/backup/backup_index.h"
#include "storage/backup/key_wrappings.h"

namespace trireme {

struct RunCheck {
  std::vector<std::string> losses;  // See RestorePoint.
  std::vector<std::string> warnings;
  NeededMasterKeys master_keys;
  std::vector<std::string> holes;  // See DescribeHoles.
};

// One result for each run. Errors: DataLoss for the first damaged object.
absl::StatusOr<std::vector<RunCheck>> CheckBackup(const OpenedBackup& backup);

}  // namespace trireme

#endif  // TRIREME_STORAGE_BACKUP_BACKUP_CHECK_H_
