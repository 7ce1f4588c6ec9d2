#include "storage/backup/backup_check.h"

#include <algorithm>
#include <map>
#include <utility>

#include "storage/backup/backup_parts.h"
#include "storage/backup/restore_point.h"
#include "storage/base/status_macros.h"

namespace trireme {
namespace {

// Returns the header of its last part.
absl::StatusOr<GroupInstall> ReadGroupOfRun(const OpenedBackup& backup,
                                            const BackupRun& run,
                                            uint32_t group,
                                            GroupContents* contents) {
  const auto add = [contents](const BlockView& block) {
    (*contents)[block.id.shard].Add(block);
    return absl::OkStatus();
  };
  GroupInstall header;
  for (const BackupPart* part : run.PartsOf(group)) {
    for (const BackupPart& fill : part->fills)
      RETURN_IF_ERROR(ReadFill(backup, run, fill, add));
    ASSIGN_OR_RETURN(header, ReadPart(backup, run, *part, add));
  }
  // The records that are known to be lost are no fault of the backup.
  const auto pass_over = [contents](ShardKey log, Counter until) {
    Counter& next = (*contents)[log].next;
    next = std::max(next, until);
  };
  for (const LogHole& hole : run.groups[group].holes)
    pass_over(hole.log, hole.until);
  for (const ShardChange& log : header.shards()) {
    if (log.record.lost_until > 0) pass_over(log.shard, log.record.lost_until);
  }
  return header;
}

}  // namespace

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
      ASSIGN_OR_RETURN(const GroupInstall header,
                       ReadGroupOfRun(backup, run, group, &contents[group]));
      point.CheckGroup(GroupId(group), header, contents[group]);
    }
    // For a run without journals of its own, this reads earlier runs again.
    if (!run.journals.empty() || &run == &backup.index.runs.back())
      RETURN_IF_ERROR(point.PrepareCluster(point.group_count()));
    checks.push_back({point.losses(), point.warnings(),
                      NeededMasterKeys::Of(point.catalog().tables),
                      point.holes()});
  }
  return checks;
}

}  // namespace trireme
