// Finds and removes the objects in a backup's place that its index does not
// name. It touches only directories that are named like runs.
#ifndef TRIREME_STORAGE_BACKUP_BACKUP_LEFTOVERS_H_
#define TRIREME_STORAGE_BACKUP_BACKUP_LEFTOVERS_H_

#include <set>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "storage/backup/backup_index.h"
#include "storage/objects/object_store.h"

namespace trireme {

// An attempt to add a run writes this object first, and it is removed last.
inline constexpr char kAttemptMarker[] = "attempt.json";

struct RunDirectory {
  bool HasMarker() const;

  std::string name;
  std::vector<std::string> objects;  // With the directory's name.
};

// Oldest first. `traces` are further names, from ObjectStore::ListTraces.
absl::StatusOr<std::vector<std::string>> ListRunDirectories(
    ObjectStore& store, std::set<std::string> traces = {});
absl::StatusOr<RunDirectory> ListRunDirectory(ObjectStore& store,
                                              const std::string& name);

// Removes those of the directories' objects that `index` does not name. To
// spare concurrent runs, list the directories first and then write the index: a
// run that had begun by then can no longer succeed. It also removes traces, and
// fails with TracesRemainError only if it has done everything else.
absl::Status RemoveUnnamed(ObjectStore& store, const BackupIndex& index,
                           const std::vector<RunDirectory>& directories);

}  // namespace trireme

#endif  // TRIREME_STORAGE_BACKUP_BACKUP_LEFTOVERS_H_
