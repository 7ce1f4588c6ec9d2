#include "server/operations/operations_server.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "server/access/authorizer.h"
#include "server/aws/protocol/identity/canonical_request.h"
#include "server/base/config/address.h"
#include "server/operations/console_files.h"
#include "server/operations/shard_loads.h"
#include "storage/base/status_macros.h"

namespace trireme {
namespace {

constexpr char kText[] = "text/plain; charset=utf-8";
constexpr char kJson[] = "application/json";

void RespondWith(HttpExchange& exchange, int status, const std::string& type,
                 std::string body) {
  exchange.Respond({status,
                    {{"content-type", type}, {"cache-control", "no-store"}},
                    absl::Cord(std::move(body))});
}

// Null: none, or none that there is.
StreamPtr StreamNamedIn(const HttpRequest& request, const Broker& broker) {
  for (const QueryParameter& asked : ParseQuery(QueryOf(request.target))) {
    if (asked.name == "stream") return broker.catalog().Find(asked.value);
  }
  return nullptr;
}

void RefuseStream(HttpExchange& exchange) {
  RespondWith(exchange, 404, kText,
              "stream not found; give an existing stream as ?stream=NAME\n");
}

}  // namespace

OperationsServer::OperationsServer(const Access* access, JsonCalls* api)
    : access_(access),
      identity_(access, &served_, Port::kOperations),
      health_(&served_, Probe::kReady),
      gateway_(access, api) {}

absl::StatusOr<std::unique_ptr<OperationsServer>> OperationsServer::Start(
    const OperationsServerOptions& options, const Access* access,
    JsonCalls* api) {
  std::unique_ptr<OperationsServer> server(new OperationsServer(access, api));
  // The port may be 0, which is no address for others.
  const std::string host =
      options.address.substr(0, options.address.rfind(':'));
  ASSIGN_OR_RETURN(const Address address, Address::Parse(host + ":1"));
  server->is_local_ = address.IsLoopback();
  HttpServerOptions http;
  http.address = options.address;
  http.tls = options.tls;
  http.plaintext = !options.tls.has_value();
  http.local_network_only = options.local_network_only;
  http.threads = 1;
  http.thread_name = "operations";
  http.limits.body_bytes_total_max = options.body_bytes_total_max;
  ASSIGN_OR_RETURN(server->http_, HttpServer::Start(http, server.get()));
  return server;
}

void OperationsServer::Serve(const MetricSources& sources) {
  sources_ = sources;
  served_.Set(sources.broker);
}

void OperationsServer::Serve(std::shared_ptr<HttpExchange> exchange) {
  const HttpRequest& request = exchange->request();
  const absl::string_view path = PathOf(request.target);
  if (const absl::Status allowed = CheckSite(request); !allowed.ok()) {
    return RespondWith(*exchange, absl::IsUnavailable(allowed) ? 503 : 403,
                       kText, absl::StrCat(allowed.message(), "\n"));
  }
  if (JsonGateway::Takes(request))
    return trireme::Start(gateway_.Serve(exchange));
  if (request.method != "GET" && request.method != "HEAD") {
    return RespondWith(*exchange, 405, kText,
                       "method not allowed; use GET or HEAD\n");
  }
  if (path == "/healthz") return RespondWith(*exchange, 200, kText, "ok\n");
  if (path == "/readyz") return health_.Serve(*exchange);
  if (path == "/metrics") return ServeMetrics(*exchange);
  if (path == "/loads") return ServeLoads(*exchange);
  if (path == "/history") return ServeHistory(*exchange);
  for (const ConsoleFile& file : ConsoleFiles()) {
    if (path != file.path) continue;
    return exchange->Respond(
        {200,
         {{"content-type", file.type},
          {"cache-control", "no-cache"},
          {"content-security-policy",
           "default-src 'self'; base-uri 'none'; form-action 'none'; "
           "frame-ancestors 'none'; "
           "require-trusted-types-for 'script'"},
          {"x-content-type-options", "nosniff"}},
         absl::Cord(file.content)});
  }
  RespondWith(*exchange, 404, kText,
              absl::StrCat(path,
                           " not found; this port serves /, /metrics, "
                           "/history, /healthz, /readyz and /api/\n"));
}

// Even with authentication, a page of another site must not use the password
// that the browser has saved.
absl::Status OperationsServer::CheckSite(const HttpRequest& request) const {
  const absl::string_view host = request.Header("host");
  RETURN_IF_ERROR(
      is_local_ ? access_->CheckHost(host)
                : access_->CheckSite(Port::kOperations, host, /*origin=*/""));
  return access_->CheckOrigin(request.Header("origin"), host);
}

Broker* OperationsServer::Admit(HttpExchange& exchange,
                                absl::string_view action) const {
  const absl::StatusOr<Broker*> broker = served_.Get();
  if (!broker.ok()) {
    RespondWith(exchange, 503, kText,
                absl::StrCat(broker.status().message(), "\n"));
    return nullptr;
  }
  const AwsOr<Caller> caller = identity_.OfSender(exchange.request());
  const absl::Status allowed =
      caller.ok() ? (*broker)->authorizer().Check(
                        *caller, DeclaredOperation(action), AccessTarget())
                  : absl::Status(caller.error().http_status == 503
                                     ? absl::StatusCode::kUnavailable
                                     : absl::StatusCode::kUnauthenticated,
                                 caller.error().message);
  if (allowed.ok()) return *broker;
  if (absl::IsUnavailable(allowed)) {
    RespondWith(exchange, 503, kText, absl::StrCat(allowed.message(), "\n"));
    return nullptr;
  }
  const bool is_known = absl::IsPermissionDenied(allowed);
  exchange.Respond({is_known ? 403 : 401,
                    {{"content-type", kText},
                     {"www-authenticate", "Basic realm=\"Trireme\""}},
                    absl::Cord(absl::StrCat(allowed.message(), "\n"))});
  return nullptr;
}

void OperationsServer::ServeMetrics(HttpExchange& exchange) const {
  if (Admit(exchange, "trireme:GetMetrics") == nullptr) return;
  RespondWith(exchange, 200, MetricText::kContentType,
              RenderMetrics(sources_, absl::Now()));
}

void OperationsServer::ServeLoads(HttpExchange& exchange) const {
  Broker* const broker = Admit(exchange, "trireme:GetMetrics");
  if (broker == nullptr) return;
  const StreamPtr stream = StreamNamedIn(exchange.request(), *broker);
  if (stream == nullptr) return RefuseStream(exchange);
  RespondWith(exchange, 200, kJson,
              DescribeLoads(stream, sources_.loads, absl::Now()));
}

void OperationsServer::ServeHistory(HttpExchange& exchange) const {
  Broker* const broker = Admit(exchange, "trireme:GetMetrics");
  if (broker == nullptr) return;
  const StreamHistory& history = *sources_.history;
  if (QueryOf(exchange.request().target).empty()) {
    return RespondWith(exchange, 200, kJson,
                       history.DescribeAll(broker->catalog()));
  }
  const StreamPtr stream = StreamNamedIn(exchange.request(), *broker);
  if (stream == nullptr) return RefuseStream(exchange);
  RespondWith(exchange, 200, kJson, history.Describe(*stream));
}

}  // namespace trireme
