#include "server/delivery/channels/firehose/function_stage.h"

#include <algorithm>
#include <cstdint>
#include <cstdlib>
#include <optional>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "proto/common/backoff.h"
#include "proto/common/processes/function_pool.h"
#include "server/base/api/request_id.h"
#include "server/base/api/resource_names.h"
#include "server/delivery/channels/background_job.h"
#include "server/delivery/channels/firehose/function_messages.h"
#include "server/delivery/channels/firehose/handler_processes.h"
#include "server/delivery/channels/held_record.h"
#include "storage/base/status_macros.h"

namespace trireme {
namespace {

// For the fields around the records.
constexpr size_t kEventHeadBytesMax = 1'024;
// The records, their JSON, the event, the response and its results.
constexpr size_t kEventCopies = 5;
// Small events are charged as much, which bounds the number of processes.
constexpr size_t kChargedEventBytesMin = 1U << 20;
// No new call starts while a batch ends, so a backlog gives it several rounds.
constexpr size_t kRoundsOfCalls = 4;

RecordFailure FailureOfInvocation(const Invocation& invocation) {
  absl::string_view code = "Lambda.FunctionError";
  if (invocation.outcome == Invocation::Outcome::kTimedOut)
    code = "Lambda.FunctionRequestTimedOut";
  if (invocation.outcome == Invocation::Outcome::kResponseTooLarge)
    code = "Lambda.InvocationSizeLimitExceeded";
  // The text about a crash is ours, and other texts may be the handler's.
  RecordFailure failure{RecordFailure::Stage::kProcessing, code, "", ""};
  (invocation.has_crashed ? failure.summary : failure.detail) =
      invocation.error;
  return failure;
}

}  // namespace

struct FunctionStage::Call {
  explicit Call(BatchMemory* batch_memory) : memory(batch_memory) {}

  std::vector<HeldRecord> records;
  std::vector<std::string> ids;
  std::string records_json;
  size_t charged_min = 0;
  BatchMemory::Charge memory;

  // The call's thread sets these.
  absl::Status status;
  uint32_t attempts = 0;
  std::vector<Transformation> results;
  std::optional<RecordFailure> failure;  // Of all records, without results.
  BackgroundJob job;
};

FunctionStage::FunctionStage(BatchParts* batch, RecordStage* next)
    : batch_(*batch),
      next_(*next),
      function_(batch->channel.firehose()->function()),
      tools_(batch->tools) {
  tools_.stops = [this] { return is_ending_ || batch_.tools.stops(); };
}

FunctionStage::~FunctionStage() { is_ending_ = true; }

size_t FunctionStage::call_bytes() const {
  return kEventCopies *
         std::max({size_t{function_.event_bytes()},
                   batch_.handlers->response_bytes(), kChargedEventBytesMin});
}

// The calls leave half of the budget to other work.
size_t FunctionStage::calls_max() const {
  return std::clamp<size_t>(tools_.memory->capacity() / 2 / call_bytes(), 1,
                            batch_.handlers->concurrency());
}

bool FunctionStage::Takes(int64_t /*arrival_ms*/) const {
  // An event has its records in base64, and some metadata.
  const uint64_t event_data_bytes = uint64_t{function_.event_bytes()} * 2 / 3;
  return batch_.bytes < batch_.channel.firehose()->buffer_bytes() ||
         batch_.bytes < kRoundsOfCalls * calls_max() * event_data_bytes;
}

absl::Status FunctionStage::Add(const ChannelRecord& record) {
  const std::string json =
      TransformationRecord(record, !batch_.channel.is_direct_put());
  if (json.size() + kEventHeadBytesMax > kFunctionPayloadBytesMax) {
    return batch_.Reject(
        record, {RecordFailure::Stage::kProcessing,
                 "Lambda.InvocationSizeLimitExceeded",
                 absl::StrCat("the record takes ", json.size(),
                              " bytes in an event; the limit of an event is ",
                              kFunctionPayloadBytesMax),
                 /*detail=*/"", /*attempts=*/0});
  }
  const int64_t span_ms = std::max<int64_t>(function_.interval_s(), 1) * 1'000;
  if (unsent_ != nullptr &&
      (unsent_->records_json.size() + json.size() > function_.event_bytes() ||
       std::abs(record.arrival_ms - unsent_->records[0].arrival_ms) > span_ms))
    SendEvent();
  if (unsent_ == nullptr) RETURN_IF_ERROR(BeginEvent());
  Call& call = *unsent_;
  absl::StrAppend(&call.records_json, call.records.empty() ? "" : ",", json);
  call.records.emplace_back(record);
  call.ids.push_back(FirehoseRecordId(record.sequence_number,
                                      record.sub_sequence_number.value_or(0)));
  call.memory.Set(
      std::max(call.charged_min, kEventCopies * call.records_json.size()));
  return absl::OkStatus();
}

absl::Status FunctionStage::BeginEvent() {
  unsent_ = std::make_unique<Call>(tools_.memory);
  const size_t bytes = call_bytes();
  // The only call runs in any case.
  while (!sent_.empty()) {
    if (sent_.size() < calls_max() && unsent_->memory.TrySet(bytes)) {
      unsent_->charged_min = bytes;
      break;
    }
    RETURN_IF_ERROR(PassOnOldest());
  }
  return absl::OkStatus();
}

void FunctionStage::SendEvent() {
  Call* const call = sent_.emplace_back(std::move(unsent_)).get();
  call->job.Start("transform",
                  [this, call] { call->status = Transform(call); });
}

absl::Status FunctionStage::Finish() {
  if (unsent_ != nullptr) SendEvent();
  while (!sent_.empty()) RETURN_IF_ERROR(PassOnOldest());
  return absl::OkStatus();
}

absl::Status FunctionStage::PassOnOldest() {
  const std::unique_ptr<Call> call = std::move(sent_.front());
  sent_.pop_front();
  call->job.Join();
  RETURN_IF_ERROR(call->status);
  for (size_t i = 0; i < call->records.size(); ++i) {
    ChannelRecord record = call->records[i].view();
    if (call->failure) {
      RETURN_IF_ERROR(batch_.Reject(record, *call->failure));
      continue;
    }
    const Transformation& one = call->results[i];
    if (one.result == Transformation::Result::kOk) {
      record.data = one.text;
      RETURN_IF_ERROR(next_.Add(record));
    } else if (one.result == Transformation::Result::kDropped) {
      ++batch_.totals.dropped;
    } else {
      RETURN_IF_ERROR(batch_.Reject(
          record, {RecordFailure::Stage::kProcessing, one.error_code,
                   /*summary=*/"", one.text, call->attempts}));
    }
  }
  return absl::OkStatus();
}

// Names and ARNs have no characters that JSON escapes.
std::string FunctionStage::Event(const Call& call) const {
  const Account& account = tools_.tables->account();
  const std::string source =
      batch_.channel.is_direct_put()
          ? ""
          : absl::StrCat(R"(","sourceKinesisStreamArn":")",
                         StreamArn(account, batch_.stream_name));
  return absl::StrCat(R"({"invocationId":")", RequestId::Random().text(),
                      R"(","deliveryStreamArn":")",
                      DeliveryStreamArn(account, batch_.channel.row.name()),
                      source, R"(","region":")", account.region,
                      R"(","records":[)", call.records_json, "]}");
}

absl::Status FunctionStage::Transform(Call* call) const {
  const Channel& channel = batch_.channel;
  Backoff backoff(absl::Milliseconds(250), absl::Seconds(10));
  for (;;) {
    // A handler that cannot start uses up no attempt.
    absl::StatusOr<Invocation> invocation;
    RETURN_IF_ERROR(RetryOutage(channel, tools_, [&] {
      invocation = batch_.handlers->Invoke(channel, tools_, Event(*call));
      return invocation.status();
    }));
    RecordFailure failure = FailureOfInvocation(*invocation);
    failure.attempts = ++call->attempts;
    if (invocation->outcome == Invocation::Outcome::kSucceeded) {
      absl::StatusOr<std::vector<Transformation>> results =
          ParseTransformations(invocation->response, call->ids);
      if (results.ok()) {
        call->results = *std::move(results);
        return absl::OkStatus();
      }
      failure.code = "Lambda.JsonMappingException";
      failure.detail = std::string(results.status().message());
    }
    if (call->attempts > function_.retries()) {
      call->failure = std::move(failure);
      return absl::OkStatus();
    }
    const std::string source = "function " + function_.program();
    if (!failure.detail.empty()) tools_.log_output(source, failure.detail);
    tools_.report(absl::StrCat(source, " failed with ", failure.code,
                               failure.summary.empty() ? "" : ": ",
                               failure.summary));
    RETURN_IF_ERROR(PauseBeforeRetry(channel, tools_, backoff.Next()));
  }
}

}  // namespace trireme
