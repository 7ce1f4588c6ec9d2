#include "server/aws/intake/intake_put.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "server/aws/intake/intake_answer.h"
#include "server/aws/kinesis/call_timeout.h"
#include "server/aws/kinesis/descriptions.h"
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

void IntakePut::Start() {
  size_t largest = 0;
  for (size_t i = 1; i < data().size(); ++i) {
    if (BytesOf(i) > BytesOf(largest)) largest = i;
  }
  // A single request is checked as a whole.
  if (data().size() > 1 && BytesOf(largest) > kDataBytesOfAnyStream) {
    return CheckLargest(largest);
  }
  PutNext();
}

void IntakePut::CheckLargest(size_t record) {
  PutRecordsRequest request;
  request.dry_run = true;
  AddTo(&request, record);
  Put(request, [this, record](const absl::StatusOr<PutRecordsResponse>& put) {
    const absl::Status& status = put.status();
    const ErrorReason reason = ReasonOf(status);
    if (reason == ErrorReason::kDryRunOperation) return PutNext();
    if (reason != ErrorReason::kInvalidArgument) {
      return RefuseIntake(*exchange_, ToAwsError(status));
    }
    RefuseIntake(*exchange_,
                 ToAwsError(MakeError(
                     reason, absl::StrCat("nothing was written: record ",
                                          record + 1, " of ", data().size(),
                                          ": ", status.message()))));
  });
}

void IntakePut::PutNext() {
  PutRecordsRequest request;
  uint64_t bytes = 0;
  for (size_t i = results_.size();
       i < data().size() && request.records.size() < kPutRecordsMax; ++i) {
    AddTo(&request, i);
    const PutEntry& entry = request.records.back();
    bytes += entry.data.size() + entry.partition_key.size();
    if (bytes > kPutRecordsBytesMax && request.records.size() > 1) {
      request.records.pop_back();
      break;
    }
  }
  Put(request, [this, count = request.records.size()](
                   absl::StatusOr<PutRecordsResponse> put) {
    OnPut(count, std::move(put));
  });
}

void IntakePut::Put(const PutRecordsRequest& request,
                    Done<PutRecordsResponse> done) {
  broker_->puts().PutRecords(
      request, kKinesisCallTimeout,
      [self = shared_from_this(),
       done = std::move(done)](absl::StatusOr<PutRecordsResponse> put) mutable {
        // What encodes must not hold the Broker's threads up.
        self->exchange_->Post(
            [self, done = std::move(done), put = std::move(put)]() mutable {
              self->random_keys_.clear();
              done(std::move(put));
            });
      });
}

void IntakePut::AddTo(PutRecordsRequest* request, size_t record) {
  request->stream.name = records_.stream_name;
  absl::string_view key = records_.keys.Of(record);
  if (key.empty()) key = random_keys_.emplace_back(MakeRequestId());
  request->records.push_back({data()[record], key, ""});
}

void IntakePut::OnPut(size_t record_count,
                      absl::StatusOr<PutRecordsResponse> put) {
  if (!put.ok() && results_.empty()) {
    return RefuseIntake(*exchange_, ToAwsError(put.status()));
  }
  std::vector<PutResult> results =
      put.ok() ? std::move(put->records)
               : std::vector<PutResult>(record_count, Failure(put.status()));
  const bool failed = absl::c_any_of(results, IsFailure);
  absl::c_move(results, std::back_inserter(results_));
  if (failed) {
    const PutResult not_tried =
        Failure(MakeError(ErrorReason::kOverloaded,
                          "not attempted, because an earlier record of the "
                          "request failed; send it again"));
    results_.resize(data().size(), not_tried);
  }
  if (results_.size() < data().size()) return PutNext();
  Answer();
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
