// Chooses the run of a backup that a restore uses.
#ifndef TRIREME_STORAGE_BACKUP_RUN_CHOICE_H_
#define TRIREME_STORAGE_BACKUP_RUN_CHOICE_H_

#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "storage/backup/backup_index.h"
#include "storage/base/ids.h"

namespace trireme {

// With neither of them, the newest run is chosen.
struct RunChoice {
  std::string name;
  std::optional<absl::Time> at;  // The newest run that had begun by then.
};

// The run's place in the index. Errors: NotFound.
absl::StatusOr<size_t> ChooseRun(const BackupIndex& index,
                                 const RunChoice& choice);

// A stream that a run can restore.
struct StreamInRun {
  size_t run = 0;
  StreamId id;
  std::string name;
  absl::Time created;
  bool has_records = false;
};
absl::StatusOr<std::vector<StreamInRun>> StreamsOfRun(
    const OpenedBackup& backup, size_t run);

struct ChosenStream {
  StreamInRun stream;
  // Another stream that had the name before or after it, if one was seen.
  std::optional<StreamInRun> namesake;
};
// Goes back from the chosen run to the first that has the stream, unless the
// run was chosen by name. If nothing was chosen, it passes over a stream that
// has never had a record in favor of an older one of that name. Errors:
// NotFound.
absl::StatusOr<ChosenStream> ChooseStream(const OpenedBackup& backup,
                                          const std::string& name,
                                          const RunChoice& choice);

}  // namespace trireme

#endif  // TRIREME_STORAGE_BACKUP_RUN_CHOICE_H_
