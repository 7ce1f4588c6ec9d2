// RequestContent is what a request's body holds once its Content-Encoding is
// undone. Signatures are of the body as it was sent: they are checked first.
#ifndef TRIREME_SERVER_AWS_PROTOCOL_REQUEST_CONTENT_H_
#define TRIREME_SERVER_AWS_PROTOCOL_REQUEST_CONTENT_H_

#include <optional>
#include <string>

#include "proto/common/http/http_exchange.h"
#include "server/aws/protocol/aws_error.h"

namespace trireme {

class RequestContent {
 public:
  // From within Serve. The exchange must outlive the content.
  explicit RequestContent(HttpExchange& exchange);

  RequestContent(const RequestContent&) = delete;
  RequestContent& operator=(const RequestContent&) = delete;

  // Why the body could not be unpacked: 415 for an encoding that is not known,
  // 413 for too many bytes, 400 for damaged ones, 503 when there is no room.
  const std::optional<AwsError>& error() const { return error_; }
  // The body as it was sent, if there is an error or nothing to undo.
  const std::string& text() const { return *text_; }

 private:
  std::optional<AwsError> error_;
  std::string unpacked_;
  const std::string* text_;  // The exchange's or unpacked_.
};

}  // namespace trireme

#endif  // TRIREME_SERVER_AWS_PROTOCOL_REQUEST_CONTENT_H_
