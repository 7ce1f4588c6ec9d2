#include "server/grpc/peer_transport.h"

#include <grpcpp/grpcpp.h>

#include <utility>

#include "absl/strings/str_cat.h"
#include "replication/transport/peer_connection.h"
#include "server/base/limits/memory_shares.h"
#include "server/grpc/tls_credentials.h"
#include "storage/base/error_context.h"
#include "storage/base/status_macros.h"

namespace trireme {
namespace {

// To call other nodes with.
absl::StatusOr<std::shared_ptr<grpc::ChannelCredentials>> CredentialsFor(
    const NodeConfig& config) {
  if (config.peer_tls.has_value()) {
    return PeerChannelCredentials(*config.peer_tls);
  }
  return grpc::InsecureChannelCredentials();
}

}  // namespace

absl::StatusOr<std::unique_ptr<PeerTransport>> StartPeerTransport(
    const NodeConfig& config, int descriptors_max, const Formation* formation,
    std::function<void(const std::string&)> on_retired) {
  GrpcTransportOptions options;
  options.cluster = config.cluster;
  options.self = config.node;
  options.listen = config.peer_listen;
  options.descriptors_max = descriptors_max;
  options.local_network_only = config.local_network_only;
  options.on_retired = std::move(on_retired);
  for (const auto& [node, peer] : formation->Describe().peers)
    options.peers->Set(node, peer.address);
  options.queued_bytes_max = ShareOutMemory(config.memory).peer_queue;
  if (config.peer_links) {
    options.links =
        config.peer_tls.has_value() ? LinkKind::kTls : LinkKind::kBare;
  }
  options.server_credentials = grpc::InsecureServerCredentials();
  ASSIGN_OR_RETURN(options.channel_credentials, CredentialsFor(config));
  if (config.peer_tls.has_value()) {
    ASSIGN_OR_RETURN(options.server_credentials,
                     PeerPortCredentials(*config.peer_tls, options.peers));
    options.is_certified = IsCertifiedFor;
  }
  auto started = GrpcTransport::Start(options, formation);
  if (started.ok()) return started;
  return WithContext("cannot serve the other nodes (`peer_listen`)",
                     started.status());
}

absl::StatusOr<Identity> AskWhoIsThere(const NodeConfig& config,
                                       const Identity& self) {
  ASSIGN_OR_RETURN(auto credentials, CredentialsFor(config));
  // Its id is what is asked for.
  const NodeId somebody;
  const auto address = std::make_shared<PeerAddresses>();
  address->Set(somebody, config.join);
  PeerConnection connection({config.cluster, config.node}, somebody, address,
                            std::move(credentials), LinkKind::kNone,
                            /*queued_bytes_max=*/0);
  return connection.Introduce(self);
}

}  // namespace trireme
