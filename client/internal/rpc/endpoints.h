// The addresses of a cluster, one gRPC channel each, the one in use now, and
// those of the groups' leaders once they are learned. Whoever finds an endpoint
// unreachable leaves it, and everybody goes on with the next. Owned by Client.
// Any thread.
#ifndef TRIREME_CLIENT_INTERNAL_RPC_ENDPOINTS_H_
#define TRIREME_CLIENT_INTERNAL_RPC_ENDPOINTS_H_

#include <grpcpp/channel.h>
#include <grpcpp/client_context.h>
#include <grpcpp/security/credentials.h>

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/container/flat_hash_map.h"
#include "absl/container/flat_hash_set.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "client/access_key.h"
#include "client/cancellation.h"
#include "trireme/v1/access.grpc.pb.h"
#include "trireme/v1/channels.grpc.pb.h"
#include "trireme/v1/cluster.grpc.pb.h"
#include "trireme/v1/consumer_groups.grpc.pb.h"
#include "trireme/v1/inspection.grpc.pb.h"
#include "trireme/v1/queues.grpc.pb.h"
#include "trireme/v1/records.grpc.pb.h"
#include "trireme/v1/schemas.grpc.pb.h"
#include "trireme/v1/streams.grpc.pb.h"

namespace trireme::client {

// How long a silent address may take before the next one is tried.
inline constexpr absl::Duration kConnectAttempt = absl::Seconds(1);

struct Endpoint;

// The connections of one endpoint's subscriptions. A proxy allows about 100
// concurrent calls on a connection, and further calls, such as heartbeats,
// would wait until a subscription ends. Any thread.
class SubscriptionChannels {
 public:
  static constexpr int kSubscriptionsPerChannel = 64;

  // Hold the result for as long as the subscription lasts.
  std::shared_ptr<v1::Records::Stub> Take(const Endpoint& endpoint);

 private:
  absl::Mutex mu_;
  std::vector<std::shared_ptr<v1::Records::Stub>> stubs_ ABSL_GUARDED_BY(mu_);
};

struct Endpoint {
  std::string address;
  std::shared_ptr<grpc::Channel> channel;
  std::unique_ptr<v1::Records::Stub> records;
  std::unique_ptr<v1::Streams::Stub> streams;
  std::unique_ptr<v1::Cluster::Stub> cluster;
  std::unique_ptr<v1::ConsumerGroups::Stub> groups;
  std::unique_ptr<v1::Access::Stub> access;
  std::unique_ptr<v1::Channels::Stub> channels;
  std::unique_ptr<v1::Queues::Stub> queues;
  std::unique_ptr<v1::Schemas::Stub> schemas;
  std::unique_ptr<v1::Inspection::Stub> inspection;
  std::shared_ptr<grpc::ChannelCredentials> credentials;
  mutable SubscriptionChannels subscriptions;
  std::shared_ptr<KeyTokens> tokens;  // Null: calls are nobody's.
  // The client knows other nodes, so a starting node need not hold its calls.
  bool fails_fast = false;
  mutable std::atomic<bool> takes_headers = false;  // See encoded_puts.h.
  mutable absl::Mutex uploads_mu;
  mutable std::shared_ptr<const Endpoint> uploads ABSL_GUARDED_BY(uploads_mu);

  // The same node on its connection for puts, which has no keepalive: on a slow
  // link, a ping waits behind the records. Hold it for as long as the call.
  std::shared_ptr<const Endpoint> ForUploads() const;
  // A call on `connection` has had no response, so later calls get a new one.
  void RetireUploads(const Endpoint& connection) const;

  // The same kind of connection, on which heartbeats do not wait behind puts.
  std::shared_ptr<grpc::Channel> NewConsumeConnection() const;

  // Says in a call whose it is; before the call begins.
  void Identify(grpc::ClientContext* context) const;

  // OK when the channel is ready; else UNAVAILABLE/NotConnected, at once and
  // with the cause when the address refuses or TLS fails, after `timeout` when
  // it is silent. A call is made
  // only after this, so that a failure to connect is never mistaken for a call
  // whose outcome is unknown.
  absl::Status Connect(absl::string_view call, absl::Duration timeout) const;
  // Whether a server answers there. It asks on a new connection, because the
  // question could wait behind many records on the usual one.
  bool Responds(absl::Duration timeout, Cancellation& stop) const;
  // Connect failed because the address refused, not because it was silent.
  bool Refuses() const {
    return channel->GetState(/*try_to_connect=*/false) ==
           GRPC_CHANNEL_TRANSIENT_FAILURE;
  }
};

class Endpoints {
 public:
  // `addresses` as HOST:PORT; `tokens` may be null. Errors: InvalidArgument.
  static absl::StatusOr<std::unique_ptr<Endpoints>> Create(
      const std::vector<std::string>& addresses,
      std::shared_ptr<grpc::ChannelCredentials> credentials,
      std::shared_ptr<KeyTokens> tokens = nullptr);

  // One of those given to Create. Endpoints live as long as this object.
  const Endpoint& current() const {
    return *endpoints_[current_.load() % endpoints_.size()];
  }
  // Where the group's leader takes puts without a forward; `current` when that
  // is not known, or cannot be reached at present. No group: `current`.
  const Endpoint& LeaderOf(std::optional<uint32_t> group) const;
  // Takes over who leads what. Leaders may stand at addresses that were not
  // given to Create; new ones are connected to, until `deadline` at most. From
  // here, such an address may lead to another cluster, so it is used, and shown
  // credentials, only once it has confirmed the cluster's ID.
  void Learn(const v1::GetClusterStatusResponse& status, absl::Time deadline);
  // Moves on from `endpoint`, unless somebody has done so already, and takes
  // it for nobody's leader for a while.
  void Leave(const Endpoint& endpoint);
  size_t size() const { return endpoints_.size(); }
  // Whether the node is silent while another one responds. A congested link
  // delays them all. It takes seconds, unless `stop` ends it.
  bool IsSilent(const Endpoint& endpoint, Cancellation& stop) const;

 private:
  Endpoints(std::shared_ptr<grpc::ChannelCredentials> credentials,
            std::shared_ptr<KeyTokens> tokens)
      : credentials_(std::move(credentials)), tokens_(std::move(tokens)) {}

  std::unique_ptr<Endpoint> Make(const std::string& address) const;
  using Leaders = absl::flat_hash_map<uint32_t, const Endpoint*>;  // By group.

  Leaders LeadersIn(const v1::GetClusterStatusResponse& status);
  // It was given to Create, or has been confirmed on its current connection.
  bool IsTrusted(const Endpoint& endpoint);
  bool IsAvoided(const Endpoint& endpoint, absl::Time now) const
      ABSL_SHARED_LOCKS_REQUIRED(mu_);
  void Distrust(const Endpoint& endpoint) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  static void ConnectToNew(const absl::flat_hash_set<const Endpoint*>& leaders,
                           absl::Time deadline);
  // The endpoint of an address; null when the address is malformed.
  const Endpoint* At(const std::string& address)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);

  // Set at construction.
  const std::shared_ptr<grpc::ChannelCredentials> credentials_;
  const std::shared_ptr<KeyTokens> tokens_;
  std::vector<std::unique_ptr<Endpoint>> endpoints_;

  std::atomic<size_t> current_ = 0;

  mutable absl::Mutex mu_;
  // By address; those that were not given to Create.
  absl::flat_hash_map<std::string, std::unique_ptr<Endpoint>> learned_
      ABSL_GUARDED_BY(mu_);
  absl::flat_hash_set<const Endpoint*> confirmed_ ABSL_GUARDED_BY(mu_);
  Leaders leaders_ ABSL_GUARDED_BY(mu_);
  // Left lately: until when it is avoided.
  absl::flat_hash_map<const Endpoint*, absl::Time> avoided_
      ABSL_GUARDED_BY(mu_);
};

}  // namespace trireme::client

#endif  // TRIREME_CLIENT_INTERNAL_RPC_ENDPOINTS_H_
