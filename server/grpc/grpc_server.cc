#include "server/grpc/grpc_server.h"

#include <grpcpp/ext/proto_server_reflection_plugin.h>
#include <grpcpp/grpcpp.h>
#include <grpcpp/health_check_service_interface.h>
#include <grpcpp/resource_quota.h>
#include <grpcpp/version_info.h>

#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "grpc/health/v1/health.pb.h"
#include "proto/call_metadata.h"
#include "replication/transport/grpc_listener.h"
#include "server/base/limits/limits.h"
#include "server/grpc/callback_waker.h"
#include "server/grpc/calls/api_services.h"
#include "server/grpc/json_calls.h"
#include "server/grpc/start_interceptor.h"
#include "server/grpc/tls_credentials.h"
#include "server/streams/reading/subscriptions.h"
#include "storage/base/status_macros.h"

namespace trireme {
namespace {

// Room beyond what a request may have: one that is too large is told so by us,
// with the limit, and only one that is absurd by gRPC.
constexpr int kReceiveBytesMax = 2 * kRequestBytesMax;
constexpr int kCallsPerConnectionMax = 4096;

// A peer that is silent is asked; one that does not answer is gone, and what
// its calls held with it.
void AddKeepalive(grpc::ServerBuilder* builder) {
  builder->AddChannelArgument(GRPC_ARG_KEEPALIVE_TIME_MS, 20'000);
  builder->AddChannelArgument(GRPC_ARG_KEEPALIVE_TIMEOUT_MS, 10'000);
  builder->AddChannelArgument(GRPC_ARG_KEEPALIVE_PERMIT_WITHOUT_CALLS, 1);
  // Clients may ask too, but not so often that it costs.
  builder->AddChannelArgument(
      GRPC_ARG_HTTP2_MIN_RECV_PING_INTERVAL_WITHOUT_DATA_MS, 5'000);
  // On a slow link, the acknowledgments of settings and of bandwidth probes
  // wait behind a client's records. Newer versions of gRPC allow them a minute.
  builder->AddChannelArgument("grpc.http2.ping_timeout_ms", 3'600'000);
  builder->AddChannelArgument("grpc.http2.settings_timeout", 3'600'000);
}

absl::StatusOr<std::shared_ptr<grpc::ServerCredentials>> MakeCredentials(
    const std::optional<TlsFiles>& tls) {
  if (!tls.has_value()) return grpc::InsecureServerCredentials();
  return ClientPortCredentials(*tls);
}

}  // namespace

absl::StatusOr<std::unique_ptr<GrpcServer>> GrpcServer::Start(
    const GrpcServerOptions& options) {
  ASSIGN_OR_RETURN(const auto credentials, MakeCredentials(options.tls));
  ASSIGN_OR_RETURN(
      std::unique_ptr<GrpcListener> listener,
      GrpcListener::Bind(options.address, options.descriptors_max));
  listener->set_local_network_only(options.local_network_only);
  // Both are plugins of every server built after them in the process.
  grpc::EnableDefaultHealthCheckService(true);
  grpc::reflection::InitProtoReflectionServerBuilderPlugin();
  // Reflection describes what is linked; gRPC's own health service is not.
  (void)grpc::health::v1::HealthCheckRequest::descriptor();

  std::unique_ptr<GrpcServer> server(new GrpcServer());
  server->listener_ = std::move(listener);
  auto& services = server->services_;
  services.push_back(std::make_unique<RecordsService>(&server->served_));
  services.push_back(std::make_unique<StreamsService>(&server->served_));
  services.push_back(std::make_unique<ConsumerGroupsService>(&server->served_));
  services.push_back(std::make_unique<ConsumersService>(&server->served_));
  services.push_back(std::make_unique<ClusterService>(&server->served_));
  services.push_back(std::make_unique<AccessService>(&server->served_));
  services.push_back(std::make_unique<SchemasService>(&server->served_));
  services.push_back(std::make_unique<QueuesService>(&server->served_));
  services.push_back(std::make_unique<ChannelsService>(&server->served_));
  services.push_back(std::make_unique<InspectionService>(&server->served_));

  grpc::ServerBuilder builder;
  server->credentials_ = credentials;
  server->listener_->AddTo(&builder, credentials);
  for (const auto& service : services) {
    builder.RegisterService(service.get());
  }
  builder.SetMaxReceiveMessageSize(kReceiveBytesMax);
  builder.SetMaxSendMessageSize(-1);  // Bounded by what is read.
  builder.AddChannelArgument(GRPC_ARG_MAX_CONCURRENT_STREAMS,
                             kCallsPerConnectionMax);
  AddKeepalive(&builder);
  if (options.gate != nullptr) HoldCallsAt(options.gate, &builder);
  grpc::ResourceQuota quota("clients");
  quota.Resize(options.transport_bytes_max);
  builder.SetResourceQuota(quota);

  server->server_ = builder.BuildAndStart();
  if (server->server_ == nullptr) {
    return absl::UnavailableError(
        absl::StrCat("cannot start the gRPC server on ", options.address,
                     "; check that the address belongs to this machine and "
                     "that the port is free"));
  }
  grpc::ChannelArguments arguments;
  arguments.SetMaxReceiveMessageSize(-1);
  const auto itself = server->server_->InProcessChannel(arguments);
  server->json_calls_ = std::make_unique<JsonCalls>(itself);
  // Current versions run callbacks on a thread pool that needs no waking.
  if constexpr (GRPC_CPP_VERSION_MINOR < 83)
    server->waker_ = std::make_unique<CallbackWaker>(itself);
  server->SetHealth(false);
  server->listener_->Start();
  return server;
}

GrpcServer::~GrpcServer() { Stop(absl::ZeroDuration()); }

int GrpcServer::port() const { return listener_->port(); }

void GrpcServer::SetHealth(bool serving) {
  if (auto* const health = server_->GetHealthCheckService()) {
    health->SetServingStatus(serving);
  }
}

void GrpcServer::Serve(Broker* broker) {
  served_.Set(broker);
  if (auto* const health = server_->GetHealthCheckService()) {
    health->SetServingStatus(
        kClusterServicePrefix + broker->DescribeCluster().id, true);
  }
  SetHealth(true);
}

void GrpcServer::StartDraining() { SetHealth(false); }

void GrpcServer::Stop(absl::Duration grace) {
  if (server_ == nullptr) return;
  StartDraining();
  if (const auto broker = served_.Get(); broker.ok()) {
    (*broker)->StopReaders();
  }
  listener_->Stop();
  waker_.reset();
  server_->Shutdown(absl::ToChronoTime(absl::Now() + grace));
  server_->Wait();
  server_.reset();
}

}  // namespace trireme
