// The part of ShardConsumer that decides where reading begins, opens the source
// of records there, and reports the records that it skips.
#include <memory>

#include "absl/time/clock.h"
#include "client/error.h"
#include "client/internal/consumer/shard_consumer.h"
#include "client/internal/format/aggregation.h"
#include "client/status_macros.h"

namespace trireme::client {
namespace {

// How long one look for a shard's tip may take.
constexpr absl::Duration kTipTimeout = absl::Seconds(5);

// Not after the record, because a checkpoint may be inside an aggregate.
v1::StartingPosition ResumeAt(absl::string_view sequence_number) {
  v1::StartingPosition from = AtSequenceNumber(sequence_number);
  from.set_is_checkpoint(true);
  return from;
}

}  // namespace

// Where the last record that was processed is, or the lease begins.
bool ShardConsumer::OpenSource() {
  while (AwaitHeld()) {
    const absl::StatusOr<v1::StartingPosition> from = FindStart();
    if (from.ok()) {
      SetSource(MakeSource(*from));
      return true;
    }
    context_->on_error(lease_.shard_id, from.status());
    if (!Pause(backoff_.Next())) return false;
  }
  return false;
}

std::unique_ptr<RecordSource> ShardConsumer::MakeSource(
    const v1::StartingPosition& from) {
  const ReadingOptions& reading = context_->reading;
  const ShardStart start{lease_.stream_name, lease_.shard_id, from,
                         [this](const absl::Status& status) {
                           if (Reason(status) == kRecordsSkipped) {
                             absl::MutexLock lock(&mu_);
                             ++progress_.skips;
                           }
                           context_->on_error(lease_.shard_id, status);
                         },
                         reading.consumer_arn};
  if (reading.mode == ReadMode::kPush) {
    return PushFrom(context_->client, start, reading.buffer_bytes_max);
  }
  return PollFrom(context_->client, start, reading.records_max,
                  reading.poll_interval);
}

// The former one ends outside the lock: that waits for its thread.
void ShardConsumer::SetSource(std::unique_ptr<RecordSource> source) {
  absl::ReleasableMutexLock lock(&mu_);
  source_.swap(source);
  lock.Release();
}

absl::StatusOr<v1::StartingPosition> ShardConsumer::FindStart() {
  const ShardProgress now = progress();
  if (now.processed.has_value()) skip_to_ = opener_.Stored(*now.processed);
  if (skip_to_.has_value()) return ResumeAt(skip_to_->sequence_number);
  switch (start_.kind()) {
    case v1::ShardPosition::AT_TIMESTAMP: {
      v1::StartingPosition from;
      from.set_type(v1::AT_TIMESTAMP);
      *from.mutable_timestamp() = start_.timestamp();
      return from;
    }
    case v1::ShardPosition::LATEST: {
      // Found once: what comes while it cannot be checkpointed is not skipped.
      if (!tip_.has_value()) {
        CLIENT_ASSIGN_OR_RETURN(
            tip_, FindTip(context_->client, lease_.stream_name, lease_.shard_id,
                          absl::Now() + kTipTimeout));
      }
      if (tip_->empty()) return FromLatest();  // It is closed already.
      // Whoever has the lease next must not begin later.
      const RecordPosition position{*tip_, 0};
      CLIENT_RETURN_IF_ERROR(Send(CheckpointAt(position)));
      absl::MutexLock lock(&mu_);
      checkpointed_ = position;
      skip_to_ = position;
      if (!context_->reading.unpack)
        skip_to_->sub_sequence_number = kWholeRecord;
      return ResumeAt(*tip_);
    }
    default:
      return FromTrimHorizon();
  }
}

// Until the processor accepts it. False: the lease is not held any more.
bool ShardConsumer::ReportSkip(const RecordPage& page) {
  SkippedRecords skipped{.after_sequence_number = read_through_};
  if (read_through_.empty() && skip_to_.has_value())
    skipped.after_sequence_number = skip_to_->sequence_number;
  if (!page.records.empty())
    skipped.before_sequence_number = page.records[0].position.sequence_number;
  while (AwaitHeld()) {
    const absl::Status status = processor_->OnSkip(skipped);
    if (status.ok()) return true;
    context_->on_error(lease_.shard_id, status);
    if (!Pause(backoff_.Next())) return false;
  }
  return false;
}

}  // namespace trireme::client
