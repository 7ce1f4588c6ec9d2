// GrpcTransport connects the nodes of a cluster over gRPC: one Exchange stream
// to each peer, on which whatever waits while a write is under way rides on
// the next one together (proto/trireme/internal/replication.proto).
//
// Owned by who runs the Node. Thread-safe. What was sent may be lost with the
// connection; the receiver is told.
#ifndef TRIREME_REPLICATION_TRANSPORT_GRPC_TRANSPORT_H_
#define TRIREME_REPLICATION_TRANSPORT_GRPC_TRANSPORT_H_

#include <climits>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/container/flat_hash_map.h"
#include "absl/synchronization/mutex.h"
#include "replication/formation.h"
#include "replication/transport.h"
#include "replication/transport/link_kind.h"
#include "replication/transport/peer_addresses.h"
#include "replication/transport/peer_gate.h"
#include "storage/base/ids.h"

namespace grpc {
class ChannelCredentials;
class Server;
class ServerCredentials;
}  // namespace grpc

namespace trireme {

struct GrpcTransportOptions {
  std::string cluster;  // Nodes of others are refused.
  NodeId self;
  std::string listen;               // HOST:PORT for peers.
  int descriptors_max = INT_MAX;    // See GrpcListener.
  bool local_network_only = false;  // See IsFromLocalNetwork.
  // Those that there are at the start, without self.
  std::shared_ptr<PeerAddresses> peers = std::make_shared<PeerAddresses>();
  // Envelope bytes waiting for a peer before Send refuses.
  uint64_t queued_bytes_max = 64u << 20;
  // How envelopes may go beside gRPC: with TLS if the credentials encrypt.
  LinkKind links = LinkKind::kNone;
  std::shared_ptr<grpc::ServerCredentials> server_credentials;
  std::shared_ptr<grpc::ChannelCredentials> channel_credentials;
  CertifiedFor is_certified;  // Null without TLS.
  // Called, on any thread, when a peer says that this node must never serve
  // again. It may be null.
  std::function<void(const std::string& why)> on_retired;
};

class Crew;
class AskCalls;
class ExchangeReceiver;
class GrpcListener;
class PeerConnection;
class Pulls;

class GrpcTransport : public Transport {
 public:
  // Starts listening; Introduce is answered with `formation` at once, all else
  // once Connect was called. Unavailable when the address cannot be bound.
  static absl::StatusOr<std::unique_ptr<GrpcTransport>> Start(
      const GrpcTransportOptions& options, const Formation* formation);
  ~GrpcTransport() override;

  // From now on envelopes go to `receiver`, which `crew` hands over, and peers
  // may pull from `state`. All must outlive the transport's Stop.
  void Connect(EnvelopeReceiver* receiver, ReplicatedState* state, Crew* crew);
  // Ends all connections; nobody is called afterwards.
  void Stop();

  // Where the peers are; an address that is changed there counts soon, and so
  // does a node that is added.
  PeerAddresses& peers() const { return *options_.peers; }

  // Asks a peer who it is. Blocks for at most two seconds.
  absl::StatusOr<Identity> Introduce(NodeId peer);

  bool Send(NodeId to, Envelope envelope) override;
  absl::Status ConnectionTo(NodeId node) const override;
  std::string AddressOf(NodeId node) const override;
  absl::StatusOr<std::unique_ptr<StateSource>> PullState(
      NodeId from, GroupId group, absl::string_view held) override;
  absl::StatusOr<std::unique_ptr<StateSource>> PullBackup(
      NodeId from, GroupId group, absl::string_view held) override;
  void StopPulls() override;
  absl::StatusOr<std::unique_ptr<DigestSource>> OpenDigest(
      NodeId from, GroupId group) override;
  absl::Status Distrust(NodeId node, absl::string_view why) override;
  void Ask(NodeId node, std::string question, absl::Duration timeout,
           QuestionReceiver::Done done) override;
  void AnswerBy(QuestionReceiver* receiver) override;
  std::vector<WaitingNode> WaitingNodes() override;
  std::vector<MovedNode> MovedNodes() const override { return peers().Moves(); }

 private:
  GrpcTransport(const GrpcTransportOptions& options,
                const Formation* formation);

  PeerCaller self() const {
    return {options_.cluster, options_.self, formation_};
  }
  // Made when it is first asked for. Null: nobody has said where the node is.
  PeerConnection* ConnectionWith(NodeId peer) const;
  absl::StatusOr<std::unique_ptr<StateSource>> Pull(NodeId from, GroupId group,
                                                    absl::string_view held,
                                                    absl::Duration timeout);

  const GrpcTransportOptions options_;
  const Formation* const formation_;
  const std::unique_ptr<Pulls> pulls_;
  const std::unique_ptr<AskCalls> asks_;
  std::unique_ptr<ExchangeReceiver> service_;
  std::unique_ptr<GrpcListener> listener_;
  std::unique_ptr<grpc::Server> server_;

  mutable absl::Mutex mu_;
  mutable absl::flat_hash_map<NodeId, std::unique_ptr<PeerConnection>>
      connections_ ABSL_GUARDED_BY(mu_);
  // Set by Connect, until Stop.
  EnvelopeReceiver* receiver_ ABSL_GUARDED_BY(mu_) = nullptr;
  bool stopped_ ABSL_GUARDED_BY(mu_) = false;
};

}  // namespace trireme

#endif  // TRIREME_REPLICATION_TRANSPORT_GRPC_TRANSPORT_H_
