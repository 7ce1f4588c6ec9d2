// The part of --check-config that looks for mistakes in a node's addresses
// (docs/reference/configuration.md#check-a-configuration).
#ifndef TRIREME_SERVER_DAEMON_ADDRESS_CHECK_H_
#define TRIREME_SERVER_DAEMON_ADDRESS_CHECK_H_

#include "absl/status/status.h"
#include "server/base/config/config.h"

namespace trireme {

// Compares the addresses with each other and with the node's certificates. It
// returns an error for what cannot work, and logs a warning for what is only
// suspicious. A node starts in both cases.
absl::Status CheckNodeAddresses(const NodeConfig& config);

}  // namespace trireme

#endif  // TRIREME_SERVER_DAEMON_ADDRESS_CHECK_H_
