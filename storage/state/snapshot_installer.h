// SnapshotInstaller replaces a group's state with one from a peer or a backup
// (docs/internals/replication.md#catch-up). It stores blocks as they arrive,
// and everything else in one batch at the end.
//
// Owned by the StateMachine; thread-safe.
#ifndef TRIREME_STORAGE_STATE_SNAPSHOT_INSTALLER_H_
#define TRIREME_STORAGE_STATE_SNAPSHOT_INSTALLER_H_

#include <span>
#include <string>

#include "absl/container/flat_hash_map.h"
#include "storage/state/group_install.h"
#include "storage/state/state_writer.h"

namespace trireme {

class SnapshotInstaller {
 public:
  SnapshotInstaller(StoredState* state, StateFlusher* flusher,
                    StateWriter* writer)
      : state_(state), flusher_(flusher), writer_(writer) {}

  // See ReplicatedState.
  std::string DescribeHeld(GroupId group) const;
  absl::Status InstallChunk(GroupId group, absl::string_view chunk);
  absl::Status FinishInstall(GroupId group, const AppliedPosition& position);

  // Adds an object of a restore, while its group is being installed.
  absl::Status RestoreTierObject(const TierObject& object,
                                 absl::Duration retention);
  // Moves every group of a restored store forward to `index`, durably. Only for
  // a node that has never started.
  absl::Status SkipTo(LogIndex index);

  // StateWriter::PutBlocks, for logs that an unfinished transfer may yet open.
  // The caller holds the writer's lock.
  absl::Status PutBlocks(GroupId group, RetentionClass retention,
                         std::span<const BlockView> blocks);

 private:
  // Writes what a chunk says of the tier. It must precede the chunk's blocks.
  absl::Status InstallTiered(GroupId group, std::span<const BlockView> blocks)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(writer_->mu);
  absl::Status InstallBlocks(GroupId group, std::span<const BlockView> blocks)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(writer_->mu);
  absl::Status InstallShards(GroupId group, const GroupInstall& install)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(writer_->mu);
  void InstallCatalog(const GroupInstall& install)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(writer_->mu);

  // Set at construction.
  StoredState* const state_;
  StateFlusher* const flusher_;
  StateWriter* const writer_;

  absl::flat_hash_map<GroupId, GroupInstall> installs_
      ABSL_GUARDED_BY(writer_->mu);
};

}  // namespace trireme

#endif  // TRIREME_STORAGE_STATE_SNAPSHOT_INSTALLER_H_
