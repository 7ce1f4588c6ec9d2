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
    ObjectStore& store, std::set<std::string> traces) {
  ASSIGN_OR_RETURN(const std::vector<std::string> names, store.List(""));
  traces.insert(names.begin(), names.end());
  std::vector<std::string> directories;
  for (std::string name : traces) {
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
  absl::Status kept;
  const auto remove = [&](const std::string& object) {
    absl::Status removed = store.Remove(object);
    if (!TracesRemain(removed)) return removed;
    // An attempt's marker and progress have no records.
    if (!absl::EndsWith(object, ".json")) kept.Update(removed);
    return absl::OkStatus();
  };
  for (const RunDirectory& directory : directories) {
    std::set<std::string> objects(directory.objects.begin(),
                                  directory.objects.end());
    absl::Status listed = store.ListTraces(directory.name + "/", &objects);
    // Remove reports that for each object.
    if (!TracesRemain(listed)) RETURN_IF_ERROR(listed);
    const std::string marker =
        absl::StrCat(directory.name, "/", kAttemptMarker);
    const bool has_marker = objects.erase(marker) > 0;
    for (const std::string& object : objects) {
      if (!named.contains(object) && !absl::EndsWith(object, "/"))
        RETURN_IF_ERROR(remove(object));
    }
    if (has_marker) RETURN_IF_ERROR(remove(marker));
  }
  return kept;
}

}  // namespace trireme
