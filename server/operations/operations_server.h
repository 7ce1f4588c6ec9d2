// OperationsServer is the port for those who run a node
// (docs/operate/monitoring.md): metrics for Prometheus, probes, the console in
// a browser, and the API in JSON behind it.
//
// Owned by the FrontEnd. Thread-safe.
#ifndef TRIREME_SERVER_OPERATIONS_OPERATIONS_SERVER_H_
#define TRIREME_SERVER_OPERATIONS_OPERATIONS_SERVER_H_

#include <memory>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "server/access/access.h"
#include "server/aws/endpoint/health_check.h"
#include "server/aws/endpoint/request_identity.h"
#include "server/base/config/tls_files.h"
#include "server/base/http/http_server.h"
#include "server/broker/served_broker.h"
#include "server/operations/json_gateway.h"
#include "server/operations/metrics_page.h"

namespace trireme {

struct OperationsServerOptions {
  std::string address = "127.0.0.1:7480";
  std::optional<TlsContents> tls;  // None: plaintext.
  uint64_t body_bytes_total_max = HttpLimits().body_bytes_total_max;
  bool local_network_only = false;  // See IsFromLocalNetwork.
};

class OperationsServer : public HttpService {
 public:
  // Listens from here on; not ready until Serve was called. All pointers must
  // outlive the server.
  static absl::StatusOr<std::unique_ptr<OperationsServer>> Start(
      const OperationsServerOptions& options, const Access* access,
      JsonCalls* api);

  int port() const { return http_->port(); }
  void Serve(const MetricSources& sources);
  // Instead of Serve: rejects every call with this reason.
  void Retire(const std::string& why) { served_.Retire(why); }
  absl::Status ReplaceTls(const TlsContents& tls) {
    return http_->ReplaceTls(tls);
  }
  void StartDraining() { health_.StartDraining(); }
  void Stop(absl::Duration grace) { http_->Stop(grace); }

  // HttpService
  void Serve(std::shared_ptr<HttpExchange> exchange) override;

 private:
  OperationsServer(const Access* access, JsonCalls* api);

  absl::Status CheckSite(const HttpRequest& request) const;
  // Null, and the exchange is answered: he may not do that.
  Broker* Admit(HttpExchange& exchange, absl::string_view action) const;
  void ServeMetrics(HttpExchange& exchange) const;
  void ServeLoads(HttpExchange& exchange) const;
  void ServeHistory(HttpExchange& exchange) const;

  ServedBroker served_;  // Thread-safe.

  // Set at construction, sources_ by Serve before served_ is.
  const Access* const access_;
  const RequestIdentity identity_;
  bool is_local_ = true;  // Only this machine reaches it. Set by Start.
  HealthCheck health_;
  JsonGateway gateway_;
  MetricSources sources_;
  std::unique_ptr<HttpServer> http_;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_OPERATIONS_OPERATIONS_SERVER_H_
