#include "storage/backup/backup_leftovers.h"

#include <set>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "storage/base/status_macros.h"

namespace trireme {

bool RunDirectory::HasMarker() const {
  return absl::c_linear_search(objects,
                               absl::StrCat(name, "/", kAttemptMarker));
}

absl::StatusOr<std::vector<std::string>> ListRunDirectories(
    ObjectStore& store) {
  ASSIGN_OR_RETURN(std::vector<std::string> names, store.List(""));
  std::vector<std::string> directories;
  for (std::string& name : names) {
    if (!absl::EndsWith(name, "/")) continue;
    name.pop_back();
    if (BackupRun::StartOf(name).has_value()) directories.push_back(name);
  }
  return directories;
}

absl::StatusOr<RunDirectory> ListRunDirectory(ObjectStore& store,
                                              const std::string& name) {
  ASSIGN_OR_RETURN(std::vector<std::string> objects, store.List(name + "/"));
  std::erase_if(objects, [](const std::string& object) {
    return absl::EndsWith(object, "/");
  });
  return RunDirectory{name, std::move(objects)};
}

absl::Status RemoveUnnamed(ObjectStore& store, const BackupIndex& index,
                           const std::vector<RunDirectory>& directories) {
  std::set<std::string> named;
  for (const BackupRun& run : index.runs) {
    for (const BackupPart* part : run.AllParts())
      named.insert(run.NameOf(*part));
  }
  for (const RunDirectory& directory : directories) {
    const std::string marker =
        absl::StrCat(directory.name, "/", kAttemptMarker);
    for (const std::string& object : directory.objects) {
      if (object != marker && !named.contains(object))
        RETURN_IF_ERROR(store.Remove(object));
    }
    if (directory.HasMarker()) RETURN_IF_ERROR(store.Remove(marker));
  }
  return absl::OkStatus();
}

}  // namespace trireme
