// GroupBackups reads what a replication group holds, for a backup: what a
// replica that is empty, or was left behind, would be sent
// (docs/internals/storage-format.md#catch-up-chunks).
//
// Owned by the FrontEnd; thread-safe.
#ifndef TRIREME_SERVER_CLUSTER_GROUP_BACKUPS_H_
#define TRIREME_SERVER_CLUSTER_GROUP_BACKUPS_H_

#include <memory>
#include <string>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "replication/replicas.h"
#include "replication/transport.h"
#include "server/base/encryption/data_keys.h"
#include "storage/base/ids.h"
#include "storage/catalog/catalog.h"
#include "storage/state/replicated_state.h"

namespace trireme {

// Where a group stood when it was read.
struct BackupPosition {
  AppliedPosition applied;
  // For the next backup, which then gets only what has come since.
  std::string held;
  // Changes when streams, their shards, or keys of encrypted ones do: parts of
  // a backup belong together when it is the same before and after. Of the meta
  // group.
  std::string fingerprint;
};

class GroupBackups {
 public:
  // All must outlive it. `transport`: null where all groups are here.
  GroupBackups(ReplicatedState* state, Replicas* replicas,
               const Catalog* catalog, const DataKeys* keys,
               Transport* transport = nullptr)
      : state_(state),
        replicas_(replicas),
        catalog_(catalog),
        keys_(keys),
        transport_(transport) {}

  // All that was acknowledged before; blocks. `take` gets the chunks in order;
  // false breaks it off. Errors: kResourceNotFound for an unknown group,
  // kNoLeader, those of SendWithoutUsableSecrets. `format_level` is the newest
  // one that the receiver reads.
  absl::StatusOr<BackupPosition> Read(
      GroupId group, absl::string_view held,
      absl::FunctionRef<bool(const std::string& chunk)> take,
      uint32_t format_level = kFormatLevel);

 private:
  absl::StatusOr<std::unique_ptr<StateSource>> Open(
      GroupId group, absl::string_view held) const;

  // Set at construction.
  ReplicatedState* const state_;
  Replicas* const replicas_;
  const Catalog* const catalog_;
  const DataKeys* const keys_;
  Transport* const transport_;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_CLUSTER_GROUP_BACKUPS_H_
