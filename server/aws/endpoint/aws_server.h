// AwsServer is the Kinesis front end: one address where AWS clients find
// the services that they need (docs/guides/aws-clients.md).
//
// Owned by the FrontEnd. Nothing of it survives a crash.
#ifndef TRIREME_SERVER_AWS_ENDPOINT_AWS_SERVER_H_
#define TRIREME_SERVER_AWS_ENDPOINT_AWS_SERVER_H_

#include <climits>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "server/access/access.h"
#include "server/aws/dynamodb/dynamodb_api.h"
#include "server/aws/endpoint/health_check.h"
#include "server/aws/endpoint/metrics_sink.h"
#include "server/aws/endpoint/request_identity.h"
#include "server/aws/firehose/firehose_api.h"
#include "server/aws/glue/glue_api.h"
#include "server/aws/intake/record_intake.h"
#include "server/aws/kinesis/kinesis_api.h"
#include "server/aws/protocol/aws_endpoint.h"
#include "server/aws/sts/sts_service.h"
#include "server/base/api/start_gate.h"
#include "server/base/api/task.h"
#include "server/base/config/tls_files.h"
#include "server/base/http/http_server.h"
#include "server/broker/served_broker.h"

namespace trireme {

struct AwsServerOptions {
  std::string address = "127.0.0.1:4567";  // Port 0: any free one.
  std::optional<TlsContents> tls;          // None: plaintext only.
  bool plaintext = true;                   // Beside TLS, on the same port.
  int descriptors_max = INT_MAX;           // See HttpLimits.
  uint64_t body_bytes_total_max = HttpLimits().body_bytes_total_max;
  int threads = 2;
  bool local_network_only = false;  // See IsFromLocalNetwork.
  std::vector<IssuerConfig> issuers;
  StartGate* gate = nullptr;  // Null: no call is held.
};

class AwsServer : public HttpService {
 public:
  // Listens from here on; says that the node is starting until Serve was
  // called. `access` must outlive the server.
  static absl::StatusOr<std::unique_ptr<AwsServer>> Start(
      const AwsServerOptions& options, const Access* access);

  int port() const { return http_->port(); }
  const CallMetrics& calls() const { return served_.calls(); }
  const ClientMetrics& client_metrics() const { return metrics_.metrics(); }
  StsService& sts() { return sts_; }
  // `broker` must outlive the server.
  void Serve(Broker* broker) { served_.Set(broker); }
  // Instead of Serve: rejects every call with this reason.
  void Retire(const std::string& why) { served_.Retire(why); }
  // For new connections. InvalidArgument changes nothing.
  absl::Status ReplaceTls(const TlsContents& tls) {
    return http_->ReplaceTls(tls);
  }
  void StartDraining() {
    health_.StartDraining();
    http_->StartDraining();
  }
  // Lets calls finish for up to `grace`. The Broker's subscriptions have been
  // stopped. No call is running when this returns.
  void Stop(absl::Duration grace) {
    http_->Stop(grace);
    sts_.Stop();
  }

  // HttpService: gives each request to the service that it is for.
  void Serve(std::shared_ptr<HttpExchange> exchange) override;

 private:
  AwsServer(const AwsServerOptions& options, const Access* access);
  // False if it has responded with the error of Access::CheckSite.
  bool AdmitSite(HttpExchange& exchange) const;
  Task<> DispatchAfterGate(std::shared_ptr<HttpExchange> exchange);
  void Dispatch(std::shared_ptr<HttpExchange> exchange);
  // See MetricsSink::Checks.
  AwsOr<std::string> AuthorizeMetrics(
      const Caller& caller, const std::string& metric_namespace) const;

  ServedBroker served_;  // Thread-safe.

  // Set at construction.
  const Access* const access_;
  StartGate* const gate_;
  const RequestIdentity identity_;
  KinesisApi kinesis_;
  DynamoDbApi dynamodb_;
  GlueApi glue_;
  FirehoseApi firehose_;
  AwsEndpoint endpoint_;
  RecordIntake intake_;
  MetricsSink metrics_;
  StsService sts_;
  HealthCheck health_;
  // Set by Start. Destroyed first: its threads use all of the above.
  std::unique_ptr<HttpServer> http_;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_AWS_ENDPOINT_AWS_SERVER_H_
