#include "server/aws/protocol/aws_call.h"

#include <optional>

#include "server/aws/protocol/message_reader.h"
#include "server/aws/protocol/request_content.h"

namespace trireme {

std::optional<AwsError> AwsCall::ReadMessage() {
  const RequestContent content(*exchange_);
  // Some clients name an encoding that is none, "amz-1.0" or "utf-8": only when
  // the body cannot be read as it is, that is why.
  const bool is_unknown =
      content.error().has_value() && content.error()->http_status == 415;
  if (content.error().has_value() && !is_unknown) return content.error();
  std::optional<nlohmann::json> message;
  if (format_ == MessageFormat::kJson && operation_ == "PutRecords")
    message = ScanPutRecords(content.text(), &scanned_records_);
  if (!message.has_value())
    message = trireme::ReadMessage(format_, content.text());
  if (!message.has_value()) {
    return content.error().value_or(AwsError{400, "SerializationException"});
  }
  message_ = *std::move(message);
  return std::nullopt;
}

void AwsCall::Respond(absl::Cord message) {
  timer_.End("", request_id());
  HttpResponse response;
  response.headers = headers_;
  response.headers.push_back({"content-type", content_type_});
  response.body = std::move(message);
  exchange_->Respond(std::move(response));
}

void AwsCall::Fail(const AwsError& error) {
  Fail(error, EncodeError(format_, error));
}

void AwsCall::Fail(const AwsError& error, std::string message) {
  timer_.End(error.code.empty() ? "Error" : error.code, request_id());
  HttpResponse response;
  response.status = error.http_status;
  response.headers = headers_;
  response.headers.push_back({"content-type", content_type_});
  if (!error.code.empty()) {
    response.headers.push_back({"x-amzn-errortype", error.code});
  }
  response.body = absl::Cord(std::move(message));
  exchange_->Respond(std::move(response));
}

HttpResponse AwsCall::StreamHead(absl::string_view content_type) const {
  timer_.End("", request_id());
  HttpResponse response;
  response.headers = headers_;
  response.headers.push_back({"content-type", std::string(content_type)});
  return response;
}

}  // namespace trireme
