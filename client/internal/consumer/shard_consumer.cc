#include "client/internal/consumer/shard_consumer.h"

#include <algorithm>
#include <cmath>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "client/error.h"
#include "client/internal/consumer/lease_clock.h"
#include "client/internal/format/aggregation.h"
#include "client/status_macros.h"

namespace trireme::client {
namespace {

constexpr char kLeaseLost[] = "LeaseLostException";
constexpr char kInvalidArgument[] = "InvalidArgumentException";
constexpr char kCheckpointCall[] = "Checkpoint";
// A load that differs by a smaller part from what was said before is not told.
constexpr double kLoadChangeMin = 0.1;

absl::Status LeaseLost(absl::string_view shard_id) {
  return MakeError(
      absl::StatusCode::kFailedPrecondition, kLeaseLost, kCheckpointCall,
      absl::StrCat("the lease on ", shard_id,
                   " was lost or has expired; another worker may hold it now"));
}

std::optional<RecordPosition> PositionOf(const v1::ShardPosition& position) {
  if (position.kind() != v1::ShardPosition::SEQUENCE_NUMBER) {
    return std::nullopt;
  }
  return RecordPosition{position.sequence_number(),
                        position.sub_sequence_number()};
}

absl::Status StatusOf(const v1::LeaseResult& result,
                      absl::string_view shard_id) {
  if (result.error_code().empty()) return absl::OkStatus();
  if (result.error_code() == kLeaseLost) return LeaseLost(shard_id);
  const auto code = result.error_code() == "LimitExceededException"
                        ? absl::StatusCode::kResourceExhausted
                        : absl::StatusCode::kInvalidArgument;
  return MakeError(code, result.error_code(), kCheckpointCall,
                   result.error_message());
}

}  // namespace

ShardConsumer::ShardConsumer(std::shared_ptr<const ShardContext> context,
                             v1::WorkerHandle worker,
                             const v1::WorkerLease& lease,
                             absl::Duration held_until)
    : context_(std::move(context)),
      worker_(std::move(worker)),
      counter_(lease.lease_counter()),
      start_(lease.details().checkpoint()),
      skip_to_(PositionOf(start_)),
      opener_(context_->reading.unpack, context_->reading.decompress,
              ParseHashKeyRange(lease.details().hash_key_range()),
              context_->reading.decompress_all),
      held_until_(held_until),
      checkpointed_(skip_to_),
      load_at_(LeaseNow()) {
  lease_.stream_name = context_->stream_name;
  lease_.group_name = context_->group_name;
  lease_.worker_id = context_->worker_id;
  lease_.shard_id = lease.shard_id();
  lease_.unpacks = context_->reading.unpack;
  lease_.checkpoint = opener_.Shown(skip_to_);
  if (lease.details().has_pending_checkpoint()) {
    lease_.pending_checkpoint =
        opener_.Shown(PositionOf(lease.details().pending_checkpoint()));
    lease_.pending_state = lease.details().pending_state();
  }
  progress_.shard_id = lease_.shard_id;
  thread_ = std::thread([this] { Run(); });
}

ShardConsumer::~ShardConsumer() {
  Lose();
  AwaitEnd();
}

// --- Consumer's side ---

void ShardConsumer::Renew(absl::Duration held_until) {
  absl::MutexLock lock(&mu_);
  held_until_ = held_until;
}

void ShardConsumer::HandOff(absl::Duration by) {
  absl::MutexLock lock(&mu_);
  if (mode_ == Mode::kRunning || mode_ == Mode::kEnding) {
    mode_ = Mode::kHandOff;
    hand_off_by_ = by;
  }
  if (source_ != nullptr) source_->Interrupt();
}

void ShardConsumer::End() {
  absl::MutexLock lock(&mu_);
  if (mode_ == Mode::kRunning) mode_ = Mode::kEnding;
  if (source_ != nullptr) source_->Interrupt();
}

bool ShardConsumer::Lose() {
  absl::MutexLock lock(&mu_);
  // It may have ended because a checkpoint was refused.
  if (ended_ && mode_ != Mode::kLost) return false;
  StopProcessing();
  return !is_giving_up_ && !std::exchange(loss_told_, true);
}

void ShardConsumer::StopProcessing() {
  mode_ = Mode::kLost;
  if (source_ != nullptr) source_->Interrupt();
}

bool ShardConsumer::ended() const {
  absl::MutexLock lock(&mu_);
  return ended_;
}

std::optional<RecordPosition> ShardConsumer::ToCheckpoint() const {
  if (context_->reading.checkpoint == CheckpointMode::kExplicit) {
    return std::nullopt;
  }
  absl::MutexLock lock(&mu_);
  if (ended_ || !Held()) return std::nullopt;
  if (checkpoints_itself_) {
    return checkpoint_later_ > checkpointed_ ? checkpoint_later_ : std::nullopt;
  }
  if (progress_.processed == checkpointed_) return std::nullopt;
  return progress_.processed;
}

void ShardConsumer::OnCheckpoint(const RecordPosition& position,
                                 const v1::LeaseResult& result) {
  const absl::Status status = StatusOf(result, lease_.shard_id);
  if (Reason(status) == kLeaseLost) {
    bool is_news = false;
    {
      absl::MutexLock lock(&mu_);
      is_news = mode_ != Mode::kLost && !ended_;
    }
    // It may have ended, or been released, while this was under way.
    if (is_news) context_->on_change();
    return;
  }
  absl::MutexLock lock(&mu_);
  // One that lies behind a checkpoint of the processor's own was overtaken.
  NoteCheckpoint(position);
}

void ShardConsumer::NoteCheckpoint(const RecordPosition& position) {
  if (position <= checkpointed_) return;
  checkpointed_ = position;
  RestartStall();
}

ShardProgress ShardConsumer::progress() const {
  absl::MutexLock lock(&mu_);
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

std::optional<uint64_t> ShardConsumer::TakeLoad(absl::Duration now) {
  const double seconds = absl::ToDoubleSeconds(now - load_at_);
  if (seconds < 0.1) return std::nullopt;
  uint64_t bytes = 0;
  {
    absl::MutexLock lock(&mu_);
    bytes = progress_.bytes;
    // A long batch is not idleness: it counts when it is done.
    if (bytes == load_bytes_ && in_hand_since_.has_value()) return std::nullopt;
  }
  const double rate = static_cast<double>(bytes - load_bytes_) / seconds;
  load_ = (load_ + rate) / 2;
  load_bytes_ = bytes;
  load_at_ = now;
  const auto load = static_cast<uint64_t>(std::llround(load_));
  const double told = static_cast<double>(load_told_);
  if (std::abs(load_ - told) <= kLoadChangeMin * told) return std::nullopt;
  load_told_ = load;
  return load;
}

// --- the thread ---

void ShardConsumer::Run() {
  processor_ = context_->factory(lease_);
  {
    absl::MutexLock lock(&mu_);
    checkpoints_itself_ = processor_->checkpoints_itself();
  }
  if (AwaitHeld() && OpenSource()) Consume();
  Finish();
  // Before the lease is anybody else's to tell of: they may take long to end.
  processor_.reset();
  SetSource(nullptr);
  const bool releases = !at_end_ && !was_lost();
  if (releases) {
    SetGivingUp(true);
    Release();
  }
  {
    absl::MutexLock lock(&mu_);
    ended_ = true;
  }
  context_->on_change();
}

// However it came to that.
void ShardConsumer::Finish() {
  if (at_end_) return;
  if (!holds_lease()) return processor_->OnLeaseLost();
  processor_->OnHandOff(*this);
  const auto position = ToCheckpoint();
  if (!position.has_value()) return;
  const absl::Status status = Checkpoint(*position);
  if (!status.ok()) context_->on_error(lease_.shard_id, status);
}

void ShardConsumer::Consume() {
  while (AwaitHeld()) {
    const absl::Time wake_up = processor_->NextWakeUp();
    RecordSource* source = nullptr;
    {
      absl::MutexLock lock(&mu_);
      source = source_.get();
    }
    absl::StatusOr<std::optional<RecordPage>> page = source->Next(wake_up);
    if (!AwaitHeld()) return;
    if (!page.ok()) {
      context_->on_error(lease_.shard_id, page.status());
      if (!Pause(backoff_.Next()) || !OpenSource()) return;
      continue;
    }
    if (page->has_value()) {
      const bool at_end = (*page)->at_end;
      if ((*page)->follows_skip && !ReportSkip(**page)) return;
      Take(**std::move(page));
      if (at_end && EndShard()) return;
    } else if (absl::Now() >= wake_up) {
      RecordBatch none;
      none.behind_latest = progress().behind_latest;
      Process(none);
    }
  }
}

void ShardConsumer::Take(RecordPage page) {
  RecordBatch batch;
  const auto records_max = static_cast<size_t>(context_->reading.records_max);
  batch.records.reserve(std::min(records_max, page.records.size()));
  for (size_t i = 0; i < page.records.size(); ++i) {
    read_through_ = page.records[i].position.sequence_number;
    const absl::Status opened =
        opener_.Add(std::move(page.records[i]), skip_to_, &batch.records);
    if (!opened.ok()) context_->on_error(lease_.shard_id, opened);
    const bool is_last = i + 1 == page.records.size();
    if (batch.records.empty()) continue;
    if (!is_last && batch.records.size() < records_max) continue;
    batch.behind_latest = page.behind_latest;
    if (!Process(batch)) return;
    batch.records.clear();
  }
  if (!page.skipped_to.empty()) CheckpointSkip({page.skipped_to, 0});
  absl::MutexLock lock(&mu_);
  in_hand_since_.reset();
  progress_.behind_latest = page.behind_latest;
}

// Otherwise every later owner of a quiet shard would report the skip again.
// Once the processor has a position that it may checkpoint, it must stay valid.
void ShardConsumer::CheckpointSkip(const RecordPosition& position) {
  {
    absl::MutexLock lock(&mu_);
    if (given_.has_value() || lease_.pending_checkpoint.has_value()) return;
  }
  const absl::Status status = Send(CheckpointAt(position));
  if (!status.ok()) return context_->on_error(lease_.shard_id, status);
  absl::MutexLock lock(&mu_);
  NoteCheckpoint(position);
}

// Until it is processed. False: the lease is not held any more.
bool ShardConsumer::Process(RecordBatch& batch) {
  const size_t records = batch.records.size();
  uint64_t bytes = 0;
  for (const UserRecord& record : batch.records) bytes += record.bytes();
  while (AwaitHeld()) {
    if (!batch.records.empty()) {
      absl::MutexLock lock(&mu_);
      given_ = accepted_ = batch.records.back().position;
      in_hand_since_ = batch.records.front().approximate_arrival_timestamp;
    }
    SetInCall(true);
    const absl::Status status = processor_->ProcessByMove(batch, *this);
    if (status.ok()) {
      SetInCall(false);
      backoff_.Reset();
      OnProcessed(batch, records, bytes);
      return true;
    }
    {
      absl::MutexLock lock(&mu_);
      ++progress_.process_errors;
      accepted_ = progress_.processed;
    }
    context_->on_error(lease_.shard_id, status);
    const absl::Duration pause = backoff_.Next();
    const absl::Duration to_wake_up = processor_->NextWakeUp() - absl::Now();
    const bool sooner = to_wake_up > absl::ZeroDuration() && to_wake_up < pause;
    if (!Pause(sooner ? to_wake_up : pause)) return false;
  }
  return false;
}

// The batch's records may have been moved away.
void ShardConsumer::OnProcessed(const RecordBatch& batch, size_t records,
                                uint64_t bytes) {
  if (records == 0) return;
  absl::MutexLock lock(&mu_);
  progress_.records += records;
  progress_.bytes += bytes;
  progress_.behind_latest = batch.behind_latest;
  progress_.processed = given_;
}

// False when it is to end. Waits while the lease is neither known to be held
// nor to be lost.
bool ShardConsumer::AwaitHeld() {
  absl::MutexLock lock(&mu_);
  while (mode_ == Mode::kRunning && !Held()) {
    mu_.AwaitWithTimeout(absl::Condition(this, &ShardConsumer::NotRunning),
                         absl::Milliseconds(100));
  }
  return mode_ == Mode::kRunning;
}

bool ShardConsumer::Pause(absl::Duration pause) {
  absl::MutexLock lock(&mu_);
  return !mu_.AwaitWithTimeout(
      absl::Condition(this, &ShardConsumer::NotRunning), pause);
}

// True when the end is checkpointed.
bool ShardConsumer::EndShard() {
  while (AwaitHeld()) {
    absl::Status status;
    SetInCall(true);
    if (!end_processed_) status = processor_->OnShardEnd(*this);
    end_processed_ = status.ok();
    SetInCall(!end_processed_);
    if (status.ok()) {
      v1::ShardCheckpoint checkpoint = MakeCheckpoint();
      checkpoint.mutable_checkpoint()->set_kind(v1::ShardPosition::SHARD_END);
      SetGivingUp(true);
      status = Send(std::move(checkpoint));
      SetGivingUp(status.ok());
    }
    at_end_ = status.ok();
    if (at_end_) return true;
    context_->on_error(lease_.shard_id, status);
    if (!Pause(backoff_.Next())) return false;
  }
  return false;
}

// --- checkpoints ---

bool ShardConsumer::Held() const {
  return mode_ != Mode::kLost &&
         LeaseNow() < std::min(held_until_, hand_off_by_);
}

bool ShardConsumer::holds_lease() const {
  absl::MutexLock lock(&mu_);
  return Held();
}

bool ShardConsumer::was_lost() const {
  absl::MutexLock lock(&mu_);
  return mode_ == Mode::kLost;
}

bool ShardConsumer::is_ending() const {
  absl::MutexLock lock(&mu_);
  return mode_ != Mode::kRunning;
}

bool ShardConsumer::CheckpointLater(const RecordPosition& position) {
  if (context_->reading.checkpoint == CheckpointMode::kExplicit) return false;
  absl::MutexLock lock(&mu_);
  if (!checkpoints_itself_ || position > given_) return false;
  if (position > checkpoint_later_) checkpoint_later_ = position;
  return true;
}

bool ShardConsumer::HasDeliveredUntil(absl::Time time) {
  if (read_through_.empty()) return false;
  const absl::StatusOr<bool> complete =
      IsCompleteUntil(context_->client, lease_.stream_name, lease_.shard_id,
                      read_through_, time);
  if (!complete.ok()) context_->on_error(lease_.shard_id, complete.status());
  return complete.value_or(false);
}

absl::Status ShardConsumer::CheckMayCheckpoint(
    const RecordPosition& position) const {
  absl::MutexLock lock(&mu_);
  if (!Held()) return LeaseLost(lease_.shard_id);
  if (given_.has_value() && position <= *given_) return absl::OkStatus();
  return MakeError(
      absl::StatusCode::kInvalidArgument, kInvalidArgument, kCheckpointCall,
      absl::StrCat(
          "cannot checkpoint ", lease_.shard_id, " at ",
          position.sequence_number, "/", position.sub_sequence_number,
          given_.has_value()
              ? absl::StrCat(": it is after the last delivered record, ",
                             given_->sequence_number, "/",
                             given_->sub_sequence_number)
              : ": no record has been delivered yet"));
}

absl::Status ShardConsumer::Checkpoint(const RecordPosition& position) {
  CLIENT_RETURN_IF_ERROR(CheckMayCheckpoint(position));
  CLIENT_RETURN_IF_ERROR(Send(CheckpointAt(position)));
  absl::MutexLock lock(&mu_);
  NoteCheckpoint(position);
  return absl::OkStatus();
}

absl::Status ShardConsumer::Checkpoint() {
  std::optional<RecordPosition> position;
  {
    absl::MutexLock lock(&mu_);
    position = accepted_;
  }
  if (!position.has_value()) return absl::OkStatus();
  return Checkpoint(*position);
}

absl::Status ShardConsumer::Prepare(const RecordPosition& position,
                                    absl::string_view state) {
  CLIENT_RETURN_IF_ERROR(CheckMayCheckpoint(position));
  v1::ShardCheckpoint checkpoint = CheckpointAt(position);
  checkpoint.set_pending(true);
  checkpoint.set_pending_state(std::string(state));
  return Send(std::move(checkpoint));
}

v1::ShardCheckpoint ShardConsumer::MakeCheckpoint() const {
  v1::ShardCheckpoint checkpoint;
  checkpoint.set_shard_id(lease_.shard_id);
  checkpoint.set_lease_counter(counter_);
  return checkpoint;
}

v1::ShardCheckpoint ShardConsumer::CheckpointAt(
    const RecordPosition& position) const {
  v1::ShardCheckpoint checkpoint = MakeCheckpoint();
  v1::ShardPosition& at = *checkpoint.mutable_checkpoint();
  at.set_kind(v1::ShardPosition::SEQUENCE_NUMBER);
  at.set_sequence_number(position.sequence_number);
  at.set_sub_sequence_number(opener_.Stored(position).sub_sequence_number);
  return checkpoint;
}

absl::Status ShardConsumer::Send(v1::ShardCheckpoint checkpoint) {
  v1::CheckpointRequest request;
  *request.mutable_worker() = worker_;
  *request.add_checkpoints() = std::move(checkpoint);
  CLIENT_ASSIGN_OR_RETURN(const v1::CheckpointResponse response,
                          context_->client.Checkpoint(request));
  if (response.results_size() != 1) {
    return absl::InternalError(
        "the Checkpoint response does not have exactly one result");
  }
  const absl::Status status = StatusOf(response.results(0), lease_.shard_id);
  if (Reason(status) == kLeaseLost) {
    {
      absl::MutexLock lock(&mu_);
      StopProcessing();
    }
    context_->on_change();  // The next heartbeat tells the consumer.
  }
  return status;
}

void ShardConsumer::Release() {
  v1::ReleaseLeasesRequest request;
  *request.mutable_worker() = worker_;
  v1::LeaseRef& lease = *request.add_leases();
  lease.set_shard_id(lease_.shard_id);
  lease.set_lease_counter(counter_);
  const auto response = context_->client.ReleaseLeases(request);
  // Tried again with the next heartbeat.
  if (!response.ok()) context_->on_error(lease_.shard_id, response.status());
}

}  // namespace trireme::client
