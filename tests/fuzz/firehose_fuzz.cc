// What a delivery stream reads: the responses of handlers and endpoints,
// prefixes, URLs, and the settings of a destination. Each input is given to all
// parsers as it is, and is also read as the choices that build a likelier one.
#include <array>
#include <cstddef>
#include <cstdint>
#include <iterator>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "proto/common/check.h"
#include "server/aws/firehose/delivery_plan.h"
#include "server/aws/firehose/destination_settings.h"
#include "server/delivery/channels/firehose/endpoint_access.h"
#include "server/delivery/channels/firehose/endpoint_stage.h"
#include "server/delivery/channels/firehose/firehose_keys.h"
#include "server/delivery/channels/firehose/function_messages.h"
#include "tests/fuzz/fuzz_targets.h"
#include "tests/fuzz/input.h"

namespace trireme::firehose_fuzz {
namespace {

using nlohmann::json;

constexpr const char* kResponse = R"({"requestId": "a", "errorMessage": "no",
  "records": [{"recordId": "a", "result": "Ok", "data": "eA=="},
              {"recordId": "b", "result": "Dropped"}]})";
constexpr const char* kS3Settings = R"({"ExtendedS3DestinationConfiguration": {
  "RoleARN": "arn:aws:iam::000000000000:role/r", "BucketARN": "arn:aws:s3:::b",
  "BufferingHints": {"SizeInMBs": 64}, "S3BackupMode": "Disabled",
  "ProcessingConfiguration": {"Processors": [{"Type": "Lambda", "Parameters": [
    {"ParameterName": "LambdaArn",
     "ParameterValue": "arn:aws:lambda:r:0:function:f"},
    {"ParameterName": "NumberOfRetries", "ParameterValue": "1"}]}]},
  "DataFormatConversionConfiguration": {
    "SchemaConfiguration": {"DatabaseName": "d", "TableName": "t"},
    "InputFormatConfiguration": {"Deserializer": {
      "OpenXJsonSerDe": {"ColumnToJsonKeyMappings": {"a": "b"}}}},
    "OutputFormatConfiguration": {"Serializer": {
      "ParquetSerDe": {"Compression": "GZIP"}}}}}})";
constexpr const char* kHttpSettings = R"({
  "HttpEndpointDestinationConfiguration": {"S3BackupMode": "AllData",
    "EndpointConfiguration": {"Url": "https://a.example", "AccessKey": "k"},
    "RequestConfiguration": {"CommonAttributes": [
      {"AttributeName": "a", "AttributeValue": "b"}]},
    "S3Configuration": {"RoleARN": "arn:aws:iam::000000000000:role/r",
                        "BucketARN": "arn:aws:s3:::b"}}})";
constexpr const char* kValues =
    R"([null, true, 0, -1, 1.5, 1e30, [], {}, [null],
  [[]], "", "a", "b", "Ok", "Enabled", "nan", "1e99", "\r\n", "\u00e9"])";
constexpr auto kPieces = std::to_array<absl::string_view>(
    {"a", "/", ".", "..", "'", "}", "?", "%2e", "\n", "yyyy",
     "!{timestamp:", "!{timestamp:'.'}", "!{timestamp:MM/dd}",
     "!{firehose:random-string}", "!{firehose:error-output-type}"});

std::string SomePath(Input& input) {
  std::string path;
  for (uint64_t n = input.Byte() % 7; n > 0; --n)
    absl::StrAppend(&path, kPieces[input.Byte() % kPieces.size()]);
  return path;
}

// The valid document, with up to two values replaced.
std::string Altered(const char* valid, Input& input) {
  const json values = json::parse(kValues);
  json document = json::parse(valid);
  for (uint64_t n = input.Byte() % 3; n > 0; --n) {
    json* node = &document;
    while (node->is_structured() && !node->empty() && input.Mostly(6)) {
      node = &*std::next(node->begin(),
                         static_cast<int>(input.Below(node->size())));
    }
    *node = values[input.Below(values.size())];
  }
  return document.dump();
}

// A record is delivered or dropped only if another parser finds that result.
void CheckHandlerResponse(const std::string& text) {
  const std::vector<std::string> ids = {"a", "b"};
  const auto results = ParseTransformations(text, ids);
  if (!results.ok()) return;
  CHECK(results->size() == ids.size());
  for (const Transformation& one : *results) {
    CHECK(one.error_code.empty() !=
          (one.result == Transformation::Result::kFailed));
  }
  const json response = json::parse(text, nullptr, /*allow_exceptions=*/false);
  // The parsers differ in which of two fields with one name they keep.
  if (response.dump() != text) return;
  for (size_t i = 0; i < ids.size(); ++i) {
    const Transformation& one = (*results)[i];
    if (one.result == Transformation::Result::kFailed) continue;
    const auto has_id = [&](const json& record) {
      return record.contains("recordId") && record["recordId"] == ids[i];
    };
    CHECK(absl::c_count_if(response["records"], has_id) == 1);
    const json& record = *absl::c_find_if(response["records"], has_id);
    const bool is_ok = one.result == Transformation::Result::kOk;
    CHECK(record["result"] == (is_ok ? "Ok" : "Dropped"));
    std::string data;
    CHECK(!is_ok ||
          (absl::Base64Unescape(record["data"].get<std::string>(), &data) &&
           data == one.text));
  }
}

void CheckEndpointResponse(const std::string& text) {
  const std::optional<RecordFailure> failure =
      FailureOfResponse({500, {}, text}, "a");
  CHECK(failure && IsValidHeaderValue(failure->summary + failure->detail));
  const json response = json::parse(text, nullptr, /*allow_exceptions=*/false);
  const bool is_acknowledged = !FailureOfResponse({200, {}, text}, "a");
  if (response.dump() != text) return;
  CHECK(is_acknowledged ==
        (response.contains("requestId") && response["requestId"] == "a"));
}

// No accepted prefix leads out of the bucket.
void CheckPrefixes(const std::string& prefix, const std::string& error_prefix) {
  v1::FirehoseBucket bucket;
  bucket.set_prefix(prefix);
  bucket.set_error_prefix(error_prefix);
  if (!CheckFirehoseKeys(bucket, "s").ok()) return;
  for (const absl::string_view type : {"", "processing-failed"}) {
    const absl::StatusOr<std::string> key =
        NewFirehoseKey(bucket, {"s", 1, absl::UnixEpoch(), "", type});
    CHECK(key.ok() && key->size() <= 1'024 && IsValidHeaderValue(*key));
    CHECK(absl::StrContains(*key, type));
    // A redelivery finds every error object.
    CHECK(type.empty() ||
              (IsFirehoseErrorKey(bucket, "s", type, *key) &&
               absl::StartsWith(*key, *FirehoseErrorDirectory(bucket, type))),
          *key);
    IsFirehoseErrorKey(bucket, "s", type, prefix);
    for (const absl::string_view segment : absl::StrSplit(*key, '/'))
      CHECK(!segment.empty() && segment != "." && segment != "..");
  }
}

void CheckUrl(const std::string& rest) {
  ChannelPlaces places;
  places.endpoints = {{"https://a.example"}};
  const std::string url = "https://a.example" + rest;
  if (!FindAllowedEndpoint(places, url).ok()) return;
  CHECK(HostOfUrl(url) == "a.example");
  CHECK(!absl::StrContains(url.substr(0, url.find('?')), "/.."));
}

// What is stored can be read again, and means the same.
void CheckSettings(const std::string& text) {
  const auto settings = DestinationSettings::Parse(text);
  if (!settings.ok()) return;
  MessageWriter writer(MessageFormat::kJson);
  writer.BeginMap();
  settings->Describe(&writer);
  writer.EndMap();
  CHECK(json::accept(writer.Take()));
  const auto stored = DestinationSettings::Parse(settings->Serialize());
  CHECK(stored.ok() && !stored->access_key());
  CHECK(stored->Serialize() == settings->Serialize());
  const auto plan = PlanDelivery(*settings, Account());
  if (!plan.ok()) return;
  CHECK(plan->firehose.delivery().buffer_bytes() > 0);
  CHECK(IsValidHeaderValue(
      plan->firehose.delivery().endpoint().common_attributes()));
}

void Fuzz(const uint8_t* bytes, size_t size) {
  const std::string text(reinterpret_cast<const char*>(bytes), size);
  Input input(bytes, size);
  for (const std::string& response : {text, Altered(kResponse, input)}) {
    CheckHandlerResponse(response);
    CheckEndpointResponse(response);
  }
  for (const std::string& path : {text, SomePath(input)}) {
    CheckPrefixes(path, SomePath(input));
    CheckUrl(path);
  }
  CheckSettings(text);
  CheckSettings(Altered(kS3Settings, input));
  CheckSettings(Altered(kHttpSettings, input));
}

const FuzzTarget kTarget("firehose_fuzz", Fuzz);

}  // namespace
}  // namespace trireme::firehose_fuzz
