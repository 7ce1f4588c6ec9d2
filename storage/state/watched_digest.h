// Digests of a group's state right after an entry that the one who compares
// chooses (docs/internals/replication.md).
#ifndef TRIREME_STORAGE_STATE_WATCHED_DIGEST_H_
#define TRIREME_STORAGE_STATE_WATCHED_DIGEST_H_

#include <memory>

#include "storage/state/state_digest.h"
#include "storage/state/state_writer.h"

namespace trireme {

// Both pointers must outlive the source.
std::unique_ptr<DigestSource> OpenWatchedDigest(const StoredState* state,
                                                StateWriter* writer,
                                                GroupId group);

}  // namespace trireme

#endif  // TRIREME_STORAGE_STATE_WATCHED_DIGEST_H_
