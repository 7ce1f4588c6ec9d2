// Both ends of Replication.PullState
// (proto/trireme/internal/replication.proto), which transfers a snapshot of one
// group between nodes.
#ifndef TRIREME_REPLICATION_TRANSPORT_PULL_CALLS_H_
#define TRIREME_REPLICATION_TRANSPORT_PULL_CALLS_H_

#include <memory>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "grpcpp/support/server_callback.h"
#include "replication/transport/peer_gate.h"
#include "replication/transport/pulls.h"
#include "storage/base/ids.h"
#include "storage/state/replicated_state.h"
#include "trireme/internal/replication.grpc.pb.h"

namespace trireme {

// `pulls` cancels the call when the node stops, and must outlive the source.
absl::StatusOr<std::unique_ptr<StateSource>> OpenPeerState(
    Pulls* pulls, std::shared_ptr<v1::Replication::Stub> stub,
    const PeerCaller& self, GroupId group, absl::string_view held,
    absl::Duration timeout);

// Sends the source's chunks, or its error. The reactor deletes itself.
grpc::ServerWriteReactor<v1::PullStateChunk>* ServePull(
    absl::StatusOr<std::unique_ptr<StateSource>> source);

}  // namespace trireme

#endif  // TRIREME_REPLICATION_TRANSPORT_PULL_CALLS_H_
