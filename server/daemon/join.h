// How a node finds the others that is told of one only (`join`).
#ifndef TRIREME_SERVER_DAEMON_JOIN_H_
#define TRIREME_SERVER_DAEMON_JOIN_H_

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "replication/identity.h"
#include "server/base/config/config.h"

namespace trireme {

// Fills config->peers, the others of this node's cell, its zone, and what
// `identity` says of all: as this disk knows them, else as the node says that
// is asked, again and again, until it answers. One that is no node of the
// cluster yet waits until it is taken in, which it is then; so does one while
// another machine is the node that it wants to be. False when `pause`, called
// in between, says that the node is to stop. FailedPrecondition when there is
// no place for this node.
absl::StatusOr<bool> FindPeers(
    absl::FunctionRef<absl::StatusOr<Identity>(const Identity& self)> ask,
    absl::FunctionRef<bool()> pause, Identity* identity, NodeConfig* config);

// What a node says of itself and the others by its configuration.
void TellPeers(const NodeConfig& config, Identity* identity);

}  // namespace trireme

#endif  // TRIREME_SERVER_DAEMON_JOIN_H_
