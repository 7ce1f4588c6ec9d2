// The JSON that a function's worker reads: event source mappings, and the
// responses of handlers. Each is rejected with a typed error, or read as a JSON
// library reads it. An input is tried as it is, and as choices that make both.
#include <cstdint>
#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/types/span.h"
#include "client/cli/lambda/event_source_mapping.h"
#include "client/cli/lambda/handler_response.h"
#include "client/cli/lambda/lambda_event.h"
#include "proto/common/check.h"
#include "tests/fuzz/fuzz_targets.h"
#include "tests/fuzz/input.h"

namespace trireme::cli::lambda_json_fuzz {
namespace {

using Keys = absl::Span<const char* const>;

constexpr const char* kMappingKeys[] = {"BatchSize",
                                        "Enabled",
                                        "FunctionName",
                                        "EventSourceArn",
                                        "StartingPosition",
                                        "StartingPositionTimestamp",
                                        "FilterCriteria",
                                        "Filters",
                                        "Pattern",
                                        "DestinationConfig",
                                        "OnFailure",
                                        "Destination",
                                        "MaximumRecordAgeInSeconds",
                                        "FunctionResponseTypes"};
constexpr const char* kResponseKeys[] = {"state", "st\\u0061te",
                                         "batchItemFailures", "itemIdentifier"};
constexpr const char* kScalars[] = {
    "null",
    "true",
    "-1",
    "60",
    "1e300",
    "\"2\"",
    "\"\\\\\\\"}:,\"",
    "\"AT_TIMESTAMP\"",
    "\"nan\"",
    "\"arn:aws:kinesis:r:1:stream/s/consumer/c\"",
    "\"arn:aws:lambda:r:1:function:f:$LATEST\"",
    "\"arn:aws:s3:::b\""};

std::string Value(Input& input, Keys keys, int depth) {
  const uint64_t kind = depth == 0 ? 1 : depth < 4 ? input.Below(3) : 0;
  if (kind == 0) return kScalars[input.Below(std::size(kScalars))];
  std::string text = kind == 1 ? "{" : "[";
  for (uint64_t i = 0, count = input.Below(3); i < count; ++i) {
    if (i > 0) text += " ,\n";
    if (kind == 1) {
      absl::StrAppend(&text, "\"", keys[input.Below(keys.size())], "\" : ");
    }
    text += Value(input, keys, depth + 1);
  }
  return text + (kind == 1 ? "}" : "]");
}

void CheckMapping(const std::string& text) {
  const auto mapping =
      EventSourceMapping::Parse(text, absl::FromUnixSeconds(1'800'000'000));
  CHECK(mapping.ok() ? client::Validate(mapping->batches).ok()
                     : absl::IsInvalidArgument(mapping.status()));
}

void CheckResponse(const std::string& body, bool is_made) {
  std::vector<client::UserRecord> records = {{{"1"}}, {{"2"}}, {{"3"}}};
  records[0].partition_key = body;
  client::Batch batch = {"s", "x", records};
  const auto plain = HandlerResponse::Parse(body, batch, true);
  CHECK(plain.ok() ? plain->finished <= records.size()
                   : absl::IsInvalidArgument(plain.status()));
  batch.window = client::BatchWindow();
  const auto windowed = HandlerResponse::Parse(body, batch, false);
  const std::string state =
      windowed.ok() ? windowed->state.value_or("missing") : "";
  batch.window = client::BatchWindow{.state = state};
  std::string event;
  EventWriter("a", "b", "c").Write(batch, &event);
  CHECK(nlohmann::json::accept(event));
  if (!is_made) return;
  const auto parsed = nlohmann::json::parse(body);
  CHECK(windowed.ok() == parsed.contains("state"));
  if (windowed.ok() && !parsed["state"].is_null()) {
    CHECK(nlohmann::json::parse(state) == parsed["state"]);
  }
}

void Run(Input input) {
  Input choices = input;
  const std::string given = input.Rest();
  CheckMapping(given);
  CheckResponse(given, false);
  CheckResponse(Value(choices, kResponseKeys, 0), true);
  CheckMapping(Value(choices, kMappingKeys, 0));
}

void Fuzz(const uint8_t* data, size_t size) { Run(Input(data, size)); }

const FuzzTarget kTarget("lambda_json_fuzz", Fuzz);

}  // namespace
}  // namespace trireme::cli::lambda_json_fuzz
