// A node's identity as a message, for its file and for its peers.
#ifndef TRIREME_REPLICATION_IDENTITY_MESSAGE_H_
#define TRIREME_REPLICATION_IDENTITY_MESSAGE_H_

#include "replication/identity.h"
#include "trireme/internal/replication.pb.h"

namespace trireme {

v1::NodeIdentity EncodeIdentity(const Identity& identity);
Identity DecodeIdentity(const v1::NodeIdentity& wire);

}  // namespace trireme

#endif  // TRIREME_REPLICATION_IDENTITY_MESSAGE_H_
