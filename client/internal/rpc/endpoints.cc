#include "client/internal/rpc/endpoints.h"

#include <google/protobuf/empty.pb.h>
#include <google/protobuf/wrappers.pb.h>
#include <grpcpp/channel.h>
#include <grpcpp/create_channel.h>
#include <grpcpp/generic/generic_stub.h>
#include <grpcpp/support/channel_arguments.h>

#include <algorithm>
#include <optional>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/time/clock.h"
#include "client/error.h"
#include "proto/call_metadata.h"

namespace trireme::client {
namespace {

// Answers hold up to 10 MiB of records and their framing.
constexpr int kMessageBytesMax = 32 << 20;
// A record that the node has decompressed for Consume can have 64 MiB.
constexpr int kUnpackedMessageBytesMax = 96 << 20;

// What one more attempt may take on an address that refused before.
constexpr absl::Duration kSecondAttempt = absl::Milliseconds(100);

// What is waited for leaders to which nothing was sent before. Later the
// channels connect by themselves, or never do.
constexpr absl::Duration kFirstAttempt = absl::Milliseconds(100);

// How long an endpoint that was left is nobody's leader: a node that is gone
// is reported as the leader for some seconds.
constexpr absl::Duration kAvoidance = absl::Seconds(5);

constexpr absl::Duration kConnectTimeout = absl::Seconds(3);
constexpr absl::Duration kProbeTimeout = absl::Seconds(2);
constexpr absl::Duration kComparisonTimeout = absl::Seconds(5);

absl::Status CheckAddress(const std::string& address) {
  if (absl::StartsWith(address, "unix:")) return absl::OkStatus();
  const size_t colon = address.rfind(':');
  int port = 0;
  if (colon == std::string::npos || colon == 0 ||
      !absl::SimpleAtoi(address.substr(colon + 1), &port) || port < 1 ||
      port > 65535) {
    return absl::InvalidArgumentError(
        absl::StrCat("invalid endpoint '", address,
                     "': expected HOST:PORT, such as 127.0.0.1:7420"));
  }
  return absl::OkStatus();
}

grpc::ChannelArguments Arguments(
    bool is_for_uploads = false,
    absl::Duration connect_timeout = kConnectTimeout) {
  grpc::ChannelArguments arguments;
  arguments.SetMaxReceiveMessageSize(is_for_uploads ? kUnpackedMessageBytesMax
                                                    : kMessageBytesMax);
  arguments.SetMaxSendMessageSize(kMessageBytesMax);
  if (!is_for_uploads) {
    arguments.SetInt(GRPC_ARG_KEEPALIVE_TIME_MS, 20'000);
    arguments.SetInt(GRPC_ARG_KEEPALIVE_TIMEOUT_MS, 10'000);
  } else {
    // With gRPC 1.51's retries, a read never ends if its call is canceled
    // during a large write.
    arguments.SetInt(GRPC_ARG_ENABLE_RETRIES, 0);
    // No pings, but TCP_USER_TIMEOUT: a write that gRPC cannot cancel ends once
    // the peer has taken no byte for this time.
    arguments.SetInt(GRPC_ARG_KEEPALIVE_TIME_MS, 2'000'000'000);
    arguments.SetInt(GRPC_ARG_KEEPALIVE_TIMEOUT_MS, 20'000);
    // Newer versions of gRPC wait only a minute for acknowledgments.
    arguments.SetInt("grpc.http2.settings_timeout", 3'600'000);
    arguments.SetInt("grpc.http2.ping_timeout_ms", 3'600'000);
  }
  arguments.SetInt(GRPC_ARG_INITIAL_RECONNECT_BACKOFF_MS, 100);
  arguments.SetInt(GRPC_ARG_MAX_RECONNECT_BACKOFF_MS, 2'000);
  // Despite its name, this is the timeout of a connection attempt. The attempt
  // continues while calls try other endpoints.
  arguments.SetInt(
      GRPC_ARG_MIN_RECONNECT_BACKOFF_MS,
      static_cast<int>(absl::ToInt64Milliseconds(connect_timeout)));
  // A node that is named may come back with another address.
  arguments.SetInt(GRPC_ARG_DNS_MIN_TIME_BETWEEN_RESOLUTIONS_MS, 500);
  // A broker stands in the same network; a proxy meant for the web would only
  // break loopback addresses.
  arguments.SetInt(GRPC_ARG_ENABLE_HTTP_PROXY, 0);
  return arguments;
}

// Why an address refuses: ": Connection refused". A channel tells that to calls
// alone. This one fails at once; should the node be back by now, it only asks.
std::string CauseAt(const Endpoint& endpoint) {
  grpc::ClientContext context;
  context.set_deadline(absl::ToChronoTime(absl::Now() + kSecondAttempt));
  v1::GetClusterStatusRequest request;
  request.set_without_placement(true);
  v1::GetClusterStatusResponse response;
  const grpc::Status status =
      endpoint.cluster->GetClusterStatus(&context, request, &response);
  if (status.error_code() != grpc::StatusCode::UNAVAILABLE) return "";
  // "...; last error: UNKNOWN: ipv4:127.0.0.1:7420: Connection refused"
  const std::pair<std::string, std::string> parts = absl::StrSplit(
      status.error_message(), absl::MaxSplits("; last error: ", 1));
  const std::vector<std::string> last =
      absl::StrSplit(parts.second, absl::MaxSplits(": ", 2));
  return absl::StrCat(": ", last.size() == 3 ? last[2] : parts.first);
}

bool IsReady(const Endpoint& endpoint) {
  return endpoint.channel->GetState(/*try_to_connect=*/false) ==
         GRPC_CHANNEL_READY;
}

// Channels with equal arguments would share one connection.
std::shared_ptr<grpc::Channel> NewConnectionTo(
    const Endpoint& endpoint, bool is_for_uploads = false,
    absl::Duration connect_timeout = kConnectTimeout) {
  grpc::ChannelArguments arguments = Arguments(is_for_uploads, connect_timeout);
  arguments.SetInt(GRPC_ARG_USE_LOCAL_SUBCHANNEL_POOL, 1);
  return grpc::CreateCustomChannel(endpoint.address, endpoint.credentials,
                                   arguments);
}

// Calls grpc.health.v1.Health/Check, without credentials. Its request is
// encoded like a StringValue. NOT_FOUND: the server has no such service.
grpc::Status AskHealth(const std::shared_ptr<grpc::Channel>& channel,
                       const std::string& service, absl::Time deadline,
                       Cancellation* stop = nullptr) {
  using google::protobuf::Empty;
  using google::protobuf::StringValue;
  grpc::CompletionQueue queue;
  grpc::ClientContext context;
  context.set_deadline(absl::ToChronoTime(deadline));
  std::optional<Cancellation::Hook> on_stop;
  if (stop != nullptr) on_stop.emplace(*stop, [&] { context.TryCancel(); });
  StringValue request;
  request.set_value(service);
  const auto call =
      grpc::TemplatedGenericStub<StringValue, Empty>(channel).PrepareUnaryCall(
          &context, "/grpc.health.v1.Health/Check", request, &queue);
  call->StartCall();
  Empty response;
  grpc::Status status;
  call->Finish(&response, &status, &status);
  void* tag = nullptr;
  bool ok = false;
  queue.Next(&tag, &ok);
  return status;
}

}  // namespace

std::shared_ptr<v1::Records::Stub> SubscriptionChannels::Take(
    const Endpoint& endpoint) {
  absl::MutexLock lock(&mu_);
  for (const auto& stub : stubs_) {
    if (stub.use_count() <= kSubscriptionsPerChannel) return stub;
  }
  return stubs_.emplace_back(v1::Records::NewStub(
      stubs_.empty() ? endpoint.channel : NewConnectionTo(endpoint)));
}

std::shared_ptr<const Endpoint> Endpoint::ForUploads() const {
  const absl::MutexLock lock(&uploads_mu);
  if (uploads != nullptr) return uploads;
  const auto same = std::make_shared<Endpoint>();
  same->address = address;
  same->channel = NewConnectionTo(*this, /*is_for_uploads=*/true);
  same->records = v1::Records::NewStub(same->channel);
  same->cluster = v1::Cluster::NewStub(same->channel);
  same->tokens = tokens;
  same->fails_fast = fails_fast;
  uploads = same;
  return same;
}

void Endpoint::RetireUploads(const Endpoint& connection) const {
  const absl::MutexLock lock(&uploads_mu);
  if (uploads.get() == &connection) uploads = nullptr;
}

std::shared_ptr<grpc::Channel> Endpoint::NewConsumeConnection() const {
  return NewConnectionTo(*this, /*is_for_uploads=*/true);
}

bool Endpoint::Responds(absl::Duration timeout, Cancellation& stop) const {
  // The connection attempt must not time out first, which looks like a refusal.
  const std::shared_ptr<grpc::Channel> own =
      NewConnectionTo(*this, /*is_for_uploads=*/false, 2 * timeout);
  const grpc::StatusCode code =
      AskHealth(own, "", absl::Now() + timeout, &stop).error_code();
  // A node that is shutting down refuses new connections, but ends its calls.
  return code != grpc::StatusCode::DEADLINE_EXCEEDED;
}

void Endpoint::Identify(grpc::ClientContext* context) const {
  if (fails_fast) context->AddMetadata(kFailFastKey, "1");
  if (tokens == nullptr) return;
  context->AddMetadata("authorization",
                       absl::StrCat("Bearer ", tokens->TokenAt(absl::Now())));
}

absl::Status Endpoint::Connect(absl::string_view call,
                               absl::Duration timeout) const {
  absl::Time deadline = absl::Now() + timeout;
  grpc_connectivity_state state = channel->GetState(true);
  if (state == GRPC_CHANNEL_TRANSIENT_FAILURE) {
    // Callers have pauses of their own. gRPC's on top would leave a node that
    // is back unseen for seconds, for an attempt needs both to be over.
    grpc::experimental::ChannelResetConnectionBackoff(channel.get());
    deadline = std::min(deadline, absl::Now() + kSecondAttempt);
    channel->WaitForStateChange(state, absl::ToChronoTime(deadline));
    state = channel->GetState(true);
  }
  while (state != GRPC_CHANNEL_READY) {
    if (state == GRPC_CHANNEL_TRANSIENT_FAILURE ||
        !channel->WaitForStateChange(state, absl::ToChronoTime(deadline))) {
      return MakeError(absl::StatusCode::kUnavailable, kNotConnected, call,
                       absl::StrCat("cannot connect to ", address,
                                    Refuses() ? CauseAt(*this) : ""));
    }
    state = channel->GetState(true);
  }
  return absl::OkStatus();
}

absl::StatusOr<std::unique_ptr<Endpoints>> Endpoints::Create(
    const std::vector<std::string>& addresses,
    std::shared_ptr<grpc::ChannelCredentials> credentials,
    std::shared_ptr<KeyTokens> tokens) {
  if (addresses.empty()) {
    return absl::InvalidArgumentError("at least one endpoint is required");
  }
  std::unique_ptr<Endpoints> result(
      new Endpoints(std::move(credentials), std::move(tokens)));
  for (const std::string& address : addresses) {
    if (absl::Status status = CheckAddress(address); !status.ok()) {
      return status;
    }
    result->endpoints_.push_back(result->Make(address));
    result->endpoints_.back()->fails_fast = addresses.size() > 1;
  }
  return result;
}

std::unique_ptr<Endpoint> Endpoints::Make(const std::string& address) const {
  auto endpoint = std::make_unique<Endpoint>();
  endpoint->address = address;
  endpoint->channel =
      grpc::CreateCustomChannel(address, credentials_, Arguments());
  endpoint->records = v1::Records::NewStub(endpoint->channel);
  endpoint->streams = v1::Streams::NewStub(endpoint->channel);
  endpoint->cluster = v1::Cluster::NewStub(endpoint->channel);
  endpoint->groups = v1::ConsumerGroups::NewStub(endpoint->channel);
  endpoint->access = v1::Access::NewStub(endpoint->channel);
  endpoint->channels = v1::Channels::NewStub(endpoint->channel);
  endpoint->queues = v1::Queues::NewStub(endpoint->channel);
  endpoint->schemas = v1::Schemas::NewStub(endpoint->channel);
  endpoint->inspection = v1::Inspection::NewStub(endpoint->channel);
  endpoint->credentials = credentials_;
  endpoint->tokens = tokens_;
  return endpoint;
}

const Endpoint& Endpoints::LeaderOf(std::optional<uint32_t> group) const {
  if (group.has_value()) {
    absl::MutexLock lock(&mu_);
    const auto leader = leaders_.find(*group);
    // An address that leads nowhere from here must not cost a call anything.
    if (leader != leaders_.end() && IsReady(*leader->second))
      return *leader->second;
  }
  return current();
}

void Endpoints::Learn(const v1::GetClusterStatusResponse& status,
                      absl::Time deadline) {
  Leaders leaders = LeadersIn(status);
  absl::flat_hash_set<const Endpoint*> all;
  absl::flat_hash_set<const Endpoint*> unknown;
  for (const auto& [group, leader] : leaders) {
    if (all.insert(leader).second && !IsTrusted(*leader))
      unknown.insert(leader);
  }
  ConnectToNew(all, std::min(deadline, absl::Now() + kFirstAttempt));
  const std::string service = kClusterServicePrefix + status.cluster_id();
  absl::flat_hash_set<const Endpoint*> confirmed;
  for (const Endpoint* const leader : unknown) {
    const absl::Time until = std::min(deadline, absl::Now() + kConnectAttempt);
    if (IsReady(*leader) && AskHealth(leader->channel, service, until).ok())
      confirmed.insert(leader);
  }
  absl::MutexLock lock(&mu_);
  confirmed_.insert(confirmed.begin(), confirmed.end());
  absl::erase_if(leaders, [&](const auto& one) ABSL_SHARED_LOCKS_REQUIRED(mu_) {
    const Endpoint* const leader = one.second;
    return (learned_.contains(leader->address) &&
            !confirmed_.contains(leader)) ||
           IsAvoided(*leader, absl::Now());
  });
  leaders_ = std::move(leaders);
}

Endpoints::Leaders Endpoints::LeadersIn(
    const v1::GetClusterStatusResponse& status) {
  absl::flat_hash_map<uint32_t, std::string> addresses;  // By node.
  for (const v1::NodeStatus& node : status.nodes()) {
    if (node.health() != v1::UNREACHABLE) {
      addresses[node.node_id()] = node.address();
    }
  }
  Leaders leaders;
  const absl::Time now = absl::Now();
  absl::MutexLock lock(&mu_);
  for (const v1::GroupStatus& group : status.groups()) {
    const auto address = addresses.find(group.leader());
    if (address == addresses.end()) continue;
    const Endpoint* const leader = At(address->second);
    if (leader != nullptr && !IsAvoided(*leader, now))
      leaders[group.group_id()] = leader;
  }
  return leaders;
}

bool Endpoints::IsAvoided(const Endpoint& endpoint, absl::Time now) const {
  const auto avoided = avoided_.find(&endpoint);
  return avoided != avoided_.end() && avoided->second > now;
}

bool Endpoints::IsTrusted(const Endpoint& endpoint) {
  absl::MutexLock lock(&mu_);
  if (!learned_.contains(endpoint.address)) return true;
  if (!IsReady(endpoint)) Distrust(endpoint);
  return confirmed_.contains(&endpoint);
}

void Endpoints::Distrust(const Endpoint& endpoint) {
  confirmed_.erase(&endpoint);
  absl::erase_if(
      leaders_, [&](const auto& leader) { return leader.second == &endpoint; });
}

void Endpoints::ConnectToNew(
    const absl::flat_hash_set<const Endpoint*>& leaders, absl::Time deadline) {
  absl::flat_hash_set<const Endpoint*> untried;
  for (const Endpoint* leader : leaders) {
    if (leader->channel->GetState(/*try_to_connect=*/true) ==
        GRPC_CHANNEL_IDLE) {
      untried.insert(leader);
    }
  }
  for (const Endpoint* leader : untried) {
    leader->channel->WaitForConnected(absl::ToChronoTime(deadline));
  }
}

const Endpoint* Endpoints::At(const std::string& address) {
  for (const auto& endpoint : endpoints_) {
    if (endpoint->address == address) return endpoint.get();
  }
  if (!CheckAddress(address).ok()) return nullptr;
  std::unique_ptr<Endpoint>& learned = learned_[address];
  if (learned == nullptr) {
    learned = Make(address);
    learned->fails_fast = true;
  }
  return learned.get();
}

bool Endpoints::IsSilent(const Endpoint& endpoint, Cancellation& stop) const {
  const bool is_alone = size() == 1 && &current() == &endpoint;
  if (is_alone || endpoint.Responds(kProbeTimeout, stop)) return false;
  for (const std::unique_ptr<Endpoint>& other : endpoints_) {
    const absl::Time start = absl::Now();
    if (other.get() == &endpoint || !other->Responds(kComparisonTimeout, stop))
      continue;
    return !endpoint.Responds(kConnectAttempt + 4 * (absl::Now() - start),
                              stop);
  }
  return false;
}

void Endpoints::Leave(const Endpoint& endpoint) {
  size_t expected = current_.load();
  if (endpoints_[expected % endpoints_.size()].get() == &endpoint) {
    current_.compare_exchange_strong(expected, expected + 1);
  }
  absl::MutexLock lock(&mu_);
  avoided_[&endpoint] = absl::Now() + kAvoidance;
  Distrust(endpoint);
}

}  // namespace trireme::client
