#include "server/aws/protocol/request_content.h"

#include <utility>

#include "absl/status/statusor.h"
#include "proto/common/http/http_limits.h"
#include "server/base/http/content_encoding.h"

namespace trireme {
namespace {

AwsError ToAwsContentError(const absl::Status& status) {
  std::string message(status.message());
  switch (status.code()) {
    case absl::StatusCode::kUnimplemented:
      return {415, "UnsupportedMediaTypeException", std::move(message)};
    case absl::StatusCode::kResourceExhausted:
      return {413, "RequestEntityTooLargeException", std::move(message)};
    default:
      return {400, "InvalidArgumentException", std::move(message)};
  }
}

}  // namespace

RequestContent::RequestContent(HttpExchange& exchange)
    : text_(&exchange.request().body) {
  const std::string encoding = ContentEncodingOf(exchange.request());
  if (encoding.empty() || text_->empty()) return;
  absl::StatusOr<std::string> unpacked =
      Unpack(encoding, *text_, kBodyBytesMax);
  if (!unpacked.ok()) {
    error_ = ToAwsContentError(unpacked.status());
  } else if (!exchange.TakeRoom(unpacked->size())) {
    error_ = {503, "ServiceUnavailableException",
              "cannot decompress the request body: this node's memory for "
              "requests is in use; nothing was done, so retry later"};
  } else {
    unpacked_ = *std::move(unpacked);
    text_ = &unpacked_;
  }
}

}  // namespace trireme
