// IntakeBody finds the records in the body of a request to put them by plain
// HTTP. What the headers say counts: Content-Encoding is undone, and
// Content-Type says if the body is one record or holds several
// (docs/guides/http.md).
#ifndef TRIREME_SERVER_AWS_INTAKE_INTAKE_BODY_H_
#define TRIREME_SERVER_AWS_INTAKE_INTAKE_BODY_H_

#include <optional>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "proto/common/http/http_exchange.h"
#include "proto/common/text/text_decoder.h"
#include "server/aws/protocol/aws_error.h"
#include "server/aws/protocol/request_content.h"

namespace trireme {

class IntakeBody {
 public:
  // In one request: what is known of them takes memory, too.
  static constexpr size_t kRecordsMax = 200'000;

  // From within Serve. The exchange must outlive the body.
  explicit IntakeBody(HttpExchange& exchange)
      : exchange_(exchange), content_(exchange) {}

  // Finds the records, or says why nothing of the body is taken.
  std::optional<AwsError> Split();

  const std::vector<absl::string_view>& records() const { return records_; }
  // It was sent as a batch, were it of one record.
  bool is_batch() const { return is_batch_; }

 private:
  absl::Status SplitText(bool is_lines);

  HttpExchange& exchange_;
  const RequestContent content_;
  TextDecoder decoder_;  // Holds the text if it was converted.
  std::vector<absl::string_view> records_;
  bool is_batch_ = false;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_AWS_INTAKE_INTAKE_BODY_H_
