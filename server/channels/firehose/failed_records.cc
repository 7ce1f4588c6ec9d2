#include "server/channels/firehose/failed_records.h"

#include <array>
#include <cstddef>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "nlohmann/json.hpp"
#include "server/channels/firehose/held_record.h"
#include "storage/text/utf8.h"

namespace trireme {
namespace {

constexpr size_t kFailureMessageBytesMax = 1'000;
// By RecordFailure::Stage.
constexpr std::array<absl::string_view, 4> kErrorOutputTypes = {
    "decompression-failed", "processing-failed", "format-conversion-failed",
    "http-endpoint-failed"};

}  // namespace

absl::Status FailedRecords::Add(const ChannelRecord& record,
                                const RecordFailure& failure) {
  using Stage = RecordFailure::Stage;
  const auto join = [](absl::string_view head, absl::string_view tail) {
    return absl::StrCat(head, head.empty() || tail.empty() ? "" : ": ", tail);
  };
  const std::string message(Utf8Prefix(
      ToUtf8(join(failure.summary, failure.detail)), kFailureMessageBytesMax));
  if (count_++ == 0) {
    first_reason_ = join(failure.code, failure.summary);
    if (!failure.detail.empty()) tools_.log_output(failure.code, message);
  }
  const bool is_conversion = failure.stage == Stage::kConversion;
  const uint64_t sub_sequence_number = record.sub_sequence_number.value_or(0);
  nlohmann::ordered_json line = {
      {"attemptsMade", failure.attempts},
      {"arrivalTimestamp", record.arrival_ms},
      {is_conversion ? "lastErrorCode" : "errorCode", failure.code},
      {is_conversion ? "lastErrorMessage" : "errorMessage", message},
      {"attemptEndingTimestamp",
       absl::ToUnixMillis(tools_.tables->clock()->WallNow())},
      {"rawData", absl::Base64Escape(record.data)}};
  if (is_conversion) {
    const Account& account = tools_.tables->account();
    line["sequenceNumber"] = record.sequence_number;
    line["subSequenceNumber"] = sub_sequence_number;
    line["dataCatalogTable"] = {
        {"catalogId", account.id},
        {"databaseName", settings_.conversion().database()},
        {"tableName", settings_.conversion().table()},
        {"region", account.region},
        {"versionId", settings_.conversion().table_version()}};
  } else if (failure.stage == Stage::kEndpoint) {
    line["subsequenceNumber"] = sub_sequence_number;
    line["dataId"] =
        FirehoseRecordId(record.sequence_number, sub_sequence_number);
  } else if (failure.stage == Stage::kProcessing && settings_.has_function()) {
    line["lambdaArn"] = settings_.function().arn();
  }
  return objects_->WriteError(
      kErrorOutputTypes.at(static_cast<size_t>(failure.stage)),
      line.dump() + "\n");
}

}  // namespace trireme
