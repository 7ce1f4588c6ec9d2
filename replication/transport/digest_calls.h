// Both ends of Replication.DigestState
// (proto/trireme/internal/replication.proto): the digest of a peer's state as a
// DigestSource, and the call that serves one to a peer, which does as much as
// it is asked for.
#ifndef TRIREME_REPLICATION_TRANSPORT_DIGEST_CALLS_H_
#define TRIREME_REPLICATION_TRANSPORT_DIGEST_CALLS_H_

#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "grpcpp/support/server_callback.h"
#include "replication/transport/peer_gate.h"
#include "replication/transport/pulls.h"
#include "storage/base/ids.h"
#include "storage/state/replicated_state.h"
#include "storage/state/state_digest.h"
#include "trireme/internal/replication.grpc.pb.h"

namespace trireme {

// `pulls`, which ends the call at the node's stop, outlives the source.
absl::StatusOr<std::unique_ptr<DigestSource>> OpenPeerDigest(
    Pulls* pulls, std::shared_ptr<v1::Replication::Stub> stub,
    const PeerCaller& self, GroupId group);

// Serves digests of `state`, of one of its groups, or ends at once with its
// error. Deletes itself when gRPC is done with it.
using DigestReactor =
    grpc::ServerBidiReactor<v1::DigestStateRequest, v1::DigestStateResponse>;
DigestReactor* ServeDigest(const absl::StatusOr<ReplicatedState*>& state);

}  // namespace trireme

#endif  // TRIREME_REPLICATION_TRANSPORT_DIGEST_CALLS_H_
