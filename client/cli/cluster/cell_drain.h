// What `trireme cluster drain --cell` does.
#ifndef TRIREME_CLIENT_CLI_CLUSTER_CELL_DRAIN_H_
#define TRIREME_CLIENT_CLI_CLUSTER_CELL_DRAIN_H_

#include <cstdint>

#include "client/cli/session/session.h"
#include "client/client_class.h"

namespace trireme::cli {

// Waits until all shards of the cell go on elsewhere, as long as the session's
// time lasts; tells until when it is needed. The exit code.
int DrainCell(Session& session, client::Client& client, uint32_t cell);

}  // namespace trireme::cli

#endif  // TRIREME_CLIENT_CLI_CLUSTER_CELL_DRAIN_H_
