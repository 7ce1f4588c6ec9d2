#include "client/internal/consumer/shard_consumer.h"

#include <algorithm>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "client/error.h"
#include "client/internal/format/aggregation.h"
#include "client/status_macros.h"
#include "proto/common/records/sequence_step.h"

namespace trireme::client {
namespace {

constexpr size_t kSpareBuffersMax = 8;
// Waiting messages are joined up to the size of a Lambda event.
constexpr uint64_t kJoinedBytesMax = 6U << 20U;

class Ignorer : public RecordProcessor {
 public:
  absl::Status Process(const RecordBatch& /*batch*/,
                       Checkpointer& /*checkpointer*/) override {
    return absl::OkStatus();
  }
};

absl::Time TimeOfTimestamp(const google::protobuf::Timestamp& time) {
  return absl::FromUnixSeconds(time.seconds()) +
         absl::Nanoseconds(time.nanos());
}

void MoveRecord(v1::UnpackedRecord& from, UserRecord* to) {
  *to = {
      {std::move(*from.mutable_sequence_number()), from.sub_sequence_number()},
      from.has_sub_sequence_number(),
      TimeOfTimestamp(from.approximate_arrival_timestamp()),
      std::move(*from.mutable_partition_key()),
      std::move(*from.mutable_explicit_hash_key()),
      std::move(*from.mutable_data()),
      CopyHeaders(from.headers())};
}

// Whether the shard's log guarantees that no record after `sequence_number`
// has, or will have, an arrival time before `time`.
absl::StatusOr<bool> IsCompleteUntil(Client& client, const ShardLease& lease,
                                     const std::string& sequence_number,
                                     absl::Time time) {
  v1::GetRecordsRequest request;
  CLIENT_ASSIGN_OR_RETURN(
      *request.mutable_shard_iterator(),
      client.GetShardIterator(lease.stream_name, lease.shard_id,
                              AfterSequenceNumber(sequence_number)));
  request.set_limit(1);
  request.set_with_log_time(true);
  CLIENT_ASSIGN_OR_RETURN(const v1::GetRecordsResponse next,
                          client.GetRecords(request));
  if (!next.records().empty())
    return AsItIs(next.records(0)).approximate_arrival_timestamp >= time;
  return next.millis_behind_latest() == 0 &&
         TimeOfTimestamp(next.log_time()) >= time;
}

}  // namespace

std::unique_ptr<SpareBuffers::Buffers> SpareBuffers::Take() {
  const absl::MutexLock lock(&mu_);
  if (spare_.empty()) return std::make_unique<Buffers>();
  std::unique_ptr<Buffers> buffers = std::move(spare_.back());
  spare_.pop_back();
  return buffers;
}

void SpareBuffers::Return(std::unique_ptr<Buffers> buffers) {
  // A string keeps the capacity of its largest record.
  size_t bytes = 0;
  for (const UserRecord& record : buffers->batch.records)
    bytes += record.data.capacity();
  const absl::MutexLock lock(&mu_);
  if (spare_.size() < kSpareBuffersMax && bytes < kJoinedBytesMax)
    spare_.push_back(std::move(buffers));
}

ShardConsumer::ShardConsumer(ShardContext* context,
                             std::shared_ptr<HeldShard> shard)
    : context_(*context),
      options_(context->options),
      shard_(std::move(shard)),
      decoded_(ParsePosition(shard_->assigned().position())),
      opener_(options_.reading.unpack, options_.reading.decompress,
              ParseHashKeyRange(shard_->assigned().hash_key_range()),
              options_.reading.decompress_all),
      has_pending_(!shard_->assigned().pending_position().empty()) {
  const v1::ShardAssigned& assigned = shard_->assigned();
  lease_ = {options_.stream_name,
            options_.group_name,
            options_.worker_id,
            assigned.shard_id(),
            opener_.Shown(decoded_),
            opener_.Shown(ParsePosition(assigned.pending_position())),
            assigned.pending_state(),
            options_.reading.unpack};
  progress_.shard_id = lease_.shard_id;
  thread_ = std::thread([this] { Run(); });
}

ShardProgress ShardConsumer::progress() const {
  const absl::MutexLock lock(&mu_);
  ShardProgress progress = progress_;
  progress.resent_records = opener_.resent_records();
  if (in_hand_since_.has_value()) {
    const absl::Duration age = absl::Now() - *in_hand_since_;
    progress.behind_latest = progress.behind_latest == absl::InfiniteDuration()
                                 ? age
                                 : std::max(progress.behind_latest, age);
  }
  return progress;
}

void ShardConsumer::ForgetLag() {
  const absl::MutexLock lock(&mu_);
  progress_.behind_latest = absl::InfiniteDuration();
}

// --- the thread ---

void ShardConsumer::Run() {
  shard_->AwaitEarlierLease();
  if (ChooseStart()) {
    processor_ = context_.handler ? std::make_unique<Ignorer>()
                                  : context_.factory(lease_);
    {
      const absl::MutexLock lock(&mu_);
      is_automatic_ = !processor_->checkpoints_itself() &&
                      options_.reading.checkpoint == CheckpointMode::kAutomatic;
    }
    Consume();
    if (!is_at_end_)
      holds_lease() ? processor_->OnHandOff(*this) : processor_->OnLeaseLost();
    processor_.reset();
  }
  shard_->End();
}

bool ShardConsumer::ChooseStart() {
  return !options_.choose_position || Retry([this]() -> absl::Status {
    CLIENT_ASSIGN_OR_RETURN(const std::optional<RecordPosition> chosen,
                            options_.choose_position(lease_));
    if (!chosen.has_value()) {
      shard_->Start(shard_->assigned().position());
      return absl::OkStatus();
    }
    decoded_ = chosen;
    if (!options_.reading.unpack) decoded_->sub_sequence_number = kWholeRecord;
    shard_->Start(PositionText(*decoded_));
    return absl::OkStatus();
  });
}

void ShardConsumer::Consume() {
  while (shard_->AwaitHeld()) {
    const absl::Time wake_up = processor_->NextWakeUp();
    if (std::optional<v1::ConsumeBatch> message = shard_->Next(wake_up)) {
      if (!Take(*std::move(message))) return;
    } else if (shard_->mode() == HeldShard::Mode::kAtReadEnd) {
      Retry([this] { return processor_->OnReadEnd(*this); });
      return;
    } else if (absl::Now() >= wake_up) {
      RecordBatch none{.behind_latest = progress().behind_latest};
      Process(none, 0);
    }
  }
}

bool ShardConsumer::Take(v1::ConsumeBatch first) {
  Delivery delivery{context_.buffers.Take()};
  std::optional<v1::ConsumeBatch> message = std::move(first);
  while (message.has_value()) {
    const absl::Status expanded = delivery.buffers->views.Assign(*message);
    if (!expanded.ok()) {
      context_.on_error(lease_.shard_id, expanded);
      shard_->OnCorruptBlock();
      break;
    }
    if (!Decode(*message, delivery)) return false;
    if (message->position().starts_with("end")) {
      if (Deliver(delivery)) EndShard(message->position());
      return false;
    }
    delivery.position = message->position();
    delivery.is_urgent |= message->wants_progress();
    decoded_ = std::max(decoded_, ParsePosition(delivery.position));
    if (delivery.count == 0 || delivery.bytes >= kJoinedBytesMax) break;
    message = shard_->Next(absl::InfinitePast());
  }
  const bool goes_on = Deliver(delivery);
  context_.buffers.Return(std::move(delivery.buffers));
  return goes_on;
}

bool ShardConsumer::Decode(v1::ConsumeBatch& message, Delivery& delivery) {
  const RecordViews& views = delivery.buffers->views;
  if (message.skipped_expired_records() &&
      !(Deliver(delivery) && ReportSkip(message, views)))
    return false;
  RecordBatch& batch = delivery.buffers->batch;
  batch.behind_latest = absl::Milliseconds(message.millis_behind_latest());
  {
    const absl::MutexLock lock(&mu_);
    progress_.filtered_records += message.filtered_count();
    progress_.behind_latest = batch.behind_latest;
  }
  const auto next = [&] {
    return delivery.count < batch.records.size()
               ? &batch.records[delivery.count]
               : &batch.records.emplace_back();
  };
  for (const RecordView& view : views) {
    view.CopyTo(next());
    if (!Add(/*may_be_packed=*/true, delivery)) return false;
  }
  for (v1::UnpackedRecord& record : *message.mutable_user_records()) {
    MoveRecord(record, next());
    if (!Add(/*may_be_packed=*/!options_.reading.unpack, delivery))
      return false;
  }
  return true;
}

// Takes the record that follows those of the delivery.
bool ShardConsumer::Add(bool may_be_packed, Delivery& delivery) {
  std::vector<UserRecord>& records = delivery.buffers->batch.records;
  size_t end = delivery.count;
  if (may_be_packed && opener_.MayBePacked(records[end])) {
    UserRecord packed = std::move(records[end]);
    records.resize(end);
    const absl::Status opened =
        opener_.Add(std::move(packed), decoded_, &records);
    if (!opened.ok()) context_.on_error(lease_.shard_id, opened);
    end = records.size();
  } else if (records[end].position > decoded_) {
    ++end;
  }
  for (; delivery.count < end; ++delivery.count)
    delivery.bytes += records[delivery.count].bytes();
  return std::cmp_less(delivery.count, options_.reading.records_max) ||
         Deliver(delivery);
}

bool ShardConsumer::Deliver(Delivery& delivery) {
  std::string position = std::exchange(delivery.position, "");
  RecordBatch& batch = delivery.buffers->batch;
  const size_t count = std::exchange(delivery.count, 0);
  if (count > 0) {
    batch.records.resize(count);
    position = std::max(
        position, PositionText(opener_.Stored(batch.records.back().position)));
  }
  if (const auto record = ParsePosition(position))
    read_through_ = std::max(read_through_, record->sequence_number);
  if (count > 0 && !Process(batch, std::exchange(delivery.bytes, 0)))
    return false;
  if (position.empty()) return true;
  FollowWithCheckpoint(position);
  shard_->Advance(position, std::exchange(delivery.is_urgent, false));
  return true;
}

bool ShardConsumer::Process(RecordBatch& batch, uint64_t bytes) {
  // The processor may move the records away.
  const size_t count = batch.records.size();
  const absl::Time start = absl::Now();
  if (count > 0) {
    const absl::MutexLock lock(&mu_);
    given_ = batch.records.back().position;
    in_hand_since_ = batch.records.front().approximate_arrival_timestamp;
  }
  const auto call = [&] {
    {
      const absl::MutexLock lock(&mu_);
      if (count > 0) accepted_ = given_;
    }
    absl::Status status = processor_->ProcessByMove(batch, *this);
    const absl::MutexLock lock(&mu_);
    if (!status.ok()) {
      accepted_ = progress_.processed;
    } else if (count > 0) {
      progress_.records += count;
      progress_.bytes += bytes;
      progress_.processed = given_;
    }
    return status;
  };
  const bool is_done = context_.handler ? HandleEach(batch) : Retry(call);
  if (is_done && count > 0 && options_.on_batch) {
    options_.on_batch({lease_.shard_id, count, bytes, absl::Now() - start,
                       batch.behind_latest});
  }
  const absl::MutexLock lock(&mu_);
  in_hand_since_.reset();
  return is_done;
}

bool ShardConsumer::Retry(absl::FunctionRef<absl::Status()> call) {
  for (backoff_.Reset(); shard_->AwaitHeld();) {
    shard_->SetInCall(true);
    const absl::Status status = call();
    shard_->SetInCall(!status.ok());
    if (status.ok()) return true;
    OnFailure(status);
    absl::Duration pause = backoff_.Next();
    if (processor_ != nullptr) {
      const absl::Duration sleep = processor_->NextWakeUp() - absl::Now();
      if (sleep > absl::ZeroDuration()) pause = std::min(pause, sleep);
    }
    shard_->Pause(pause);
  }
  return false;
}

void ShardConsumer::OnFailure(const absl::Status& status) {
  context_.on_error(lease_.shard_id, status);
  const absl::MutexLock lock(&mu_);
  ++progress_.process_errors;
}

bool ShardConsumer::ReportSkip(const v1::ConsumeBatch& message,
                               const RecordViews& views) {
  SkippedRecords skipped;
  if (decoded_.has_value())
    skipped.after_sequence_number = decoded_->sequence_number;
  if (!views.empty())
    skipped.before_sequence_number = views[0].sequence_number();
  if (!message.user_records().empty())
    skipped.before_sequence_number = message.user_records(0).sequence_number();
  {
    const absl::MutexLock lock(&mu_);
    ++progress_.skips;
  }
  context_.on_error(lease_.shard_id,
                    MakeError(absl::StatusCode::kOutOfRange, kRecordsSkipped,
                              "", kRecordsSkippedText));
  return Retry([&] { return processor_->OnSkip(skipped); });
}

void ShardConsumer::EndShard(const std::string& end) {
  is_at_end_ = Retry([this] { return processor_->OnShardEnd(*this); });
  if (!is_at_end_) return;
  shard_->CheckpointLater(end);
  shard_->Advance(end, /*is_urgent=*/true);
}

// --- checkpoints ---

void ShardConsumer::FollowWithCheckpoint(absl::string_view position) {
  const absl::MutexLock lock(&mu_);
  // A checkpoint would remove the pending state.
  const bool has_marked_all =
      marked_ == given_ && !has_pending_ &&
      !(given_.has_value() &&
        absl::StartsWith(position, given_->sequence_number));
  if (is_automatic_ || has_marked_all) shard_->CheckpointLater(position);
}

absl::Status ShardConsumer::CheckMayCheckpoint(
    const RecordPosition& position) const {
  if (!holds_lease()) return shard_->LeaseLost();
  const absl::MutexLock lock(&mu_);
  const auto text = [](const RecordPosition& at) {
    return absl::StrCat(at.sequence_number, "/", at.sub_sequence_number);
  };
  const std::optional<RecordPosition> current =
      is_automatic_ ? std::max(marked_, progress_.processed) : marked_;
  std::string why;
  if (!given_.has_value()) {
    why = "no record has been delivered yet";
  } else if (position > *given_) {
    why = "it is after the last delivered record, " + text(*given_);
  } else if (position < current) {
    why = "it is before the current checkpoint, " + text(current.value());
  } else if (!IsFullSequenceNumber(position.sequence_number)) {
    why = "a sequence number has 56 digits";
  } else {
    return absl::OkStatus();
  }
  return MakeError(absl::StatusCode::kInvalidArgument,
                   "InvalidArgumentException", "Checkpoint",
                   absl::StrCat("cannot checkpoint ", lease_.shard_id, " at ",
                                text(position), ": ", why));
}

void ShardConsumer::Mark(const RecordPosition& position) {
  {
    const absl::MutexLock lock(&mu_);
    has_pending_ = false;
    if (position <= marked_) return;
    marked_ = position;
  }
  NoteProgress();
  FollowWithCheckpoint(shard_->position());
}

absl::Status ShardConsumer::Checkpoint(const RecordPosition& position) {
  CLIENT_RETURN_IF_ERROR(CheckMayCheckpoint(position));
  const std::string text = PositionText(opener_.Stored(position));
  absl::ReleasableMutexLock lock(&mu_);
  // The node does not store a checkpoint again, which would remove the state.
  const bool repeats =
      has_pending_ &&
      text <= std::max(shard_->checkpoint(), shard_->assigned().position());
  lock.Release();
  CLIENT_RETURN_IF_ERROR(
      repeats ? Store(position, std::nullopt)
              : shard_->Commit(text, context_.client.options().timeout));
  Mark(position);
  return absl::OkStatus();
}

absl::Status ShardConsumer::Checkpoint() {
  std::optional<RecordPosition> position;
  {
    const absl::MutexLock lock(&mu_);
    position = accepted_;
  }
  return position.has_value() ? Checkpoint(*position) : absl::OkStatus();
}

bool ShardConsumer::CheckpointLater(const RecordPosition& position) {
  if (options_.reading.checkpoint == CheckpointMode::kExplicit) return false;
  {
    const absl::MutexLock lock(&mu_);
    if (is_automatic_ || position > given_) return false;
  }
  shard_->CheckpointLater(PositionText(opener_.Stored(position)));
  Mark(position);
  return true;
}

absl::Status ShardConsumer::Prepare(const RecordPosition& position,
                                    absl::string_view state) {
  CLIENT_RETURN_IF_ERROR(CheckMayCheckpoint(position));
  {
    const absl::MutexLock lock(&mu_);
    has_pending_ = true;
  }
  return Store(position, state);
}

absl::Status ShardConsumer::Store(const RecordPosition& position,
                                  std::optional<absl::string_view> state) {
  // If the node stored it later, it would remove the state.
  const std::string current = shard_->checkpoint();
  CLIENT_RETURN_IF_ERROR(
      shard_->Commit(current, context_.client.options().timeout));
  const RecordPosition stored = std::max(
      opener_.Stored(position), ParsePosition(current).value_or(position));
  v1::CheckpointRequest request;
  *request.mutable_worker() = shard_->worker();
  v1::ShardCheckpoint& pending = *request.add_checkpoints();
  pending.set_shard_id(lease_.shard_id);
  pending.set_lease_counter(shard_->assigned().lease_counter());
  pending.set_pending(state.has_value());
  pending.set_pending_state(std::string(state.value_or("")));
  v1::ShardPosition& at = *pending.mutable_checkpoint();
  at.set_kind(v1::ShardPosition::SEQUENCE_NUMBER);
  at.set_sequence_number(stored.sequence_number);
  at.set_sub_sequence_number(stored.sub_sequence_number);
  CLIENT_ASSIGN_OR_RETURN(const v1::CheckpointResponse response,
                          context_.client.Checkpoint(request));
  for (const v1::LeaseResult& result : response.results()) {
    if (result.error_code().empty()) return absl::OkStatus();
    if (result.error_code() == kLeaseLost) break;
    return MakeError(result.error_code() == "LimitExceededException"
                         ? absl::StatusCode::kResourceExhausted
                         : absl::StatusCode::kInvalidArgument,
                     result.error_code(), "Checkpoint", result.error_message());
  }
  return shard_->LeaseLost();
}

bool ShardConsumer::HasDeliveredUntil(absl::Time time) {
  if (read_through_.empty()) return false;
  const absl::StatusOr<bool> complete =
      IsCompleteUntil(context_.client, lease_, read_through_, time);
  if (!complete.ok()) context_.on_error(lease_.shard_id, complete.status());
  return complete.value_or(false);
}

}  // namespace trireme::client
