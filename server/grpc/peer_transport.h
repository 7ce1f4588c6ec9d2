// Connects a node to its peers as its configuration says: addresses, mTLS.
#ifndef TRIREME_SERVER_GRPC_PEER_TRANSPORT_H_
#define TRIREME_SERVER_GRPC_PEER_TRANSPORT_H_

#include <functional>
#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "replication/formation.h"
#include "replication/transport/grpc_transport.h"
#include "server/base/config/config.h"

namespace trireme {

using PeerTransport = GrpcTransport;

// `descriptors_max`: see GrpcListener. `on_retired`: see GrpcTransportOptions.
absl::StatusOr<std::unique_ptr<PeerTransport>> StartPeerTransport(
    const NodeConfig& config, int descriptors_max, const Formation* formation,
    std::function<void(const std::string&)> on_retired);

// Who the node at config.join is, and whom it knows; it is told who asks.
// Blocks for at most two seconds.
absl::StatusOr<Identity> AskWhoIsThere(const NodeConfig& config,
                                       const Identity& self);

}  // namespace trireme

#endif  // TRIREME_SERVER_GRPC_PEER_TRANSPORT_H_
