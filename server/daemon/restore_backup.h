// Fills a new node's disk from a backup
// (docs/internals/storage-format.md#backups). The node begins as if it had
// caught up with peers that had the restored state.
#ifndef TRIREME_SERVER_DAEMON_RESTORE_BACKUP_H_
#define TRIREME_SERVER_DAEMON_RESTORE_BACKUP_H_

#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "replication/identity.h"
#include "server/base/config/config.h"
#include "server/base/config/flags.h"
#include "server/base/encryption/master_keys.h"
#include "server/tier/tier_filler.h"
#include "storage/backup/backup_index.h"
#include "storage/backup/restore_point.h"

namespace trireme {

// The run that the flags choose, for a cluster that is formed with so many
// groups. `backup` must outlive the result.
absl::StatusOr<RestorePoint> LoadRestorePoint(const OpenedBackup* backup,
                                              const DaemonFlags& flags,
                                              uint32_t formed_groups);

// FailedPrecondition names the master keys that the records need and `keys`
// lacks.
absl::Status CheckMasterKeys(const RestorePoint& point, const MasterKeys& keys);

// Replaces `directory` with a store that has the restored state. Cancelled soon
// after `stops` says so. With `tiering`, the old records go to the tier.
absl::Status FillStore(RestorePoint* point, const std::string& directory,
                       uint32_t formed_groups, bool (*stops)(),
                       const TierFiller::Options* tiering = nullptr);

// Does nothing without --restore, or when `identity`, the disk's, says that it
// was done before. FailedPrecondition when the disk is a member's already, or
// was left half filled. With a tier, it only chooses the state, because the
// names of the objects have the ID of a cluster that is yet to be formed.
absl::Status RestoreBackup(const DaemonFlags& flags, const NodeConfig& config,
                           const MasterKeys& keys, bool (*stops)(),
                           Identity* identity);

// Fills the store if RestoreBackup has not, and moves it past the sequence
// numbers of earlier restores. Call it once `identity` is formed and before the
// node first starts. It may be repeated.
absl::Status FinishRestore(const DaemonFlags& flags, const NodeConfig& config,
                           const Identity& identity, bool (*stops)());

}  // namespace trireme

#endif  // TRIREME_SERVER_DAEMON_RESTORE_BACKUP_H_
