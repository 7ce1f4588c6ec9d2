#include "server/delivery/channels/error_line.h"

#include <cstddef>

#include "absl/status/status.h"
#include "absl/strings/escaping.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "nlohmann/json.hpp"
#include "proto/common/records/record_headers.h"
#include "proto/common/text/utf8.h"
#include "server/delivery/channels/record_line.h"
#include "server/delivery/parquet/json_tree.h"
#include "storage/base/status_macros.h"

namespace trireme {
namespace {

constexpr size_t kFailureMessageBytesMax = 1'000;
constexpr size_t kSubSequenceDigits = 6;  // At the end of a FirehoseRecordId.

absl::Status ForeignLine() {
  return absl::DataLossError(
      "it contains a line that is not a rejected record");
}

std::string TextOfField(const JsonTree& tree, absl::string_view name) {
  const JsonNode* const field = tree.root().Find(name);
  return field == nullptr ? "" : std::string(field->text);
}

absl::StatusOr<std::string> ParseHeadersField(const JsonTree& tree) {
  std::string headers;
  const JsonNode* const list = tree.root().Find("headers");
  if (list == nullptr) return headers;
  if (list->kind != JsonNode::Kind::kArray) return ForeignLine();
  for (const JsonNode& header : *list) {
    const JsonNode* const name = header.Find("name");
    const JsonNode* const value = header.Find("value");
    std::string bytes;
    if (name == nullptr || value == nullptr ||
        value->kind != JsonNode::Kind::kString ||
        !absl::Base64Unescape(value->text, &bytes) ||
        !AddHeader({name->text, bytes}, &headers).ok())
      return ForeignLine();
  }
  if (!CheckHeaders(headers).ok()) return ForeignLine();
  return headers;
}

// Reads the fields that both formats have.
absl::StatusOr<RejectedRecord> ParseRejected(absl::string_view line,
                                             absl::string_view data_field,
                                             JsonTree* tree) {
  if (!tree->Parse(line).ok()) return ForeignLine();
  const JsonNode* const data = tree->root().Find(data_field);
  const JsonNode* const sub = tree->root().Find("subSequenceNumber");
  RejectedRecord record;
  if (data == nullptr || data->kind != JsonNode::Kind::kString ||
      !absl::Base64Unescape(data->text, &record.data) ||
      (sub != nullptr &&
       !absl::SimpleAtoi(sub->text, &record.sub_sequence_number.emplace())))
    return ForeignLine();
  record.partition_key = TextOfField(*tree, "partitionKey");
  record.sequence_number = TextOfField(*tree, "sequenceNumber");
  record.is_packed = tree->root().Find("packed") != nullptr;
  return record;
}

}  // namespace

std::string RecordFailure::Message() const {
  const absl::string_view colon = summary.empty() || detail.empty() ? "" : ": ";
  return std::string(Utf8Prefix(ToUtf8(absl::StrCat(summary, colon, detail)),
                                kFailureMessageBytesMax));
}

std::string ErrorLineOf(const ChannelRecord& record, absl::string_view reason) {
  std::string line = "{\"errorMessage\":";
  AppendJsonString(ToUtf8(reason), &line);
  line += record.is_transformed ? ",\"transformed\":true," : ",";
  if (record.is_packed) line += "\"packed\":true,";
  AppendRecordMetadata(record, &line);
  absl::StrAppend(&line, ",\"data\":\"",
                  absl::Base64Escape(record.source.value_or(record.data)),
                  "\"}\n");
  return line;
}

std::string FirehoseErrorLineOf(const ChannelRecord& record,
                                const RecordFailure& failure,
                                const v1::FirehoseDelivery& settings,
                                const Account& account, absl::Time now) {
  using Stage = RecordFailure::Stage;
  const bool is_conversion = failure.stage == Stage::kConversion;
  const uint64_t sub_sequence_number = record.sub_sequence_number.value_or(0);
  nlohmann::ordered_json line = {
      {"attemptsMade", failure.attempts},
      {"arrivalTimestamp", record.arrival_ms},
      {is_conversion ? "lastErrorCode" : "errorCode", failure.code},
      {is_conversion ? "lastErrorMessage" : "errorMessage", failure.Message()},
      {"attemptEndingTimestamp", absl::ToUnixMillis(now)},
      {"rawData", absl::Base64Escape(record.data)}};
  if (failure.stage == Stage::kEndpoint) {
    line["subsequenceNumber"] = sub_sequence_number;
    line["dataId"] =
        FirehoseRecordId(record.sequence_number, sub_sequence_number);
    return line.dump() + "\n";
  }
  line["sequenceNumber"] = record.sequence_number;
  line["subSequenceNumber"] = sub_sequence_number;
  if (is_conversion) {
    line["dataCatalogTable"] = {
        {"catalogId", account.id},
        {"databaseName", settings.conversion().database()},
        {"tableName", settings.conversion().table()},
        {"region", account.region},
        {"versionId", settings.conversion().table_version()}};
  } else {
    // The handler gets it again with a redelivery.
    line["partitionKey"] = ToUtf8(record.partition_key);
  }
  if (record.is_packed) line["packed"] = true;
  if (failure.stage == Stage::kProcessing)
    line["lambdaArn"] = settings.function().arn();
  return line.dump() + "\n";
}

absl::StatusOr<RejectedRecord> ParseErrorLine(absl::string_view line) {
  JsonTree tree;
  ASSIGN_OR_RETURN(RejectedRecord record, ParseRejected(line, "data", &tree));
  for (const char* name : {"errorMessage", "partitionKey", "sequenceNumber"}) {
    if (tree.root().Find(name) == nullptr) return ForeignLine();
  }
  absl::Time arrival;
  if (!absl::ParseTime(absl::RFC3339_full,
                       TextOfField(tree, "approximateArrivalTimestamp"),
                       &arrival, nullptr))
    return ForeignLine();
  ASSIGN_OR_RETURN(record.headers, ParseHeadersField(tree));
  record.reason = TextOfField(tree, "errorMessage");
  record.arrival_ms = absl::ToUnixMillis(arrival);
  record.is_transformed = tree.root().Find("transformed") != nullptr;
  return record;
}

absl::StatusOr<RejectedRecord> ParseFirehoseErrorLine(absl::string_view line) {
  constexpr int64_t kArrivalMsMax = int64_t{1} << 47;
  JsonTree tree;
  ASSIGN_OR_RETURN(RejectedRecord record,
                   ParseRejected(line, "rawData", &tree));
  if (const std::string id = TextOfField(tree, "dataId");
      id.size() > kSubSequenceDigits) {
    record.sequence_number = id.substr(0, id.size() - kSubSequenceDigits);
    if (!absl::SimpleAtoi(id.substr(record.sequence_number.size()),
                          &record.sub_sequence_number.emplace()))
      return ForeignLine();
  }
  // An event has the sequence number without escapes.
  if (record.sequence_number.find_first_not_of("0123456789") !=
          std::string::npos ||
      !absl::SimpleAtoi(TextOfField(tree, "arrivalTimestamp"),
                        &record.arrival_ms) ||
      record.arrival_ms < 0 || record.arrival_ms > kArrivalMsMax)
    return ForeignLine();
  return record;
}

}  // namespace trireme
