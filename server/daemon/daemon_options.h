// Translates the configuration and the flags into the options of a daemon's
// parts. Start-up and --check-config share it.
#ifndef TRIREME_SERVER_DAEMON_DAEMON_OPTIONS_H_
#define TRIREME_SERVER_DAEMON_DAEMON_OPTIONS_H_

#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "replication/identity.h"
#include "server/base/config/config.h"
#include "server/base/config/flags.h"
#include "server/daemon/front_end.h"
#include "server/daemon/node.h"

namespace trireme {

// Of the whole daemon, or of the endpoint for AWS clients alone; may be empty.
std::string AccessKeyFileOf(const NodeConfig& config);

// The value of `auto_cells`. A new cell receives the cluster's data, so by
// default a certificate is enough only if its CA signs for no other servers. It
// reads the CA's file, which may have been replaced.
bool AddsCellsAutomatically(const NodeConfig& config);

// See MakeKeyFilePrivate.
void MakeKeyFilesPrivate(const NodeConfig& config);

// Reads the key files and runs `master_keys_command`, but writes nothing.
absl::StatusOr<FrontEndOptions> FrontEndFor(const NodeConfig& config,
                                            int descriptors_max);
// For --dev. It may create a certificate in the data directory.
absl::StatusOr<FrontEndOptions> FrontEndFor(const DaemonFlags& flags,
                                            const std::string& buckets);

// `memory` is the node's limit.
TierOptions TierOptionsFor(const TierConfig& config, uint64_t memory);
NodeOptions NodeOptionsFor(const NodeConfig& config, const Identity& identity);
// For each node of --dev.
NodeOptions NodeOptionsFor(const DaemonFlags& flags);

// The identity that the data directory must have.
Identity ExpectedIdentity(const NodeConfig& config);

// FailedPrecondition if the node would require authentication although it has
// no keys. Only an existing cluster can have stored some.
absl::Status CheckNewCluster(const NodeConfig& config);

}  // namespace trireme

#endif  // TRIREME_SERVER_DAEMON_DAEMON_OPTIONS_H_
