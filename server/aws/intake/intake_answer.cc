#include "server/aws/intake/intake_answer.h"

#include <utility>

#include "absl/strings/string_view.h"
#include "server/aws/protocol/request_id.h"

namespace trireme {
namespace {

// AWS's own APIs answer 400 to all of these.
struct PlainStatus {
  absl::string_view code;  // Of an AwsError.
  int http_status;
};
constexpr PlainStatus kPlainStatuses[] = {
    {"ResourceNotFoundException", 404},
    {"AccessDeniedException", 403},
    {"UnrecognizedClientException", 401},
    {"MissingAuthenticationTokenException", 401},
    {"IncompleteSignatureException", 401},
    {"InvalidSignatureException", 401},
};

int PlainStatusOf(const AwsError& error) {
  for (const PlainStatus& plain : kPlainStatuses) {
    if (plain.code == error.code) return plain.http_status;
  }
  return error.http_status;
}

}  // namespace

void AnswerIntake(HttpExchange& exchange, int status, std::string body) {
  HttpResponse response;
  response.status = status;
  response.headers = {{"content-type", "application/json"},
                      {"x-amzn-requestid", MakeRequestId()}};
  if (!exchange.request().Header("origin").empty()) {
    response.headers.push_back({"access-control-allow-origin", "*"});
  }
  if (status == 401) {
    response.headers.push_back({"www-authenticate", "Basic realm=\"Trireme\""});
  }
  response.body = absl::Cord(std::move(body));
  exchange.Respond(std::move(response));
}

void RefuseIntake(HttpExchange& exchange, const AwsError& error) {
  AnswerIntake(exchange, PlainStatusOf(error),
               EncodeError(MessageFormat::kJson, error));
}

}  // namespace trireme
