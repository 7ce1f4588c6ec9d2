#include "server/aws/intake/intake_put.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "server/aws/intake/intake_answer.h"
#include "server/aws/kinesis/call_timeout.h"
#include "server/aws/kinesis/descriptions.h"
#include "server/aws/protocol/connection_thread.h"
#include "server/aws/protocol/message_writer.h"
#include "server/aws/protocol/request_id.h"
#include "server/base/limits/limits.h"
#include "server/streams/writing/put_operations.h"
#include "storage/base/errors.h"

namespace trireme {
namespace {

// Data that any stream takes, whatever its key.
constexpr uint64_t kDataBytesOfAnyStream = uint64_t{kStreamRecordKibMaxLow - 1}
                                           << 10;

constexpr size_t kResultBytes = 128;  // Room for one in the answer.

PutResult Failure(absl::Status status) {
  PutResult result;
  result.status = std::move(status);
  return result;
}

bool IsFailure(const PutResult& result) { return !result.status.ok(); }

}  // namespace

IntakePut::IntakePut(std::shared_ptr<HttpExchange> exchange, Broker* broker,
                     IntakeRecords records)
    : exchange_(std::move(exchange)),
      broker_(broker),
      records_(std::move(records)) {
  results_.reserve(data().size());
  random_keys_.reserve(std::min(data().size(), kPutRecordsMax));
}

Task<absl::Status> IntakePut::Run() {
  CO_RETURN_IF_ERROR(co_await CheckLargest());
  do {
    PutRecordsRequest request = NextRequest();
    const size_t count = request.records.size();
    absl::StatusOr<PutRecordsResponse> put = co_await Put(std::move(request));
    if (put.ok()) {
      AddResults(std::move(put->records));
    } else if (results_.empty()) {
      co_return put.status();
    } else {
      AddResults(std::vector<PutResult>(count, Failure(put.status())));
    }
  } while (results_.size() < data().size());
  co_return absl::OkStatus();
}

Task<absl::Status> IntakePut::CheckLargest() {
  size_t largest = 0;
  for (size_t i = 1; i < data().size(); ++i) {
    if (BytesOf(i) > BytesOf(largest)) largest = i;
  }
  // A single request is checked as a whole.
  if (data().size() <= 1 || BytesOf(largest) <= kDataBytesOfAnyStream)
    co_return absl::OkStatus();
  PutRecordsRequest request;
  request.dry_run = true;
  AddTo(&request, largest);
  const absl::StatusOr<PutRecordsResponse> put =
      co_await Put(std::move(request));
  const ErrorReason reason = ReasonOf(put.status());
  if (reason == ErrorReason::kDryRunOperation) co_return absl::OkStatus();
  if (reason != ErrorReason::kInvalidArgument) co_return put.status();
  co_return MakeError(
      reason, absl::StrCat("nothing was written: record ", largest + 1, " of ",
                           data().size(), ": ", put.status().message()));
}

PutRecordsRequest IntakePut::NextRequest() {
  PutRecordsRequest request;
  uint64_t bytes = 0;
  for (size_t i = results_.size();
       i < data().size() && request.records.size() < kPutRecordsMax; ++i) {
    AddTo(&request, i);
    bytes += request.records.back().record().content_bytes();
    if (bytes > kPutRecordsBytesMax && request.records.size() > 1) {
      request.records.pop_back();
      break;
    }
  }
  return request;
}

Task<absl::StatusOr<PutRecordsResponse>> IntakePut::Put(
    PutRecordsRequest request) {
  const RequestContext context(broker_->clock(), kKinesisCallTimeout,
                               records_.caller);
  absl::StatusOr<PutRecordsResponse> put =
      co_await broker_->puts().PutRecords(std::move(request), context);
  // What encodes must not hold the Broker's threads up.
  co_await EnterConnectionThread(exchange_);
  random_keys_.clear();
  co_return std::move(put);
}

void IntakePut::AddTo(PutRecordsRequest* request, size_t record) {
  request->stream.name = records_.stream_name;
  absl::string_view key = records_.keys.Of(record);
  if (key.empty()) key = random_keys_.emplace_back(MakeRequestId());
  request->records.push_back({.data = data()[record],
                              .partition_key = key,
                              .explicit_hash_key = "",
                              .headers = records_.headers});
}

void IntakePut::AddResults(std::vector<PutResult> results) {
  const bool failed = absl::c_any_of(results, IsFailure);
  absl::c_move(results, std::back_inserter(results_));
  if (failed) {
    const PutResult not_tried =
        Failure(MakeError(ErrorReason::kOverloaded,
                          "not attempted, because an earlier record of the "
                          "request failed; send it again"));
    results_.resize(data().size(), not_tried);
  }
}

void IntakePut::Answer() {
  const int64_t failed = absl::c_count_if(results_, IsFailure);
  MessageWriter writer(MessageFormat::kJson, results_.size() * kResultBytes);
  writer.BeginMap();
  if (records_.body->is_batch()) {
    writer.Key("FailedRecordCount").Integer(failed);
    writer.Key("Records").BeginList();
    for (const PutResult& result : results_) {
      writer.BeginMap();
      WritePlaceOrError(result, &writer);
      writer.EndMap();
    }
    writer.EndList();
  } else {
    WritePlaceOrError(results_[0], &writer);
  }
  writer.EndMap();
  AnswerIntake(*exchange_, failed == 0 ? 200 : 503, writer.Take());
}

}  // namespace trireme
