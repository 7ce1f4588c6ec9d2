// The part of ShardConsumer that calls a RecordHandler, with its retries, its
// outputs and its dead letters.
#include <cstdint>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "client/error.h"
#include "client/internal/consumer/shard_consumer.h"
#include "client/internal/format/aggregation.h"
#include "proto/common/text/utf8.h"

namespace trireme::client {
namespace {

// For the input's sequence number and the framing.
constexpr int64_t kOutputOverheadBytes = 100;
// With those that are waiting, they must fit into one message.
constexpr int64_t kOutputsOfRecordBytesMax = 12 << 20;
constexpr int kAttemptsBeforeDeadLetter = 3;

v1::Output OutputOf(const UserRecord& input, ProducerRecord record) {
  v1::Output output;
  output.set_sequence_number(input.position.sequence_number);
  output.set_sub_sequence_number(input.position.sub_sequence_number);
  if (record.partition_key.empty())
    record.partition_key = ToUtf8(input.partition_key);
  output.set_partition_key(std::move(record.partition_key));
  output.set_data(std::move(record.data));
  output.set_explicit_hash_key(std::move(record.explicit_hash_key));
  for (Header& header : record.headers) {
    v1::RecordHeader& message = *output.add_headers();
    message.set_name(std::move(header.name));
    message.set_value(std::move(header.value));
  }
  return output;
}

absl::Status FailureOfRecord(const absl::Status& status,
                             const UserRecord& record, absl::string_view what) {
  return MakeError(status.code(), Reason(status), "",
                   absl::StrCat("record ", record.position.sequence_number, " ",
                                what, ": ", status.message()));
}

absl::Status CheckOutputs(const std::vector<v1::Output>& outputs, int64_t bytes,
                          const ConsumerOptions& options) {
  if (outputs.empty() || outputs.front().has_error()) return absl::OkStatus();
  if (options.output_stream_name.empty())
    return absl::InvalidArgumentError("output_stream_name is not set");
  if (bytes <= kOutputsOfRecordBytesMax) return absl::OkStatus();
  return absl::InvalidArgumentError(absl::StrCat(
      "they have ", bytes, " bytes; the limit is ", kOutputsOfRecordBytesMax));
}

}  // namespace

bool ShardConsumer::HandleEach(const RecordBatch& batch) {
  RecordContext context{.lease = lease_, .behind_latest = batch.behind_latest};
  std::vector<v1::Output> outputs;
  shard_->SetInCall(true);
  for (const UserRecord& record : batch.records) {
    outputs.clear();
    if (!Handle(record, context, &outputs)) return false;
    // The checkpoint may be inside of it.
    if (!options_.reading.unpack && opener_.MayBePacked(record)) {
      for (v1::Output& output : outputs)
        output.set_sub_sequence_number(kWholeRecord);
    }
    int64_t bytes = 0;
    for (const v1::Output& output : outputs)
      bytes +=
          kOutputOverheadBytes + static_cast<int64_t>(output.ByteSizeLong());
    if (const absl::Status valid = CheckOutputs(outputs, bytes, options_);
        !valid.ok()) {
      context_.stop(FailureOfRecord(valid, record, "has outputs"));
      return false;
    }
    const bool is_dead_letter = !outputs.empty() && outputs[0].has_error();
    shard_->Complete(options_.reading.unpack ? record.position
                                             : opener_.Stored(record.position),
                     outputs, bytes);
    const absl::MutexLock lock(&mu_);
    ++(is_dead_letter ? progress_.dead_letters : progress_.records);
    if (!is_dead_letter) progress_.outputs += outputs.size();
    progress_.bytes += record.bytes();
    progress_.processed = record.position;
  }
  shard_->SetInCall(false);
  return true;
}

bool ShardConsumer::Handle(const UserRecord& record, RecordContext& context,
                           std::vector<v1::Output>* outputs) {
  const bool has_dead_letters = !options_.dead_letter_stream_name.empty();
  const int attempts_max = options_.max_attempts == 0 && has_dead_letters
                               ? kAttemptsBeforeDeadLetter
                               : options_.max_attempts;
  for (context.attempt = 1; shard_->AwaitHeld(); ++context.attempt) {
    context.outputs.clear();
    const absl::Status status = context_.handler(record, context);
    if (status.ok()) {
      for (ProducerRecord& output : context.outputs)
        outputs->push_back(OutputOf(record, std::move(output)));
      return true;
    }
    // The handler may have failed only because the program is shutting down.
    if (is_ending()) return false;
    const absl::Status failure = FailureOfRecord(
        status, record,
        absl::StrCat("has failed in attempt ", context.attempt));
    OnFailure(failure);
    if (context.attempt == 1) backoff_.Reset();
    if (context.attempt != attempts_max) {
      shard_->Pause(backoff_.Next());
    } else if (has_dead_letters) {
      v1::Output& letter = outputs->emplace_back(
          OutputOf(record, {.data = record.data, .headers = record.headers}));
      letter.set_error(ToUtf8(status.message()));
      letter.set_attempts(static_cast<uint32_t>(context.attempt));
      return true;
    } else {
      context_.stop(failure);
    }
  }
  return false;
}

}  // namespace trireme::client
