// Salvage writes the disk of a stopped node as a run of a backup, when its
// cluster has lost its quorum for good
// (docs/operate/backups.md#recover-from-the-loss-of-two-zones).
#ifndef TRIREME_SERVER_DAEMON_SALVAGE_H_
#define TRIREME_SERVER_DAEMON_SALVAGE_H_

#include "absl/status/status.h"
#include "server/base/config/config.h"
#include "server/base/config/flags.h"

namespace trireme {

// Prints what may be lost, and changes nothing unless the operator confirms. It
// then retires the node, because its log's tail now counts as committed.
// Errors: FailedPrecondition if another node of the cell still answers.
absl::Status Salvage(const NodeConfig& config, const DaemonFlags& flags);

}  // namespace trireme

#endif  // TRIREME_SERVER_DAEMON_SALVAGE_H_
