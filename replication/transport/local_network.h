// The filter of `local_network_only`, which every port applies when it accepts
// a connection (docs/reference/configuration.md#local-network-only).
#ifndef TRIREME_REPLICATION_TRANSPORT_LOCAL_NETWORK_H_
#define TRIREME_REPLICATION_TRANSPORT_LOCAL_NETWORK_H_

namespace trireme {

// Whether the peer of a TCP connection is in the subnet of one of this
// machine's interfaces, as they are now. Otherwise it logs the peer's address,
// at most once a minute. Thread-safe.
bool IsFromLocalNetwork(int connection);

}  // namespace trireme

#endif  // TRIREME_REPLICATION_TRANSPORT_LOCAL_NETWORK_H_
