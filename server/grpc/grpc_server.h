// GrpcServer listens for clients: the services over one Broker, reflection,
// grpc.health.v1, and bounds on what connections may hold.
#ifndef TRIREME_SERVER_GRPC_GRPC_SERVER_H_
#define TRIREME_SERVER_GRPC_GRPC_SERVER_H_

#include <grpcpp/security/server_credentials.h>

#include <climits>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "server/base/config/tls_files.h"
#include "server/broker/served_broker.h"

namespace grpc {
class Server;
class Service;
}  // namespace grpc

namespace trireme {

class CallbackWaker;
class GrpcListener;
class JsonCalls;
class StartGate;

struct GrpcServerOptions {
  std::string address = "127.0.0.1:7420";     // Port 0: any free one.
  int descriptors_max = INT_MAX;              // See GrpcListener.
  std::optional<TlsFiles> tls;                // None: plaintext.
  uint64_t transport_bytes_max = 512u << 20;  // Of all connections' buffers.
  StartGate* gate = nullptr;                  // Null: no call is held.
  bool local_network_only = false;            // See IsFromLocalNetwork.
};

class GrpcServer {
 public:
  // Listens from here on; says that the node is starting (kNodeStarting, health
  // NOT_SERVING) until Serve was called.
  static absl::StatusOr<std::unique_ptr<GrpcServer>> Start(
      const GrpcServerOptions& options);
  ~GrpcServer();

  int port() const;
  const CallMetrics& calls() const { return served_.calls(); }
  // Of its own API.
  JsonCalls* json_calls() { return json_calls_.get(); }
  // `broker` must outlive the server.
  void Serve(Broker* broker);
  // Instead of Serve: rejects every call with this reason.
  void Retire(const std::string& why) { served_.Retire(why); }
  void SetHealth(bool serving);
  // Tells health checks to go elsewhere; new and running calls go on.
  void StartDraining();
  // Ends subscriptions, lets other calls finish for up to `grace`, then
  // cancels them. No call is running when this returns.
  void Stop(absl::Duration grace);

 private:
  GrpcServer() = default;

  ServedBroker served_;  // Thread-safe.

  // Set by Start.
  std::vector<std::unique_ptr<grpc::Service>> services_;
  std::shared_ptr<grpc::ServerCredentials> credentials_;
  std::unique_ptr<GrpcListener> listener_;
  std::unique_ptr<grpc::Server> server_;
  std::unique_ptr<JsonCalls> json_calls_;
  std::unique_ptr<CallbackWaker> waker_;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_GRPC_GRPC_SERVER_H_
