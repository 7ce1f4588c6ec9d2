// What links (replication/transport/peer_link.h) a node offers to its peers,
// and takes from them.
#ifndef TRIREME_REPLICATION_TRANSPORT_LINK_KIND_H_
#define TRIREME_REPLICATION_TRANSPORT_LINK_KIND_H_

#include <cstdint>

namespace trireme {

enum class LinkKind : uint8_t {
  kNone,  // All goes by gRPC.
  kBare,
  kTls,  // Beside streams that are encrypted: they bring its secret.
};

}  // namespace trireme

#endif  // TRIREME_REPLICATION_TRANSPORT_LINK_KIND_H_
