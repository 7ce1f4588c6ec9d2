#include "server/channels/error_line.h"

#include "absl/status/status.h"
#include "absl/strings/escaping.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "server/channels/record_line.h"
#include "server/parquet/json_tree.h"
#include "storage/text/utf8.h"

namespace trireme {

std::string ErrorFieldsOf(const ChannelRecord& record) {
  std::string fields;
  AppendRecordMetadata(record, &fields);
  absl::StrAppend(&fields, ",\"data\":\"", absl::Base64Escape(record.data),
                  "\"");
  return fields;
}

std::string ErrorFieldsOfTransformed(absl::string_view line,
                                     int64_t arrival_ms) {
  return absl::StrCat("\"transformed\":true,",
                      ErrorFieldsOf({.arrival_ms = arrival_ms, .data = line}));
}

std::string ErrorLineOf(absl::string_view fields, absl::string_view reason) {
  std::string line = "{\"errorMessage\":";
  AppendJsonString(ToUtf8(reason), &line);
  absl::StrAppend(&line, ",", fields, "}\n");
  return line;
}

absl::StatusOr<RejectedRecord> ParseErrorLine(absl::string_view line) {
  absl::Status foreign =
      absl::DataLossError("it contains a line that is not a rejected record");
  JsonTree tree;
  if (!tree.Parse(line).ok()) return foreign;
  const JsonNode* const key = tree.root().Find("partitionKey");
  const JsonNode* const number = tree.root().Find("sequenceNumber");
  const JsonNode* const time = tree.root().Find("approximateArrivalTimestamp");
  const JsonNode* const data = tree.root().Find("data");
  const JsonNode* const reason = tree.root().Find("errorMessage");
  RejectedRecord record;
  absl::Time arrival;
  if (reason == nullptr || key == nullptr || number == nullptr ||
      time == nullptr || data == nullptr ||
      data->kind != JsonNode::Kind::kString ||
      !absl::Base64Unescape(data->text, &record.data) ||
      !absl::ParseTime(absl::RFC3339_full, time->text, &arrival, nullptr))
    return foreign;
  record.reason = std::string(reason->text);
  record.partition_key = std::string(key->text);
  record.sequence_number = std::string(number->text);
  record.arrival_ms = absl::ToUnixMillis(arrival);
  record.is_transformed = tree.root().Find("transformed") != nullptr;
  if (const JsonNode* const sub = tree.root().Find("subSequenceNumber")) {
    if (!absl::SimpleAtoi(sub->text, &record.sub_sequence_number.emplace()))
      return foreign;
  }
  return record;
}

}  // namespace trireme
