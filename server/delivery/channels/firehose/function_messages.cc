#include "server/delivery/channels/firehose/function_messages.h"

#include <cstddef>

#include "absl/container/flat_hash_map.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "proto/common/text/utf8.h"
#include "server/delivery/channels/held_record.h"
#include "server/delivery/parquet/json_tree.h"
#include "storage/base/sequence_number.h"
#include "storage/base/shard_id.h"

namespace trireme {
namespace {

// Null unless the object has such a field, and it is a string.
const JsonNode* FindString(const JsonNode& object, absl::string_view name) {
  if (object.kind != JsonNode::Kind::kObject) return nullptr;
  const JsonNode* const field = object.Find(name);
  return field != nullptr && field->kind == JsonNode::Kind::kString ? field
                                                                    : nullptr;
}

Transformation FailedTransformation(absl::string_view code,
                                    absl::string_view message) {
  return {Transformation::Result::kFailed, code, std::string(message)};
}

Transformation TransformationOf(const JsonNode& record) {
  const JsonNode* const field = FindString(record, "result");
  const absl::string_view result = field == nullptr ? "" : field->text;
  if (result == "Dropped") return {Transformation::Result::kDropped, "", ""};
  if (result == "ProcessingFailed") {
    return FailedTransformation("Lambda.ProcessingFailedStatus",
                                "the handler returned ProcessingFailed");
  }
  if (result != "Ok") {
    return FailedTransformation(
        "Lambda.InvalidReturnFormat",
        absl::StrCat("the result is '", Utf8Prefix(result, 100),
                     "'; it must be Ok, Dropped or ProcessingFailed"));
  }
  Transformation transformed{Transformation::Result::kOk, "", ""};
  const JsonNode* const data = FindString(record, "data");
  if (data != nullptr && absl::Base64Unescape(data->text, &transformed.text))
    return transformed;
  return FailedTransformation("Lambda.InvalidReturnFormat",
                              "the result is Ok, but data is not base64 text");
}

}  // namespace

std::string TransformationRecord(const ChannelRecord& record,
                                 bool with_metadata) {
  const uint64_t sub_sequence_number = record.sub_sequence_number.value_or(0);
  std::string json = absl::StrCat(
      R"({"recordId":")",
      FirehoseRecordId(record.sequence_number, sub_sequence_number),
      R"(","approximateArrivalTimestamp":)", record.arrival_ms, R"(,"data":")",
      absl::Base64Escape(record.data), "\"");
  if (with_metadata) {
    const ShardIndex shard = SequenceNumber::Parse(record.sequence_number)
                                 .value_or(SequenceNumber())
                                 .shard;
    absl::StrAppend(&json, R"(,"kinesisRecordMetadata":{"shardId":")",
                    ShardIdToString(shard), R"(","sequenceNumber":")",
                    record.sequence_number, R"(","subsequenceNumber":)",
                    sub_sequence_number, R"(,"approximateArrivalTimestamp":)",
                    record.arrival_ms, R"(,"partitionKey":)");
    AppendJsonString(ToUtf8(record.partition_key), &json);
    json += '}';
  }
  json += '}';
  return json;
}

absl::StatusOr<std::vector<Transformation>> ParseTransformations(
    absl::string_view response, absl::Span<const std::string> record_ids) {
  JsonTree tree;
  if (const absl::Status parsed = tree.Parse(response); !parsed.ok()) {
    return absl::InvalidArgumentError(
        absl::StrCat("the handler's response is invalid: ", parsed.message()));
  }
  const JsonNode* const records = tree.root().kind == JsonNode::Kind::kObject
                                      ? tree.root().Find("records")
                                      : nullptr;
  if (records == nullptr || records->kind != JsonNode::Kind::kArray) {
    return absl::InvalidArgumentError(
        "the handler's response must be an object with the list `records`");
  }
  // Null stands for an ID that is repeated.
  absl::flat_hash_map<absl::string_view, const JsonNode*> by_id;
  for (const JsonNode& record : *records) {
    const JsonNode* const id = FindString(record, "recordId");
    if (id == nullptr) continue;
    const auto [entry, is_new] = by_id.emplace(id->text, &record);
    if (!is_new) entry->second = nullptr;
  }
  std::vector<Transformation> results;
  results.reserve(record_ids.size());
  for (const std::string& id : record_ids) {
    const auto found = by_id.find(id);
    if (found == by_id.end()) {
      results.push_back(FailedTransformation(
          "Lambda.MissingRecordId", "the handler did not return the record"));
    } else if (found->second == nullptr) {
      results.push_back(
          FailedTransformation("Lambda.DuplicatedRecordId",
                               "the handler returned the record twice"));
    } else {
      results.push_back(TransformationOf(*found->second));
    }
  }
  return results;
}

}  // namespace trireme
