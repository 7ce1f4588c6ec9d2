// The two ways to run: one node of a cluster, or a whole cluster in this
// process. Each starts everything in order, serves until SIGINT or SIGTERM, and
// stops in the opposite order. SIGHUP has the files of keys read again, and the
// audit log's opened anew.
#ifndef TRIREME_SERVER_DAEMON_DAEMON_H_
#define TRIREME_SERVER_DAEMON_DAEMON_H_

#include "absl/status/status.h"
#include "server/base/config/config.h"
#include "server/base/config/flags.h"

namespace trireme {

// Blocks the signals that the daemon waits for, in the calling thread and all
// that are started after it, so that only its own thread sees them. Call first.
void BlockSignals();
// Whether SIGINT or SIGTERM has come.
bool StopIsPending();

// Both return when the process was asked to stop and has stopped cleanly, or
// with the error that kept it from starting.
absl::Status RunNode(const NodeConfig& config, const DaemonFlags& flags);
absl::Status RunDevCluster(const DaemonFlags& flags);

}  // namespace trireme

#endif  // TRIREME_SERVER_DAEMON_DAEMON_H_
