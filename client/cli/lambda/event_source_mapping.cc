#include "client/cli/lambda/event_source_mapping.h"

#include <algorithm>
#include <cstdint>
#include <nlohmann/json.hpp>
#include <set>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "client/client_class.h"
#include "client/status_macros.h"
#include "proto/common/filters/event_filter.h"
#include "proto/common/text/closest_word.h"
#include "proto/common/text/time_text.h"
#include "proto/common/text/utf8.h"

namespace trireme::cli {
namespace {

using MappingJson = nlohmann::json;
using client::BatchOptions;

constexpr size_t kMappingBytesMax = 1U << 20;
constexpr int kMappingDepthMax = 16;

template <typename... Parts>
absl::Status BadSetting(const Parts&... parts) {
  return absl::InvalidArgumentError(absl::StrCat(parts...));
}

bool IsResourceName(absl::string_view text, size_t bytes_max) {
  return !text.empty() && text.size() <= bytes_max &&
         std::all_of(text.begin(), text.end(), [](char c) {
           return absl::ascii_isalnum(c) || c == '-' || c == '_' || c == '.';
         });
}

absl::StatusOr<MappingJson> ReadMappingJson(absl::string_view text) {
  if (text.size() > kMappingBytesMax) {
    return BadSetting("the mapping has ", text.size(), " bytes; the limit is ",
                      kMappingBytesMax);
  }
  using Event = MappingJson::parse_event_t;
  absl::Status problem;
  std::vector<std::set<std::string>> keys;
  const auto check = [&](int depth, Event event, const MappingJson& parsed) {
    if (depth > kMappingDepthMax) {
      problem.Update(BadSetting("the mapping is nested more than ",
                                kMappingDepthMax, " levels deep"));
    }
    if (!problem.ok()) return false;
    if (event == Event::object_start) keys.emplace_back();
    if (event == Event::object_end) keys.pop_back();
    if (event == Event::key &&
        !keys.back().insert(parsed.get<std::string>()).second) {
      problem = BadSetting("the mapping sets ", parsed.dump(), " twice");
    }
    return true;
  };
  // The library reports the place of an error only by an exception.
  try {
    MappingJson json = MappingJson::parse(text.begin(), text.end(), check);
    CLIENT_RETURN_IF_ERROR(problem);
    return json;
  } catch (const MappingJson::parse_error& error) {
    const absl::string_view read = text.substr(0, error.byte);
    return BadSetting("the mapping is not valid JSON: syntax error in line ",
                      1 + std::count(read.begin(), read.end(), '\n'),
                      "; give a JSON object, or file://PATH");
  } catch (const MappingJson::exception&) {
    return BadSetting("the mapping has a number that is out of range");
  }
}

// A value in the mapping, which may be absent, and its name for errors.
class Setting {
 public:
  Setting(const MappingJson* value, std::string name)
      : value_(value), name_(std::move(name)) {}

  bool given() const { return value_ != nullptr; }
  const MappingJson& json() const { return *value_; }

  absl::Status Rejected(absl::string_view requirement) const {
    const std::string shown = value_->dump();
    return BadSetting(name_.empty() ? "the mapping" : name_, " is ",
                      Utf8Prefix(shown, 200), "; ", requirement);
  }
  // Adds the setting's name to an error about its value.
  absl::Status Named(const absl::Status& status) const {
    return BadSetting(name_, ": ", status.message());
  }

  Setting Field(const std::string& field) const {
    const bool has = given() && value_->contains(field);
    return {has ? &value_->at(field) : nullptr,
            name_.empty() ? field : absl::StrCat(name_, ".", field)};
  }
  absl::Status CheckFields(const std::vector<std::string>& known) const {
    if (!given()) return absl::OkStatus();
    if (!value_->is_object()) return Rejected("it must be an object");
    std::string problems;
    for (const auto& item : value_->items()) {
      if (std::count(known.begin(), known.end(), item.key()) > 0) continue;
      absl::StrAppend(&problems, problems.empty() ? "" : "\n  ", "the setting ",
                      Field(item.key()).name_, " is not supported; ",
                      Advice(item.key(), known));
    }
    return problems.empty() ? absl::OkStatus() : BadSetting(problems);
  }
  absl::StatusOr<std::vector<Setting>> Elements() const {
    std::vector<Setting> elements;
    if (!given()) return elements;
    if (!value_->is_array()) return Rejected("it must be a list");
    for (const MappingJson& element : *value_) {
      elements.emplace_back(&element,
                            absl::StrCat(name_, "[", elements.size(), "]"));
    }
    return elements;
  }

  // These leave the result as it is if the setting is absent.
  absl::Status Read(bool* result) const {
    if (!given()) return absl::OkStatus();
    if (!value_->is_boolean()) return Rejected("it must be true or false");
    *result = value_->get<bool>();
    return absl::OkStatus();
  }
  absl::Status Read(std::string* result) const {
    if (!given()) return absl::OkStatus();
    if (!value_->is_string()) return Rejected("it must be a string");
    *result = value_->get<std::string>();
    return absl::OkStatus();
  }
  absl::Status Read(int64_t min, int64_t max, int* result) const {
    if (!given()) return absl::OkStatus();
    if (!value_->is_number_integer() ||
        value_->get<double>() < static_cast<double>(min) ||
        value_->get<double>() > static_cast<double>(max)) {
      return Rejected(
          absl::StrCat("it must be an integer from ", min, " to ", max));
    }
    *result = value_->get<int>();
    return absl::OkStatus();
  }
  absl::Status ReadSeconds(absl::Duration min, absl::Duration max,
                           absl::Duration* result) const {
    if (!given()) return absl::OkStatus();
    int seconds = 0;
    CLIENT_RETURN_IF_ERROR(
        Read(absl::ToInt64Seconds(min), absl::ToInt64Seconds(max), &seconds));
    *result = absl::Seconds(seconds);
    return absl::OkStatus();
  }

 private:
  static std::string Advice(const std::string& field,
                            const std::vector<std::string>& known) {
    if (field == "MetricsConfig") {
      return "remove it, and use --metrics-listen for metrics";
    }
    if (field == "ScalingConfig") {
      return "remove it, and use --concurrency to limit the processes";
    }
    const std::optional<std::string> closest = ClosestWord(field, known);
    if (closest.has_value()) return "did you mean " + *closest + "?";
    return "remove it";
  }

  const MappingJson* value_;
  std::string name_;
};

absl::Status ReadBatchSettings(const Setting& all, BatchOptions& to) {
  const absl::Duration zero = absl::ZeroDuration();
  CLIENT_RETURN_IF_ERROR(
      all.Field("BatchSize")
          .Read(1, BatchOptions::kBatchSizeMax, &to.batch_size));
  CLIENT_RETURN_IF_ERROR(all.Field("MaximumBatchingWindowInSeconds")
                             .ReadSeconds(zero,
                                          BatchOptions::kBatchingWindowMax,
                                          &to.batching_window));
  CLIENT_RETURN_IF_ERROR(all.Field("ParallelizationFactor")
                             .Read(1, BatchOptions::kParallelizationFactorMax,
                                   &to.parallelization_factor));
  CLIENT_RETURN_IF_ERROR(
      all.Field("BisectBatchOnFunctionError").Read(&to.bisect_on_error));
  CLIENT_RETURN_IF_ERROR(
      all.Field("MaximumRetryAttempts")
          .Read(-1, BatchOptions::kRetryAttemptsMax, &to.max_retry_attempts));
  CLIENT_RETURN_IF_ERROR(all.Field("TumblingWindowInSeconds")
                             .ReadSeconds(zero,
                                          BatchOptions::kTumblingWindowMax,
                                          &to.tumbling_window));
  const Setting age = all.Field("MaximumRecordAgeInSeconds");
  if (age.given() && age.json().dump() != "-1") {
    const absl::Status read =
        age.ReadSeconds(BatchOptions::kRecordAgeMin,
                        BatchOptions::kRecordAgeMax, &to.max_record_age);
    if (!read.ok()) return BadSetting(read.message(), ", or -1 for no limit");
  }
  CLIENT_ASSIGN_OR_RETURN(const std::vector<Setting> types,
                          all.Field("FunctionResponseTypes").Elements());
  for (const Setting& type : types) {
    if (type.json() != "ReportBatchItemFailures") {
      return type.Rejected("it must be \"ReportBatchItemFailures\"");
    }
    to.report_batch_item_failures = true;
  }
  return absl::OkStatus();
}

absl::Status ReadFilters(const Setting& criteria, BatchOptions& to) {
  CLIENT_RETURN_IF_ERROR(criteria.CheckFields({"Filters"}));
  CLIENT_ASSIGN_OR_RETURN(const std::vector<Setting> filters,
                          criteria.Field("Filters").Elements());
  for (const Setting& filter : filters) {
    CLIENT_RETURN_IF_ERROR(filter.CheckFields({"Pattern"}));
    const Setting pattern = filter.Field("Pattern");
    if (!pattern.given()) return filter.Rejected("it must have a Pattern");
    CLIENT_RETURN_IF_ERROR(pattern.Read(&to.filters.emplace_back()));
  }
  const absl::Status parsed = EventFilter::Parse(to.filters).status();
  return parsed.ok() ? parsed : criteria.Named(parsed);
}

// The forms that the AWS CLI accepts. A time without a zone is in UTC.
std::optional<absl::Time> TimestampOf(const MappingJson& value,
                                      absl::Time now) {
  const std::string text =
      value.is_string() ? value.get<std::string>() : value.dump();
  double seconds = 0;
  if (absl::SimpleAtod(text, &seconds)) {
    return absl::UnixEpoch() +
           absl::Trunc(absl::Seconds(seconds) + absl::Microseconds(500),
                       absl::Milliseconds(1));
  }
  absl::Time time;
  for (const char* const format :
       {"%Y-%m-%d %H:%M:%E*S%Ez", "%Y-%m-%dT%H:%M%Ez", "%E4Y%m%dT%H%M%S%Ez",
        "%a, %d %b %Y %H:%M:%S GMT", "%a, %d %b %Y %H:%M:%S %z"}) {
    if (absl::ParseTime(format, text, &time, nullptr)) return time;
  }
  return ParseTimeText(text, now);
}

absl::Status ReadStart(const Setting& all, absl::Time now,
                       EventSourceMapping& to) {
  const Setting position = all.Field("StartingPosition");
  const Setting timestamp = all.Field("StartingPositionTimestamp");
  std::string type;
  CLIENT_RETURN_IF_ERROR(position.Read(&type));
  if (type == "TRIM_HORIZON") {
    to.from = client::FromTrimHorizon();
  } else if (type == "LATEST") {
    to.from = client::FromLatest();
  } else if (position.given() && type != "AT_TIMESTAMP") {
    return position.Rejected("it must be TRIM_HORIZON, LATEST or AT_TIMESTAMP");
  }
  if (type != "AT_TIMESTAMP") {
    if (!timestamp.given()) return absl::OkStatus();
    return timestamp.Rejected("it requires the StartingPosition AT_TIMESTAMP");
  }
  if (!timestamp.given()) {
    return position.Rejected("it requires a StartingPositionTimestamp");
  }
  const std::optional<absl::Time> time = TimestampOf(timestamp.json(), now);
  if (!time.has_value() || *time < absl::UnixEpoch()) {
    return timestamp.Rejected(
        "it must be Unix seconds, or a time such as 2026-11-23T17:00:00Z");
  }
  if (*time > now) return timestamp.Rejected("it must not be in the future");
  to.from = client::FromTime(*time);
  return absl::OkStatus();
}

absl::Status ReadSource(const Setting& source, EventSourceMapping& to) {
  if (!source.given()) return absl::OkStatus();
  std::string text;
  CLIENT_RETURN_IF_ERROR(source.Read(&text));
  const std::optional<Arn> arn = Arn::Parse(text);
  if (!arn.has_value() || arn->service != "kinesis" ||
      !absl::StartsWith(arn->resource, "stream/")) {
    return source.Rejected(
        "it must be the ARN of a Kinesis stream or of a registered consumer");
  }
  // The search begins after the stream's name, which may be "consumer".
  const size_t name = text.find(":stream/") + sizeof(":stream/") - 1;
  const size_t consumer = text.find("/consumer/", name);
  to.stream_arn = text.substr(0, consumer);
  if (consumer != std::string::npos) to.consumer_arn = text;
  return absl::OkStatus();
}

absl::Status ReadDestination(const Setting& config, bool is_ignored,
                             EventSourceMapping& to) {
  CLIENT_RETURN_IF_ERROR(config.CheckFields({"OnFailure"}));
  const Setting on_failure = config.Field("OnFailure");
  CLIENT_RETURN_IF_ERROR(on_failure.CheckFields({"Destination"}));
  const Setting destination = on_failure.Field("Destination");
  std::string text;
  CLIENT_RETURN_IF_ERROR(destination.Read(&text));
  if (text.empty() || is_ignored) return absl::OkStatus();
  absl::StatusOr<OnFailure> parsed = OnFailure::Parse(text);
  if (!parsed.ok()) {
    return BadSetting(destination.Named(parsed.status()).message(),
                      "; to leave the mapping as it is, pass that destination "
                      "in --on-failure");
  }
  to.on_failure = *std::move(parsed);
  return absl::OkStatus();
}

absl::Status ReadFunction(const Setting& name, EventSourceMapping& to) {
  if (!name.given()) return absl::OkStatus();
  std::string text;
  CLIENT_RETURN_IF_ERROR(name.Read(&text));
  absl::StatusOr<FunctionName> parsed = FunctionName::Parse(text);
  if (!parsed.ok()) return name.Named(parsed.status());
  to.function = *std::move(parsed);
  return absl::OkStatus();
}

// Turns the output of GetEventSourceMapping into the settings that made it.
void DropDescription(MappingJson& mapping) {
  if (!mapping.contains("UUID") || !mapping.contains("FunctionArn")) return;
  mapping.emplace("FunctionName", MappingJson(mapping.at("FunctionArn")));
  // The state is that of the mapping on AWS, which is disabled for a move.
  for (const char* const field :
       {"EventSourceMappingArn", "FunctionArn", "LastModified",
        "LastProcessingResult", "State", "StateTransitionReason", "UUID"}) {
    mapping.erase(field);
  }
}

}  // namespace

std::optional<Arn> Arn::Parse(absl::string_view text) {
  const std::vector<std::string> parts =
      absl::StrSplit(text, absl::MaxSplits(':', 5));
  if (parts.size() != 6 || parts[0] != "arn") return std::nullopt;
  return Arn{parts[1], parts[2], parts[3], parts[4], parts[5]};
}

absl::StatusOr<FunctionName> FunctionName::Parse(absl::string_view text) {
  std::vector<std::string> parts = absl::StrSplit(text, ':');
  FunctionName function;
  const bool is_arn = parts.size() >= 7 && parts[0] == "arn" &&
                      parts[2] == "lambda" && parts[5] == "function";
  if (is_arn) {
    function.region = parts[3];
    parts.erase(parts.begin(), parts.begin() + 4);
  }
  if (parts.size() >= 3 && parts[1] == "function") {
    function.account = parts[0];
    parts.erase(parts.begin(), parts.begin() + 2);
  }
  function.name = parts[0];
  if (parts.size() > 1) function.qualifier = parts[1];
  if (parts.size() > 2 || !IsResourceName(function.name, 64) ||
      (parts.size() == 2 &&
       !IsResourceName(absl::StripPrefix(function.qualifier, "$"), 128)) ||
      !IsResourceName("a" + function.region + function.account, 64)) {
    return BadSetting("'", text,
                      "' is not a function's name or ARN; a name has 1 to 64 "
                      "letters, digits, hyphens, underscores and periods");
  }
  return function;
}

std::string FunctionName::ArnBeside(const Arn& stream) const {
  return absl::StrCat("arn:", stream.partition,
                      ":lambda:", region.empty() ? stream.region : region, ":",
                      account.empty() ? stream.account : account,
                      ":function:", name, qualifier.empty() ? "" : ":",
                      qualifier);
}

absl::StatusOr<OnFailure> OnFailure::Parse(absl::string_view text) {
  constexpr char kAlternatives[] =
      "use the ARN of a stream, which a queue can read, or of an S3 bucket";
  if (IsResourceName(text, 128)) {
    return OnFailure{.stream_name = std::string(text)};
  }
  if (absl::StartsWith(text, "s3://")) {
    return OnFailure{.bucket_url = std::string(text)};
  }
  const Arn arn = Arn::Parse(text).value_or(Arn());
  absl::string_view resource = arn.resource;
  if (arn.service == "kinesis" && absl::ConsumePrefix(&resource, "stream/") &&
      IsResourceName(resource, 128)) {
    return OnFailure{std::string(resource), std::string(text)};
  }
  if (arn.service == "s3" && !resource.empty() && arn.account.empty()) {
    return OnFailure{.bucket_url = absl::StrCat("s3://", resource)};
  }
  if (arn.service == "sqs" || arn.service == "sns") {
    return BadSetting(absl::AsciiStrToUpper(arn.service),
                      " destinations are not supported; ", kAlternatives);
  }
  return BadSetting("'", text, "' is not a supported destination; ",
                    kAlternatives);
}

absl::StatusOr<EventSourceMapping> EventSourceMapping::Parse(
    absl::string_view json, absl::Time now, bool ignores_destination) {
  CLIENT_ASSIGN_OR_RETURN(MappingJson parsed, ReadMappingJson(json));
  DropDescription(parsed);
  const Setting all(&parsed, "");
  CLIENT_RETURN_IF_ERROR(all.CheckFields(
      {"BatchSize", "BisectBatchOnFunctionError", "DestinationConfig",
       "Enabled", "EventSourceArn", "FilterCriteria", "FunctionName",
       "FunctionResponseTypes", "MaximumBatchingWindowInSeconds",
       "MaximumRecordAgeInSeconds", "MaximumRetryAttempts",
       "ParallelizationFactor", "StartingPosition", "StartingPositionTimestamp",
       "Tags", "TumblingWindowInSeconds"}));
  EventSourceMapping mapping;
  CLIENT_RETURN_IF_ERROR(all.Field("Enabled").Read(&mapping.enabled));
  CLIENT_RETURN_IF_ERROR(ReadFunction(all.Field("FunctionName"), mapping));
  CLIENT_RETURN_IF_ERROR(ReadSource(all.Field("EventSourceArn"), mapping));
  CLIENT_RETURN_IF_ERROR(ReadStart(all, now, mapping));
  CLIENT_RETURN_IF_ERROR(ReadBatchSettings(all, mapping.batches));
  CLIENT_RETURN_IF_ERROR(
      ReadFilters(all.Field("FilterCriteria"), mapping.batches));
  CLIENT_RETURN_IF_ERROR(ReadDestination(all.Field("DestinationConfig"),
                                         ignores_destination, mapping));
  // Tags only label the mapping in an AWS account.
  const Setting tags = all.Field("Tags");
  if (tags.given() && !tags.json().is_object())
    return tags.Rejected("it must be an object");
  return mapping;
}

}  // namespace trireme::cli
