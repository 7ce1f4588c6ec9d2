// BackupIndex is what backup.json says of a backup: whose it is, and its runs
// (docs/internals/storage-format.md#backups).
#ifndef TRIREME_STORAGE_BACKUP_BACKUP_INDEX_H_
#define TRIREME_STORAGE_BACKUP_BACKUP_INDEX_H_

#include <algorithm>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "storage/base/ids.h"
#include "storage/objects/object_store.h"
#include "storage/state/group_install.h"

namespace trireme {

// Records of a log that a salvage could not read.
struct LogGap {
  ShardKey log;
  Counter from = 0;  // One beyond the last record before the gap.
  // They arrived in this period. `since_ms` is 0 if it is unknown.
  int64_t since_ms = 0;
  int64_t until_ms = 0;
  bool is_at_end = false;
};

// What one run has of a replication group.
struct BackupPart {
  std::string file;  // In the run's folder.
  uint64_t bytes = 0;
  std::string sha256;  // In hex.
  // Where the group stood.
  uint64_t index = 0;
  uint64_t term = 0;
  int64_t stamp_ms = 0;
  // What the next run begins from.
  std::string held;
  uint32_t group = 0;
  std::string directory;  // Empty: the run's own.
  // Including those of the parts that it continues.
  std::vector<LogGap> gaps;
  // The same. Unlike a gap, a hole is filled once its objects are back.
  std::vector<LogHole> holes;
  // Further objects, each with records from a hole of the earlier parts.
  std::vector<BackupPart> fills;
  std::optional<LogHole> filled;  // Only of such a fill.
};

struct BackupRun {
  // A name that no other run has. Names sort by the time of the run's start.
  static std::string NewName(absl::Time now);
  // Nothing for what is not such a name.
  static std::optional<absl::Time> StartOf(absl::string_view name);

  std::string NameOf(const BackupPart& part) const;  // Of its object.
  uint64_t bytes() const;
  absl::Time started() const;
  // The cluster's time when the run ended, as far as its logs show.
  absl::Time newest_stamp() const;
  // What had expired by then may be left out. One wrong clock can put a group's
  // stamps in the future, so it is no later than the start of the run.
  absl::Time expiry_time() const { return std::min(newest_stamp(), started()); }
  std::vector<const BackupPart*> AllParts() const;
  // Those with a data group's records, oldest first.
  std::vector<const BackupPart*> PartsOf(uint32_t group) const;
  const BackupPart& last_meta() const {
    return meta_after.has_value() ? *meta_after : groups.front();
  }

  std::string name;
  // By their number. The meta group was read before all others.
  std::vector<BackupPart> groups;

  // Runs of release 0.2 have none of the rest.
  // What interrupted attempts had copied. `groups` continue from there.
  std::vector<BackupPart> resumed;
  // The journals of queues, which were read before the meta group.
  std::vector<BackupPart> journals;
  std::optional<BackupPart> meta_after;  // Read after all others.
  // It was made from the disks of a cluster that had lost its quorum.
  bool is_salvaged = false;
};

// What an attempt to add a run has stored so far, for the next attempt.
struct BackupProgress {
  static absl::StatusOr<BackupProgress> Parse(absl::string_view text);
  std::string Text() const;

  std::string basis;  // It identifies the index that the parts continue.
  std::vector<BackupPart> parts;
};

struct BackupIndex {
  // Of a place without a backup: no runs. InvalidArgument for one that this
  // version cannot read, DataLoss for a damaged one.
  static absl::StatusOr<BackupIndex> Read(ObjectStore& store);
  static absl::StatusOr<BackupIndex> Parse(absl::string_view text);

  // As Parse reads it.
  std::string Text() const;
  // Takes the place of the one that was read; what it names is durable by then.
  // Aborted when somebody else was quicker.
  absl::Status Write(ObjectStore& store) const;

  std::string cluster;
  std::string cluster_id;
  std::vector<BackupRun> runs;  // The oldest first; groups are only added.
  // The last prune. It tells a concurrent run that its objects may be gone.
  std::string prune_id;
  std::string version;  // Of the object that it was read from.
};

struct OpenedBackup {
  std::unique_ptr<ObjectStore> store;
  BackupIndex index;  // With a run at least.
  // If set, it is told the size of each chunk that is read. Its error ends the
  // reading.
  std::function<absl::Status(uint64_t bytes)> on_read;
};
// NotFound when there is none.
absl::StatusOr<OpenedBackup> OpenBackup(const std::string& place);

}  // namespace trireme

#endif  // TRIREME_STORAGE_BACKUP_BACKUP_INDEX_H_
