// RestorePoint is the consistent state that one run of a backup restores to.
// The run's catalog decides which logs exist and which are open, and the data
// groups supply their records
// (docs/internals/decisions/0018).
//
// The same run gives the same chunks on every machine.
#ifndef TRIREME_STORAGE_BACKUP_RESTORE_POINT_H_
#define TRIREME_STORAGE_BACKUP_RESTORE_POINT_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "storage/backup/backup_index.h"
#include "storage/backup/backup_parts.h"
#include "storage/backup/key_wrappings.h"
#include "storage/backup/restored_catalog.h"

namespace trireme {

// A restored group skips this many log indexes, so that it cannot repeat a
// sequence number that the old cluster gave out after the backup. At 100,000
// entries a second, a group needs four months to use them.
inline constexpr LogIndex kRestoreIndexGap = LogIndex{1} << 40;

// What the blocks of one log that were read so far contain.
struct LogContents {
  void Add(const BlockView& block);

  Counter next = 0;
  uint64_t record_count = 0;
  std::map<uint32_t, int64_t> newest_ms_by_data_key;
};
using GroupContents = absl::flat_hash_map<ShardKey, LogContents>;

class RestorePoint {
 public:
  // `backup` must outlive it.
  static absl::StatusOr<RestorePoint> Load(const OpenedBackup* backup,
                                           size_t run,
                                           const KeyWrappings& wrappings);

  const BackupRun& run() const { return backup_->index.runs[run_]; }
  const RestoredCatalog& catalog() const { return catalog_; }
  uint32_t group_count() const {
    return static_cast<uint32_t>(run().groups.size());
  }
  AppliedPosition PositionOf(GroupId group) const;

  // Call one of these two before the Send methods.
  // For a new cluster of one cell that is formed with so many groups. It leaves
  // out the records that had expired by the end of the run.
  absl::Status PrepareCluster(uint32_t formed_groups);
  absl::Status PrepareStream(StreamId stream);

  // Gives one group's state to `take`. A group that the run lacks is empty.
  // `divert` sees each block first, and keeps it out by returning true.
  using DivertBlock =
      std::function<absl::StatusOr<bool>(const Stream&, const BlockView&)>;
  absl::Status Send(GroupId group, TakeChunk take,
                    const DivertBlock& divert = nullptr);

  // Compares a data group with the catalog, as Send does.
  void CheckGroup(GroupId group, const GroupInstall& header,
                  const GroupContents& contents);

  // What the run should have and lacks, in the groups checked so far.
  const std::vector<std::string>& losses() const { return losses_; }
  // What the run lacks because the tier had lost it.
  std::vector<std::string> holes() const;
  // What an operator should know, although no record is lost.
  const std::vector<std::string>& warnings() const { return warnings_; }
  uint64_t records_sent() const { return records_sent_; }

 private:
  // One extent of the catalog.
  struct Log {
    const Stream* stream = nullptr;
    const Shard* shard = nullptr;
    Extent extent;
    std::optional<Counter> end;  // As the log counts.
  };
  using Logs = std::map<ShardKey, Log>;

  RestorePoint(const OpenedBackup* backup, size_t run, RestoredCatalog catalog)
      : backup_(backup), run_(run), catalog_(std::move(catalog)) {}

  ExpiryTime ExpiryAtEnd() const;
  absl::Status ListLogs();
  void NoteLeftOutSecrets();
  absl::Status LoadQueues();
  absl::Status SendRecords(GroupId group, const DivertBlock& divert,
                           ChunkStream* chunks);
  absl::Status SendHoles(GroupId group, TakeChunk take) const;
  bool HasDataKey(StreamId stream, uint32_t number) const;
  // Empty if the log is whole.
  std::string LossOf(const Log& log, const ShardRecord& record,
                     const LogContents& contents) const;

  const OpenedBackup* backup_;
  size_t run_;
  RestoredCatalog catalog_;
  std::map<GroupId, Logs> logs_;  // They point into the catalog's streams.
  LogIndex index_ = 0;
  ExpiryTime time_;  // The run's newest stamp.
  std::optional<ExpiryTime> skips_expired_by_;

  std::vector<std::string> losses_;
  std::vector<std::string> warnings_;
  uint64_t records_sent_ = 0;
};

}  // namespace trireme

#endif  // TRIREME_STORAGE_BACKUP_RESTORE_POINT_H_
