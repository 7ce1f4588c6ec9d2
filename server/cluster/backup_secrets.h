// Keeps usable secrets out of backups: each one is wrapped with a master key,
// or else left out (docs/operate/backups.md#secrets-in-a-backup).
#ifndef TRIREME_SERVER_CLUSTER_BACKUP_SECRETS_H_
#define TRIREME_SERVER_CLUSTER_BACKUP_SECRETS_H_

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "server/base/encryption/master_keys.h"
#include "storage/backup/backup_chunks.h"
#include "storage/state/group_install.h"
#include "storage/state/replicated_state.h"

namespace trireme {

// Reads all of the meta group from `source`.
absl::StatusOr<GroupInstall> ReadMetaGroup(StateSource* source);

// Gives `take` the chunks of the meta group as a backup may store it. Errors:
// kKmsNotFound, before the first chunk, if a stream has a plaintext data key
// and `keys` is empty.
absl::Status SendWithoutUsableSecrets(const GroupInstall& meta,
                                      const MasterKeys& keys, TakeChunk take);

}  // namespace trireme

#endif  // TRIREME_SERVER_CLUSTER_BACKUP_SECRETS_H_
