#include "server/streams/consuming/output_round.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "proto/common/backoff.h"
#include "proto/common/records/record_headers.h"
#include "server/base/api/when_all.h"
#include "server/base/limits/limits.h"
#include "server/streams/writing/put_operations.h"
#include "storage/base/errors.h"

namespace trireme {
namespace {

// After this time without progress, the call ends. The client then reports the
// error, and tries another node.
constexpr absl::Duration kOutputPatience = absl::Seconds(5);

// A call raises its oldest number only when all before it are written, so a
// stale number is one of those.
bool IsWritten(const PutResult& result) {
  return result.status.ok() ||
         ReasonOf(result.status) == ErrorReason::kStaleProducerNumber;
}

bool IsPermanent(const absl::Status& error) {
  switch (ReasonOf(error)) {
    case ErrorReason::kInvalidArgument:
    case ErrorReason::kValidation:
    case ErrorReason::kResourceNotFound:
    case ErrorReason::kAccessDenied:
    case ErrorReason::kProducerFenced:
      return true;
    default:
      return false;
  }
}

// Removes the entries that are written, and returns the first error.
Task<absl::Status> AttemptOutputs(ConsumeScope* scope,
                                  const OutputWriter& writer,
                                  std::vector<PutEntry>* entries) {
  CO_RETURN_IF_ERROR(scope->access().CheckWriting(writer.stream_name));
  PutRecordsRequest request;
  request.stream.name = writer.stream_name;
  request.records = *entries;
  request.records_max = kBatchedRecordsMax;
  request.producer =
      PutProducer{writer.producer_id, /*epoch=*/1, writer.oldest_number,
                  /*keeps_first_copy=*/true};
  CO_ASSIGN_OR_RETURN(const PutRecordsResponse response,
                      co_await scope->parts().puts->PutRecords(
                          std::move(request), scope->Context()));
  absl::Status first_error;
  size_t left = 0;
  for (size_t i = 0; i < entries->size(); ++i) {
    if (IsWritten(response.records[i])) continue;
    first_error.Update(response.records[i].status);
    (*entries)[left++] = (*entries)[i];
  }
  entries->resize(left);
  co_return first_error;
}

// It runs outside the strand, and uses only the scope's constant members.
Task<absl::Status> WriteOutputs(ConsumeScope* scope, const OutputWriter& writer,
                                std::vector<PutEntry>* entries) {
  const ConsumeParts& parts = scope->parts();
  Backoff backoff(absl::Milliseconds(10), absl::Milliseconds(500));
  absl::Duration progress_at = scope->Now();
  while (!entries->empty()) {
    co_await parts.work_pool->Enter();
    const size_t before = entries->size();
    const absl::Status error = co_await AttemptOutputs(scope, writer, entries);
    if (error.ok()) break;
    const std::string message =
        absl::StrCat("cannot write an output to stream '", writer.stream_name,
                     "': ", error.message());
    if (IsPermanent(error)) co_return MakeError(ReasonOf(error), message);
    if (entries->size() < before) progress_at = scope->Now();
    if (scope->Now() - progress_at >= kOutputPatience)
      co_return absl::UnavailableError(message);
    co_await parts.timers->Sleep(backoff.Next());
  }
  co_return absl::OkStatus();
}

}  // namespace

bool OutputRound::HasRoomFor(const v1::Output& output) const {
  const uint64_t bytes = output.partition_key().size() + output.data().size() +
                         kEncodedHeadersBytesMax;
  return empty() ||
         (count_ < kBatchedRecordsMax && bytes_ + bytes <= kPutRecordsBytesMax);
}

OutputWriter OutputRound::OwnWriter(const std::string& stream_name) {
  return {stream_name, numbers_->producer_id, used_before_[stream_name] + 1};
}

void OutputRound::Add(Put* put, ShardIndex shard, const v1::Output& output,
                      uint64_t number, std::string headers,
                      const std::shared_ptr<const void>& owner) {
  PutEntry entry{.data = output.data(),
                 .partition_key = output.partition_key(),
                 .explicit_hash_key = output.explicit_hash_key(),
                 .number = number};
  if (!headers.empty())
    entry.headers = headers_.emplace_back(std::move(headers));
  ++count_;
  bytes_ +=
      entry.partition_key.size() + entry.data.size() + entry.headers.size();
  put->entries.push_back(entry);
  put->shards.push_back(shard);
  if (owners_.empty() || owners_.back() != owner) owners_.push_back(owner);
}

void OutputRound::Remove(ShardIndex shard) {
  for (auto& [writer, put] : puts_) {
    Put kept;
    for (size_t i = 0; i < put.entries.size(); ++i) {
      if (put.shards[i] == shard) continue;
      kept.entries.push_back(put.entries[i]);
      kept.shards.push_back(put.shards[i]);
    }
    put = std::move(kept);
  }
}

Task<absl::Status> OutputRound::Write(ConsumeScope* scope) {
  std::vector<Task<absl::Status>> writes;
  writes.reserve(puts_.size());
  for (auto& [writer, put] : puts_)
    writes.push_back(WriteOutputs(scope, writer, &put.entries));
  co_return co_await scope->Wait(WhenAllOk(std::move(writes)));
}

}  // namespace trireme
