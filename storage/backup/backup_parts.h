// Reads the objects of a backup as states of replication groups, and writes
// such states.
#ifndef TRIREME_STORAGE_BACKUP_BACKUP_PARTS_H_
#define TRIREME_STORAGE_BACKUP_BACKUP_PARTS_H_

#include <cstdint>
#include <functional>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "storage/backup/backup_chunks.h"
#include "storage/backup/backup_index.h"
#include "storage/state/group_install.h"
#include "storage/state/transfer_chunk.h"

namespace trireme {

using TakeBlock = absl::FunctionRef<absl::Status(const BlockView& block)>;

// Reads all of a part, and returns everything in it but its blocks. Errors:
// DataLoss, and those of `take`.
absl::StatusOr<GroupInstall> ReadPart(const OpenedBackup& backup,
                                      const BackupRun& run,
                                      const BackupPart& part, TakeBlock take);
// The same, but it stops at the first block.
absl::StatusOr<GroupInstall> ReadPartHeader(const OpenedBackup& backup,
                                            const BackupRun& run,
                                            const BackupPart& part);
// Reads the blocks with which `fill` fills its hole.
absl::Status ReadFill(const OpenedBackup& backup, const BackupRun& run,
                      const BackupPart& fill, TakeBlock take);
// Reads a data group's blocks in all runs up to and including `last_run`. Each
// log's blocks come once and in order.
absl::Status ReadBlocksUpTo(const OpenedBackup& backup, size_t last_run,
                            GroupId group, TakeBlock take);

// ChunkStream cuts one state into chunks. It ignores all that follows the first
// error of `take`, which must outlive it.
class ChunkStream {
 public:
  ChunkStream(GroupId group, const AppliedPosition& position, TakeChunk take);

  // The chunk for the next item.
  TransferChunk& Next();
  // Adds the logs and producers of a data group, which precede its blocks.
  void AddRowsOf(const GroupInstall& header);
  const absl::Status& status() const { return status_; }
  absl::Status Finish();

 private:
  void Flush();

  const GroupId group_;
  const TakeChunk take_;
  TransferChunk chunk_;
  absl::Status status_;
};

}  // namespace trireme

#endif  // TRIREME_STORAGE_BACKUP_BACKUP_PARTS_H_
