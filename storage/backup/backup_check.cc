#include "storage/backup/backup_check.h"

#include <map>
#include <utility>

#include "storage/backup/backup_parts.h"
#include "storage/backup/restore_point.h"
#include "storage/base/status_macros.h"

namespace trireme {

absl::StatusOr<std::vector<RunCheck>> CheckBackup(const OpenedBackup& backup) {
  ASSIGN_OR_RETURN(const KeyWrappings wrappings, KeyWrappings::Read(backup, 0));
  std::map<uint32_t, GroupContents> contents;  // Of the runs so far.
  std::vector<RunCheck> checks;
  for (const BackupRun& run : backup.index.runs) {
    ASSIGN_OR_RETURN(RestorePoint point,
                     RestorePoint::Load(&backup, checks.size(), wrappings));
    for (const BackupPart& part : run.journals) {
      RETURN_IF_ERROR(ReadPart(backup, run, part, [](const BlockView&) {
                        return absl::OkStatus();
                      }).status());
    }
    for (uint32_t group = 1; group < run.groups.size(); ++group) {
      GroupInstall header;
      for (const BackupPart* part : run.PartsOf(group)) {
        ASSIGN_OR_RETURN(
            header, ReadPart(backup, run, *part, [&](const BlockView& block) {
              contents[group][block.id.shard].Add(block);
              return absl::OkStatus();
            }));
      }
      point.CheckGroup(GroupId(group), header, contents[group]);
    }
    // For a run without journals of its own, this reads earlier runs again.
    if (!run.journals.empty() || &run == &backup.index.runs.back())
      RETURN_IF_ERROR(point.PrepareCluster(point.group_count()));
    checks.push_back({point.losses(), point.warnings(),
                      NeededMasterKeys::Of(point.catalog().tables)});
  }
  return checks;
}

}  // namespace trireme
