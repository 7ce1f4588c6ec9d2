// The event that a transformation handler receives, and its response
// (docs/guides/firehose.md#transform-records-with-a-lambda-handler).
#ifndef TRIREME_SERVER_DELIVERY_CHANNELS_FIREHOSE_FUNCTION_MESSAGES_H_
#define TRIREME_SERVER_DELIVERY_CHANNELS_FIREHOSE_FUNCTION_MESSAGES_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "server/delivery/channels/channel_record.h"

namespace trireme {

// The JSON object of one record. Only records of a Kinesis stream have
// metadata.
std::string TransformationRecord(const ChannelRecord& record,
                                 bool with_metadata);

struct Transformation {
  enum class Result { kOk, kDropped, kFailed };

  Result result = Result::kFailed;
  absl::string_view error_code = {};  // Of kFailed.
  std::string text;                   // The new data, or the error message.
};

// Returns one result for each ID, and skips results with other IDs.
// InvalidArgument: the response as a whole is invalid.
absl::StatusOr<std::vector<Transformation>> ParseTransformations(
    absl::string_view response, absl::Span<const std::string> record_ids);

}  // namespace trireme

#endif  // TRIREME_SERVER_DELIVERY_CHANNELS_FIREHOSE_FUNCTION_MESSAGES_H_
