#include "server/aws/endpoint/aws_server.h"

#include <utility>

#include "absl/strings/match.h"
#include "server/access/authorizer.h"
#include "server/aws/endpoint/service_names.h"
#include "server/aws/protocol/connection_thread.h"
#include "server/aws/protocol/identity/sigv4.h"
#include "storage/base/status_macros.h"

namespace trireme {

AwsServer::AwsServer(const AwsServerOptions& options, const Access* access)
    : access_(access),
      gate_(options.gate),
      identity_(access, &served_),
      kinesis_(&served_),
      dynamodb_(&served_),
      glue_(&served_),
      firehose_(&served_),
      endpoint_({&kinesis_, &dynamodb_, &glue_, &firehose_},
                {[this](const HttpRequest& request, const RequestId& id) {
                   return identity_.OfSigner(request, id);
                 },
                 CheckSignaturePresent}),
      intake_(&served_,
              [this](const HttpRequest& request) {
                return identity_.OfSender(request);
              }),
      metrics_({[this](const HttpRequest& request) {
                  return identity_.OfSigner(request);
                },
                [this](const Caller& caller, const std::string& space) {
                  return AuthorizeMetrics(caller, space);
                }}),
      sts_(
          &served_,
          [this](const HttpRequest& request, const RequestId& id) {
            return identity_.OfSigner(request, id);
          },
          options.issuers),
      health_(&served_) {}

absl::StatusOr<std::unique_ptr<AwsServer>> AwsServer::Start(
    const AwsServerOptions& options, const Access* access) {
  std::unique_ptr<AwsServer> server(new AwsServer(options, access));
  HttpServerOptions http;
  http.address = options.address;
  http.tls = options.tls;
  http.threads = options.threads;
  http.plaintext = options.plaintext;
  http.local_network_only = options.local_network_only;
  http.limits.descriptors_max = options.descriptors_max;
  http.limits.body_bytes_total_max = options.body_bytes_total_max;
  ASSIGN_OR_RETURN(server->http_, HttpServer::Start(http, server.get()));
  return server;
}

void AwsServer::Serve(std::shared_ptr<HttpExchange> exchange) {
  if (HealthCheck::Takes(exchange->request())) {
    if (AdmitSite(*exchange)) health_.Serve(*exchange);
    return;
  }
  if (gate_ == nullptr || gate_->is_open()) {
    return Dispatch(std::move(exchange));
  }
  trireme::Start(DispatchAfterGate(std::move(exchange)));
}

Task<> AwsServer::DispatchAfterGate(std::shared_ptr<HttpExchange> exchange) {
  const auto hold = [this](Resume<> resume) {
    gate_->Hold(StartGate::kHoldMax, std::move(resume));
  };
  co_await Suspend(hold);
  co_await EnterConnectionThread(exchange);
  if (!exchange->IsClosed()) Dispatch(std::move(exchange));
}

bool AwsServer::AdmitSite(HttpExchange& exchange) const {
  const HttpRequest& request = exchange.request();
  const absl::Status allowed = access_->CheckSite(
      Port::kAws, request.Header("host"), request.Header("origin"));
  if (allowed.ok()) return true;
  const bool is_cbor =
      absl::StrContains(request.Header("content-type"), "cbor");
  const AwsError error = ToAwsError(allowed);
  exchange.Respond(
      {absl::IsUnavailable(allowed) ? 503 : 403,
       {{"content-type",
         is_cbor ? "application/x-amz-cbor-1.1" : "application/json"},
        {"x-amzn-errortype", error.code}},
       absl::Cord(EncodeError(
           is_cbor ? MessageFormat::kCbor : MessageFormat::kJson, error))});
  return false;
}

void AwsServer::Dispatch(std::shared_ptr<HttpExchange> exchange) {
  const HttpRequest& request = exchange->request();
  if (!AdmitSite(*exchange)) return;
  if (RecordIntake::Takes(request)) return intake_.Serve(std::move(exchange));
  const std::string other_service = OtherServiceOf(request);
  if (other_service == "sts") {
    sts_.Serve(std::move(exchange));
  } else if (!other_service.empty()) {
    exchange->Respond(UnservedServiceResponse(request, other_service));
  } else if (MetricsSink::Takes(request)) {
    metrics_.Serve(std::move(exchange));
  } else {
    endpoint_.Serve(std::move(exchange));
  }
}

AwsOr<std::string> AwsServer::AuthorizeMetrics(
    const Caller& caller, const std::string& metric_namespace) const {
  const absl::StatusOr<Broker*> broker = served_.Get();
  if (!broker.ok()) return ToAwsError(broker.status());
  Authorizer& authorizer = (*broker)->authorizer();
  AccessTarget target;
  target.values.metric_namespace = metric_namespace;
  const absl::Status allowed = authorizer.Check(
      caller, DeclaredOperation("cloudwatch:PutMetricData"), target);
  if (!allowed.ok()) return ToAwsError(allowed);
  const auto user = authorizer.UserOf(caller);
  return user == nullptr ? std::string() : user->name;
}

}  // namespace trireme
