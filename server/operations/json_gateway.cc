#include "server/operations/json_gateway.h"

#include <optional>
#include <string>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "nlohmann/json.hpp"
#include "server/aws/protocol/identity/basic_credentials.h"
#include "server/aws/protocol/identity/canonical_request.h"
#include "server/grpc/calls/call_id.h"

namespace trireme {
namespace {

constexpr absl::string_view kPrefix = "/api/";

bool OnlyLooks(absl::string_view method) {
  const absl::string_view name = method.substr(method.find('/') + 1);
  return absl::StartsWith(method, "trireme.v1.Inspection/") ||
         absl::StartsWith(name, "Get") || absl::StartsWith(name, "List") ||
         absl::StartsWith(name, "Describe");
}

int HttpStatusOf(const absl::Status& status) {
  switch (status.code()) {
    case absl::StatusCode::kOk:
      return 200;
    case absl::StatusCode::kInvalidArgument:
      return 400;
    case absl::StatusCode::kUnauthenticated:
      return 401;
    case absl::StatusCode::kPermissionDenied:
      return 403;
    case absl::StatusCode::kNotFound:
      return 404;
    case absl::StatusCode::kFailedPrecondition:
    case absl::StatusCode::kAlreadyExists:
      return 409;
    case absl::StatusCode::kResourceExhausted:
      return 429;
    case absl::StatusCode::kUnavailable:
      return 503;
    default:
      return 500;
  }
}

void RespondJson(HttpExchange& exchange, const RequestId& id, int status,
                 std::string body) {
  exchange.Respond({status,
                    {{"content-type", "application/json"},
                     {"cache-control", "no-store"},
                     {kRequestIdKey, std::string(id.text())}},
                    absl::Cord(std::move(body))});
}

void RefuseJson(HttpExchange& exchange, const RequestId& id, int status,
                const std::string& error, const std::string& message) {
  RespondJson(exchange, id, status,
              nlohmann::json{{"error", error}, {"message", message}}.dump(
                  -1, ' ', false, nlohmann::json::error_handler_t::replace));
}

}  // namespace

bool JsonGateway::Takes(const HttpRequest& request) {
  return absl::StartsWith(request.target, kPrefix);
}

Task<> JsonGateway::Serve(std::shared_ptr<HttpExchange> exchange) {
  const HttpRequest& request = exchange->request();
  const RequestId id = RequestId::OfCaller(request.Header(kRequestIdKey));
  const absl::string_view method =
      absl::StripPrefix(PathOf(request.target), kPrefix);
  if (!JsonCalls::Has(method)) {
    co_return RefuseJson(
        *exchange, id, 404, "UnknownOperationException",
        absl::StrCat("unknown method '", method,
                     "'; the JSON API has only unary methods, such as "
                     "/api/trireme.v1.Streams/ListStreams"));
  }
  if (request.method != "POST") {
    co_return RefuseJson(
        *exchange, id, 405, "ValidationException",
        "use POST, with the request as a JSON object in the body");
  }
  const std::optional<AccessKey> key = BasicCredentialsOf(request);
  if (!key.has_value() && !OnlyLooks(method)) {
    co_return RefuseJson(
        *exchange, id, 401, "UnrecognizedClientException",
        "this method needs an access key, because unauthenticated requests are "
        "read-only; send ID:SECRET with HTTP Basic authentication");
  }
  const JsonCalls::Caller caller{key, request.address, request.secure, id,
                                 access_->Now()};
  JsonCalls::Answer answer =
      co_await calls_->Call(method, request.body, caller);
  if (answer.status.ok())
    co_return RespondJson(*exchange, id, 200, std::move(answer.json));
  if (answer.error.empty())
    answer.error = absl::StatusCodeToString(answer.status.code());
  RefuseJson(*exchange, id, HttpStatusOf(answer.status), answer.error,
             std::string(answer.status.message()));
}

}  // namespace trireme
