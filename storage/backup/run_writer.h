// Adds a run to a backup (docs/internals/storage-format.md#backups). It
// continues from what an interrupted attempt has stored, and then removes that
// attempt's leftovers.
#ifndef TRIREME_STORAGE_BACKUP_RUN_WRITER_H_
#define TRIREME_STORAGE_BACKUP_RUN_WRITER_H_

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "storage/backup/backup_chunks.h"
#include "storage/backup/backup_index.h"
#include "storage/base/ids.h"
#include "storage/objects/object_store.h"

namespace trireme {

// The newest format level whose chunks a run can store.
uint32_t BackupFormatLevel();

struct BackupSource {
  std::string cluster;
  std::string cluster_id;
  // At least so many, the meta group included. The catalog may name more.
  uint32_t group_count = 0;
  // If set, it is called before anything is read, once the place has proved to
  // be writable. It returns the number to use for `group_count`.
  std::function<absl::StatusOr<uint32_t>()> open;
  // Gives the chunks of a group's state beyond `held` to `take`. After
  // Unavailable or DeadlineExceeded it is called again, a few times.
  std::function<absl::Status(GroupId group, absl::string_view held,
                             TakeChunk take)>
      read;
  // Set only for the disk of a stopped node, which has the groups of one cell.
  std::function<bool(GroupId group)> salvages;
  // If set, it replaces `read` for a data group that `read` has failed to copy.
  // It leaves out the corrupt records, and returns the gaps.
  std::function<absl::StatusOr<std::vector<LogGap>>(
      GroupId group, absl::string_view held, TakeChunk take)>
      read_intact;
};

struct AddedRun {
  BackupRun run;
  bool is_incremental = false;
  uint64_t resumed_bytes = 0;
  // Groups that another node has yet to salvage. Unless it is empty, the run is
  // not in the index.
  std::vector<GroupId> missing_groups;
  std::vector<std::string> holes;             // See DescribeHoles.
  std::vector<std::string> left_out_secrets;  // See DescribeLeftOutSecrets.
  absl::Status cleanup;  // Its failure does not harm the run.
};

// Errors: InvalidArgument for the place of another cluster, FailedPrecondition
// if an earlier run is damaged or the source sends a secret in plaintext,
// Aborted if the index has changed meanwhile.
absl::StatusOr<AddedRun> AddRun(ObjectStore& store, const BackupSource& source,
                                absl::Time now);

}  // namespace trireme

#endif  // TRIREME_STORAGE_BACKUP_RUN_WRITER_H_
