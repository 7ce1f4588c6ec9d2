// AwsCall is one call of an AWS client whose service and operation are known
// and whose signature is in order: its body and how to answer it, in the
// client's own encoding.
//
// Shared by those who answer it; any thread may. Each is answered once.
#ifndef TRIREME_SERVER_AWS_PROTOCOL_AWS_CALL_H_
#define TRIREME_SERVER_AWS_PROTOCOL_AWS_CALL_H_

#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/string_view.h"
#include "nlohmann/json.hpp"
#include "proto/common/http/http_exchange.h"
#include "server/access/caller.h"
#include "server/aws/protocol/aws_error.h"
#include "server/aws/protocol/message_format.h"
#include "server/aws/protocol/put_records_scanner.h"
#include "server/base/api/task.h"
#include "server/base/metrics/call_metrics.h"

namespace trireme {

class AwsCall {
 public:
  // `content_type` is the request's, and the answer's.
  AwsCall(std::shared_ptr<HttpExchange> exchange, absl::string_view operation,
          absl::string_view content_type, MessageFormat format,
          std::vector<HttpHeader> headers)
      : exchange_(std::move(exchange)),
        operation_(operation),
        content_type_(content_type),
        format_(format),
        headers_(std::move(headers)) {}

  const std::string& operation() const { return operation_; }
  MessageFormat format() const { return format_; }
  absl::string_view request_id() const {
    return FindHeader(headers_, "x-amzn-requestid");
  }
  // Makes message() of the request's body, or says why it is none. From within
  // Serve.
  std::optional<AwsError> ReadMessage();
  nlohmann::json& message() { return message_; }
  // Those of a PutRecords, unless they are in message() (ScanPutRecords).
  ScannedRecords& scanned_records() { return scanned_records_; }
  const Caller& caller() const { return caller_; }
  // Before the call is given to its service.
  void set_caller(Caller caller) { caller_ = std::move(caller); }
  const std::shared_ptr<HttpExchange>& exchange() { return exchange_; }

  // From now on it takes time, which ends with the answer, or with its head.
  void Measure(OperationMetrics* metrics) { timer_ = CallTimer(metrics); }

  // Goes with the answer; before it.
  void AddHeader(HttpHeader header) { headers_.push_back(std::move(header)); }
  // 200 with an encoded message; an empty one for operations without output.
  void Respond(absl::Cord message);
  void Fail(const AwsError& error);
  // An error whose body the service has made; `error` may have no name then.
  void Fail(const AwsError& error, std::string message);
  // The head of an answer in pieces.
  HttpResponse StreamHead(absl::string_view content_type) const;

 private:
  const std::shared_ptr<HttpExchange> exchange_;
  const std::string operation_;
  const std::string content_type_;
  const MessageFormat format_;
  // Owned by who answers the call.
  std::vector<HttpHeader> headers_;  // Of every answer: request ids.
  nlohmann::json message_;
  ScannedRecords scanned_records_;
  Caller caller_;
  CallTimer timer_;
};

// One of the services that an endpoint offers.
class AwsApi {
 public:
  virtual ~AwsApi() = default;
  // As in X-Amz-Target: "Kinesis_20131202".
  virtual absl::string_view target_prefix() const = 0;
  virtual bool Has(absl::string_view operation) const = 0;
  // What to say of an operation that it does not have; may be nothing.
  virtual std::string WhyNot(absl::string_view operation) const = 0;
  // Starts on a connection's thread; must not block.
  virtual Task<> Run(std::shared_ptr<AwsCall> call) = 0;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_AWS_PROTOCOL_AWS_CALL_H_
