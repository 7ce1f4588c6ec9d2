// What a replica that is too far behind pulls from another: the source that
// makes chunks from one moment's view of the store
// (docs/internals/replication.md#catch-up). group_install.h reads them.
#ifndef TRIREME_STORAGE_STATE_STATE_TRANSFER_H_
#define TRIREME_STORAGE_STATE_STATE_TRANSFER_H_

#include <memory>

#include "storage/shards/shard_log.h"
#include "storage/state/group_install.h"
#include "storage/state/state_writer.h"

namespace trireme {

// See ReplicatedState::OpenSource. The state and the log outlive the source.
absl::StatusOr<std::unique_ptr<StateSource>> OpenSnapshotSource(
    const StoredState& state, const ShardLog& log, const StateFlusher& flusher,
    StateWriter* writer, GroupId group, absl::string_view held);

}  // namespace trireme

#endif  // TRIREME_STORAGE_STATE_STATE_TRANSFER_H_
