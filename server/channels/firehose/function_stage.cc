#include "server/channels/firehose/function_stage.h"

#include <algorithm>
#include <cstddef>
#include <cstdlib>

#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "server/api/request_id.h"
#include "server/api/resource_names.h"
#include "storage/base/status_macros.h"
#include "storage/objects/s3_retries.h"
#include "storage/processes/function_pool.h"

namespace trireme {
namespace {

// For the fields around the records.
constexpr size_t kEventHeadBytesMax = 1'024;
constexpr absl::Duration kInvocationPauseMin = absl::Milliseconds(250);
constexpr absl::Duration kInvocationPauseMax = absl::Seconds(10);

absl::string_view ErrorCodeOf(Invocation::Outcome outcome) {
  if (outcome == Invocation::Outcome::kTimedOut)
    return "Lambda.FunctionRequestTimedOut";
  return outcome == Invocation::Outcome::kResponseTooLarge
             ? "Lambda.InvocationSizeLimitExceeded"
             : "Lambda.FunctionError";
}

}  // namespace

absl::Status FunctionStage::Add(const ChannelRecord& record) {
  const std::string json =
      TransformationRecord(record, !parts_.channel->is_direct_put());
  if (json.size() + kEventHeadBytesMax > kFunctionPayloadBytesMax) {
    return parts_.failed->Add(
        record, {RecordFailure::Stage::kProcessing,
                 "Lambda.InvocationSizeLimitExceeded",
                 absl::StrCat("the record takes ", json.size(),
                              " bytes in an event; the limit of an event is ",
                              kFunctionPayloadBytesMax),
                 /*detail=*/"", /*attempts=*/0});
  }
  const int64_t span_ms = std::max<int64_t>(function_.interval_s(), 1) * 1'000;
  if (!records_.empty() &&
      (records_json_.size() + json.size() > function_.event_bytes() ||
       std::abs(record.arrival_ms - records_[0].arrival_ms) > span_ms))
    RETURN_IF_ERROR(Flush());
  absl::StrAppend(&records_json_, records_.empty() ? "" : ",", json);
  records_.emplace_back(record);
  ids_.push_back(FirehoseRecordId(record.sequence_number,
                                  record.sub_sequence_number.value_or(0)));
  // The records, their JSON, the event, the response and its results.
  event_memory_.Set(5 * records_json_.size());
  return absl::OkStatus();
}

absl::Status FunctionStage::Finish() {
  if (!records_.empty()) RETURN_IF_ERROR(Flush());
  event_memory_.Set(0);
  return next_->Finish();
}

absl::Status FunctionStage::Flush() {
  uint32_t attempts = 0;
  ASSIGN_OR_RETURN(const std::vector<Transformation> results,
                   Transform(&attempts));
  for (size_t i = 0; i < records_.size(); ++i) {
    const Transformation& one = results[i];
    ChannelRecord record = records_[i].view();
    if (one.result == Transformation::Result::kOk) {
      record.data = one.text;
      RETURN_IF_ERROR(next_->Add(record));
    } else if (one.result == Transformation::Result::kDropped) {
      ++*parts_.dropped;
    } else {
      RETURN_IF_ERROR(parts_.failed->Add(
          record, {RecordFailure::Stage::kProcessing, one.error_code,
                   /*summary=*/"", one.text, attempts}));
    }
  }
  records_.clear();
  ids_.clear();
  records_json_.clear();
  return absl::OkStatus();
}

// Names and ARNs have no characters that JSON escapes.
std::string FunctionStage::Event() const {
  const Account& account = parts_.tools->tables->account();
  const std::string source =
      parts_.channel->is_direct_put()
          ? ""
          : absl::StrCat(R"(","sourceKinesisStreamArn":")",
                         StreamArn(account, parts_.stream_name));
  return absl::StrCat(R"({"invocationId":")", RequestId::Random().text(),
                      R"(","deliveryStreamArn":")",
                      DeliveryStreamArn(account, parts_.channel->row.name()),
                      source, R"(","region":")", account.region,
                      R"(","records":[)", records_json_, "]}");
}

absl::StatusOr<std::vector<Transformation>> FunctionStage::Transform(
    uint32_t* attempts) {
  const DeliveryTools& tools = *parts_.tools;
  const S3Retries waits{.stops = UntilUpdated(*parts_.channel, tools)};
  for (absl::Duration pause = kInvocationPauseMin;;
       pause = std::min(2 * pause, kInvocationPauseMax)) {
    ASSIGN_OR_RETURN(const std::shared_ptr<FunctionPool> pool,
                     parts_.handlers->Get(*parts_.channel, tools));
    ASSIGN_OR_RETURN(const Invocation invocation,
                     pool->Invoke(Event(), function_.arn(), tools.stops));
    Transformation failure{Transformation::Result::kFailed,
                           ErrorCodeOf(invocation.outcome), invocation.error};
    ++*attempts;
    if (invocation.outcome == Invocation::Outcome::kSucceeded) {
      absl::StatusOr<std::vector<Transformation>> results =
          ParseTransformations(invocation.response, ids_);
      if (results.ok()) return results;
      failure.error_code = "Lambda.JsonMappingException";
      failure.text = std::string(results.status().message());
    }
    if (*attempts > function_.retries())
      return std::vector<Transformation>(records_.size(), failure);
    const std::string source = "function " + function_.program();
    tools.log_output(source, failure.text);
    tools.report(absl::StrCat(source, " failed with ", failure.error_code));
    RETURN_IF_ERROR(waits.Pause(pause));
  }
}

}  // namespace trireme
