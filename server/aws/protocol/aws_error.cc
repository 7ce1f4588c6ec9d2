#include "server/aws/protocol/aws_error.h"

#include <utility>

#include "proto/common/text/utf8.h"
#include "server/aws/protocol/message_writer.h"
#include "server/base/api/error_map.h"
#include "storage/base/errors.h"

namespace trireme {

AwsError ToAwsError(const absl::Status& status, absl::string_view request_id) {
  ErrorDescription error = DescribeError(status, request_id);
  switch (ReasonOf(status)) {
    case ErrorReason::kInternalFailure:
    case ErrorReason::kOutcomeUnknown:
      return {500, "InternalFailureException", std::move(error.message)};
    case ErrorReason::kOverloaded:
    case ErrorReason::kNoLeader:
    case ErrorReason::kDiskFull:
    case ErrorReason::kShardSealed:
    case ErrorReason::kNodeStarting:
    case ErrorReason::kNodeRetired:
    case ErrorReason::kTierUnavailable:
      return {503, "ServiceUnavailableException", std::move(error.message)};
    case ErrorReason::kNone:
      if (error.code == absl::StatusCode::kUnavailable) {
        return {503, "ServiceUnavailableException", std::move(error.message)};
      }
      return {500, "InternalFailureException", std::move(error.message)};
    default:
      return {400, std::move(error.reason), std::move(error.message)};
  }
}

std::string EncodeError(MessageFormat format, const AwsError& error) {
  MessageWriter writer(format);
  writer.BeginMap();
  writer.Key("__type").String(error.code);
  if (!error.message.empty()) {
    // These have it with a capital letter
    // (docs/reference/contract.md#validation).
    writer.Key(error.code == "SerializationException" ? "Message" : "message")
        .String(ToUtf8(error.message));
  }
  writer.EndMap();
  return writer.Take();
}

}  // namespace trireme
