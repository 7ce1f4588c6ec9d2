#include "server/aws/intake/record_intake.h"

#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/match.h"
#include "server/access/authorizer.h"
#include "server/aws/intake/intake_answer.h"
#include "server/aws/intake/intake_body.h"
#include "server/aws/intake/intake_keys.h"
#include "server/aws/intake/intake_put.h"
#include "server/aws/kinesis/call_timeout.h"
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

AccessTarget TargetOf(const std::string& stream) {
  AccessTarget target;
  target.stream = {stream, ""};
  return target;
}

void PutIfAllowed(std::shared_ptr<HttpExchange> exchange, Broker* broker,
                  std::string stream, const absl::Status& allowed) {
  if (!allowed.ok()) return RefuseIntake(*exchange, ToAwsError(allowed));
  auto body = std::make_unique<IntakeBody>(*exchange);
  if (const std::optional<AwsError> refused = body->Split()) {
    return RefuseIntake(*exchange, *refused);
  }
  absl::StatusOr<IntakeKeys> keys =
      ReadIntakeKeys(exchange->request(), body->records());
  if (!keys.ok()) return RefuseIntake(*exchange, ToAwsError(keys.status()));
  std::make_shared<IntakePut>(
      std::move(exchange), broker,
      IntakeRecords{std::move(stream), std::move(body), *std::move(keys)})
      ->Start();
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
  const AwsOr<Caller> caller = identify_(request);
  if (!caller.ok()) return RefuseIntake(*exchange, caller.error());
  const absl::StatusOr<Broker*> broker = served_->Get();
  if (!broker.ok()) return RefuseIntake(*exchange, ToAwsError(broker.status()));
  absl::StatusOr<std::string> stream_name = StreamNameOf(request);
  if (!stream_name.ok()) {
    return RefuseIntake(*exchange, ToAwsError(stream_name.status()));
  }
  const std::optional<absl::Status> allowed = (*broker)->authorizer().TryCheck(
      *caller, PutOperation(), TargetOf(*stream_name));
  if (allowed.has_value())
    return PutIfAllowed(std::move(exchange), *broker, *std::move(stream_name),
                        *allowed);
  (*broker)->router().Refresh(
      kKinesisCallTimeout, [exchange, broker = *broker, caller = *caller,
                            stream = *stream_name](absl::Status status) {
        if (status.ok())
          status = broker->authorizer().Check(caller, PutOperation(),
                                              TargetOf(stream));
        exchange->Post([exchange, broker, stream, status] {
          PutIfAllowed(exchange, broker, stream, status);
        });
      });
}

}  // namespace trireme
