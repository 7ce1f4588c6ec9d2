// Gives the library's producers and subscribers the endpoints and the topology
// of their Client, which its public interface does not expose. Any thread.
#ifndef TRIREME_CLIENT_INTERNAL_RPC_CLIENT_ROUTING_H_
#define TRIREME_CLIENT_INTERNAL_RPC_CLIENT_ROUTING_H_

#include "client/client_class.h"
#include "client/internal/rpc/endpoints.h"  // IWYU pragma: export
#include "client/internal/rpc/topology.h"   // IWYU pragma: export

namespace trireme::client {

struct ClientRouting {
  static Endpoints& endpoints(Client& client) { return *client.endpoints_; }
  static Topology& topology(Client& client) { return *client.topology_; }
};

}  // namespace trireme::client

#endif  // TRIREME_CLIENT_INTERNAL_RPC_CLIENT_ROUTING_H_
