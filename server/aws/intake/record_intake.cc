#include "server/aws/intake/record_intake.h"

#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/match.h"
#include "server/access/authorizer.h"
#include "server/aws/intake/intake_answer.h"
#include "server/aws/intake/intake_body.h"
#include "server/aws/intake/intake_headers.h"
#include "server/aws/intake/intake_keys.h"
#include "server/aws/intake/intake_put.h"
#include "server/aws/kinesis/call_timeout.h"
#include "server/aws/protocol/connection_thread.h"
#include "server/aws/protocol/identity/canonical_request.h"
#include "server/base/api/router.h"

namespace trireme {
namespace {

constexpr absl::string_view kPathBegin = "/streams/";
constexpr absl::string_view kPathEnd = "/records";
constexpr char kAllowed[] = "POST, OPTIONS";

absl::StatusOr<std::string> StreamNameOf(const HttpRequest& request) {
  absl::string_view name = PathOf(request.target);
  name.remove_prefix(kPathBegin.size());
  name.remove_suffix(kPathEnd.size());
  return UnescapeUri(name);
}

void AnswerPreflight(HttpExchange& exchange) {
  const HttpRequest& request = exchange.request();
  exchange.Respond(
      {200,
       {{"allow", kAllowed},
        {"access-control-allow-origin", "*"},
        {"access-control-allow-methods", kAllowed},
        {"access-control-allow-headers",
         std::string(request.Header("access-control-request-headers"))}},
       absl::Cord()});
}

const ApiOperation& PutOperation() {
  static const ApiOperation& operation =
      DeclaredOperation("kinesis:PutRecords");
  return operation;
}

// If the put is allowed, it continues on the connection's thread.
Task<absl::Status> AuthorizeIntake(
    const std::shared_ptr<HttpExchange>& exchange, Broker& broker,
    const Caller& caller, const std::string& stream) {
  AccessTarget target;
  target.stream = {stream, ""};
  bool has_waited = false;
  const auto local = [&] {
    return broker.authorizer().TryCheck(caller, PutOperation(), target);
  };
  const auto fresh = [&] {
    has_waited = true;
    return broker.authorizer().Check(caller, PutOperation(), target);
  };
  const RequestContext context(broker.clock(), kKinesisCallTimeout, &caller);
  CO_RETURN_IF_ERROR(
      co_await broker.router().LocalOrFresh(local, fresh, context));
  if (has_waited) co_await EnterConnectionThread(exchange);
  co_return absl::OkStatus();
}

}  // namespace

bool RecordIntake::Takes(const HttpRequest& request) {
  const absl::string_view path = PathOf(request.target);
  return path.size() > kPathBegin.size() + kPathEnd.size() &&
         absl::StartsWith(path, kPathBegin) && absl::EndsWith(path, kPathEnd);
}

RecordIntake::RecordIntake(const ServedBroker* served, Identify identify)
    : served_(served), identify_(std::move(identify)) {}

void RecordIntake::Serve(std::shared_ptr<HttpExchange> exchange) {
  const HttpRequest& request = exchange->request();
  if (request.method == "OPTIONS") return AnswerPreflight(*exchange);
  if (request.method != "POST") {
    return RefuseIntake(*exchange,
                        {405, "MethodNotAllowedException",
                         "method not allowed; use POST to put records"});
  }
  Start(Run(std::move(exchange)));
}

Task<> RecordIntake::Run(std::shared_ptr<HttpExchange> exchange) const {
  const auto fail = [&](const absl::Status& status) {
    RefuseIntake(*exchange, ToAwsError(status));
  };
  const HttpRequest& request = exchange->request();
  const AwsOr<Caller> caller = identify_(request);
  if (!caller.ok()) co_return RefuseIntake(*exchange, caller.error());
  const absl::StatusOr<Broker*> broker = served_->Get();
  if (!broker.ok()) co_return fail(broker.status());
  absl::StatusOr<std::string> stream = StreamNameOf(request);
  if (!stream.ok()) co_return fail(stream.status());
  const absl::Status allowed =
      co_await AuthorizeIntake(exchange, **broker, *caller, *stream);
  if (!allowed.ok()) co_return fail(allowed);

  IntakeBody body(*exchange);
  if (const std::optional<AwsError> refused = body.Split())
    co_return RefuseIntake(*exchange, *refused);
  absl::StatusOr<IntakeKeys> keys = ReadIntakeKeys(request, body.records());
  if (!keys.ok()) co_return fail(keys.status());
  absl::StatusOr<std::string> headers =
      ReadIntakeHeaders(request, body.records().size());
  if (!headers.ok()) co_return fail(headers.status());
  IntakePut put(exchange, *broker,
                {&*caller, *std::move(stream), &body, *std::move(keys),
                 *std::move(headers)});
  const absl::Status status = co_await put.Run();
  if (!status.ok()) co_return fail(status);
  put.Answer();
}

}  // namespace trireme
