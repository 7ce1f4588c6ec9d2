// triremed --check-config
// (docs/reference/configuration.md#check-a-configuration).
#ifndef TRIREME_SERVER_DAEMON_CONFIG_CHECK_H_
#define TRIREME_SERVER_DAEMON_CONFIG_CHECK_H_

#include <string>

#include "absl/status/statusor.h"
#include "server/base/config/config.h"

namespace trireme {

// Returns a one-line summary of the node, or the first error. It logs warnings.
// It only reads files: it takes no lock, opens no socket and runs no command.
absl::StatusOr<std::string> CheckConfig(const NodeConfig& config);

}  // namespace trireme

#endif  // TRIREME_SERVER_DAEMON_CONFIG_CHECK_H_
