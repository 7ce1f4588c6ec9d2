// The settings of a Lambda event source mapping for Kinesis, read from the JSON
// of CreateEventSourceMapping (docs/guides/lambda.md#settings).
#ifndef TRIREME_CLIENT_CLI_LAMBDA_EVENT_SOURCE_MAPPING_H_
#define TRIREME_CLIENT_CLI_LAMBDA_EVENT_SOURCE_MAPPING_H_

#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "client/batch_options.h"
#include "trireme/v1/records.pb.h"

namespace trireme::cli {

struct Arn {
  std::string partition;
  std::string service;
  std::string region;
  std::string account;
  std::string resource;

  static std::optional<Arn> Parse(absl::string_view text);
};

struct FunctionName {
  std::string name;
  std::string qualifier;  // A version or an alias; may be empty.
  std::string region;     // These two are empty unless they were given.
  std::string account;

  // Accepts a name, an ARN or a partial ARN. Errors: InvalidArgument.
  static absl::StatusOr<FunctionName> Parse(absl::string_view text);
  // The stream supplies the parts that were not given.
  std::string ArnBeside(const Arn& stream) const;
};

// Where discarded batches are reported: a stream or a bucket.
struct OnFailure {
  std::string stream_name;
  std::string stream_arn;  // Empty if only the name was given.
  std::string bucket_url;  // s3://BUCKET[/PREFIX]

  // Accepts an ARN, a stream's name or an s3:// URL. Errors: InvalidArgument.
  static absl::StatusOr<OnFailure> Parse(absl::string_view text);
};

struct EventSourceMapping {
  bool enabled = true;
  std::optional<FunctionName> function;
  std::string stream_arn;    // Empty: not given.
  std::string consumer_arn;  // Empty: no enhanced fan-out.
  std::optional<v1::StartingPosition> from;
  std::optional<OnFailure> on_failure;
  client::BatchOptions batches;

  // Errors: InvalidArgument, which names the setting.
  static absl::StatusOr<EventSourceMapping> Parse(
      absl::string_view json, absl::Time now, bool ignores_destination = false);
};

}  // namespace trireme::cli

#endif  // TRIREME_CLIENT_CLI_LAMBDA_EVENT_SOURCE_MAPPING_H_
