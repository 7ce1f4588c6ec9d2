#include "client/internal/batch/shard_batches.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "absl/strings/str_cat.h"
#include "client/internal/format/aggregation.h"

namespace trireme::client {
namespace {

constexpr absl::Duration kCheckpointPause = absl::Seconds(1);
// How often a waiting caller looks if the lease is to be given up: nobody
// tells.
constexpr absl::Duration kEndingPoll = absl::Milliseconds(100);

// FNV-1a. It is the same in every process, so a worker that replays a window
// gives each lane the same records as the worker before it.
uint64_t LaneHash(absl::string_view text) {
  uint64_t hash = 0xcbf29ce484222325;
  for (const char c : text) {
    hash = (hash ^ static_cast<unsigned char>(c)) * 0x100000001b3;
  }
  return hash ^ (hash >> 32);
}

std::string WindowSettings(const BatchOptions& options,
                           const ShardLease& lease) {
  return absl::StrCat(absl::ToInt64Seconds(options.tumbling_window),
                      lease.unpacks ? ",unpacked" : ",whole");
}

}  // namespace

ShardBatches::ShardBatches(BatchOptions options, EventFilter filter,
                           ShardLease lease,
                           const BatchFunctionFactory& functions)
    : options_(std::move(options)),
      filter_(std::move(filter)),
      lease_(std::move(lease)) {
  const size_t lanes = static_cast<size_t>(options_.parallelization_factor);
  for (size_t i = 0; i < lanes; ++i) {
    functions_.push_back(functions(lease_));
    lanes_.push_back(std::make_unique<BatchLane>(options_, lease_));
  }
  if (options_.tumbling_window > absl::ZeroDuration()) {
    windows_.emplace(options_.tumbling_window);
    ResumeWindows();
  }
  if (!parallel()) return;
  for (size_t i = 0; i < lanes; ++i) {
    threads_.emplace_back([this, i] { RunLane(i); });
  }
}

ShardBatches::~ShardBatches() { StopLanes(); }

void ShardBatches::ResumeWindows() {
  const auto stored = WindowProgress::Parse(lease_.pending_state);
  if (!stored.has_value()) return;
  const bool has_states =
      options_.store_window_state &&
      stored->settings == WindowSettings(options_, lease_) &&
      stored->lanes.size() == lanes_.size();
  const absl::Time now = Now();
  const absl::MutexLock lock(&mu_);
  newest_ = stored->newest;
  const RecordPosition replayed = {newest_.sequence_number, kWholeRecord};
  if (!lease_.unpacks) newest_.sub_sequence_number = 0;
  for (size_t i = 0; i < lanes_.size(); ++i) {
    lanes_[i]->SetReplayed(replayed, now);
    // A call that had timed out can store its state after the window's end.
    if (!has_states || stored->lanes[i].finished <= lease_.checkpoint) continue;
    lanes_[i]->Resume(stored->lanes[i]);
    if (const auto start = stored->lanes[i].window_start)
      windows_->Resume(*start);
  }
}

bool ShardBatches::Ending() const {
  Checkpointer* const checkpointer = checkpointer_;
  return lost_ || (checkpointer != nullptr &&
                   (checkpointer->is_ending() || !checkpointer->holds_lease()));
}

absl::Status ShardBatches::Process(const RecordBatch& batch,
                                   Checkpointer& checkpointer) {
  RecordBatch copy = batch;
  return ProcessByMove(copy, checkpointer);
}

absl::Status ShardBatches::ProcessByMove(RecordBatch& batch,
                                         Checkpointer& checkpointer) {
  checkpointer_ = &checkpointer;
  {
    absl::MutexLock lock(&mu_);
    NoteChange();
  }
  if (!parallel()) WorkAll();
  const bool takes = batch.records.empty() || WorkUntil(&ShardBatches::HasRoom);
  if (takes && !batch.records.empty()) {
    Take(batch);
    if (!parallel()) WorkAll();
  }
  // A window must not end while its records are refused.
  MaybeEndWindow(takes && batch.behind_latest <= absl::ZeroDuration());
  MaybeCheckpoint();
  if (takes) return absl::OkStatus();
  return absl::UnavailableError(
      absl::StrCat("shard ", lease_.shard_id,
                   " is paused until a failed batch succeeds or is discarded"));
}

void ShardBatches::WorkAll() {
  while (Work(0)) {
  }
}

bool ShardBatches::WorkUntil(Condition condition) {
  if (!parallel()) {
    WorkAll();
    absl::MutexLock lock(&mu_);
    return (this->*condition)();
  }
  while (true) {
    const bool ending = Ending();
    const absl::Time now = Now();
    absl::MutexLock lock(&mu_);
    if ((this->*condition)()) return true;
    if (ending || !Moves(now)) return false;
    changed_.WaitWithTimeout(&mu_, kEndingPoll);
  }
}

bool ShardBatches::HasRoom() const {
  size_t records = 0;
  uint64_t bytes = 0;
  for (const auto& lane : lanes_) {
    records += lane->records();
    bytes += lane->bytes();
  }
  return records < lanes_.size() * static_cast<size_t>(options_.batch_size) &&
         bytes < lanes_.size() * options_.batch_bytes_max &&
         positions_.size() < kPositionsMax;
}

bool ShardBatches::Moves(absl::Time now) const {
  return under_way_ > 0 ||
         std::any_of(lanes_.begin(), lanes_.end(),
                     [now](const auto& lane) { return lane->due_at() <= now; });
}

bool ShardBatches::Idle() const {
  return std::all_of(lanes_.begin(), lanes_.end(),
                     [](const auto& lane) { return lane->idle(); });
}

void ShardBatches::Take(RecordBatch& batch) {
  std::vector<bool> passes;
  passes.reserve(batch.records.size());
  for (const UserRecord& record : batch.records) {
    passes.push_back(
        filter_.Matches({record.partition_key, record.position.sequence_number,
                         record.position.sub_sequence_number,
                         record.approximate_arrival_timestamp, record.data}));
  }
  const auto filtered = std::count(passes.begin(), passes.end(), false);
  if (filtered > 0 && options_.on_filtered) {
    options_.on_filtered(static_cast<uint64_t>(filtered));
  }
  const absl::Time now = Now();
  absl::MutexLock lock(&mu_);
  for (size_t i = 0; i < batch.records.size(); ++i) {
    UserRecord& record = batch.records[i];
    BatchLane& lane = *lanes_[LaneOf(record)];
    if (windows_.has_value()) {
      windows_->Add(record, passes[i]);
      taken_ = record.position;
      if (record.position <= lane.finished()) passes[i] = false;
    }
    if (passes[i]) {
      const uint64_t number = positions_.Add(record.position);
      lane.Add(number, std::move(record), now);
    } else {
      positions_.AddDone(record.position);
    }
  }
  NoteCompleteUntil();
  NoteDone();
  NoteChange();
}

// The clock alone proves nothing: records of the window may wait in a buffer
// behind a slow function, or on the other side of a broken connection.
void ShardBatches::MaybeEndWindow(bool caught_up) {
  const absl::Time now = Now();
  std::optional<absl::Time> until;
  {
    absl::MutexLock lock(&mu_);
    if (windows_.has_value()) until = windows_->TakeCheck(now, caught_up);
  }
  if (!until.has_value() || Ending()) return;
  if (!checkpointer_.load()->HasDeliveredUntil(*until)) return;
  {
    absl::MutexLock lock(&mu_);
    windows_->Confirm();
    NoteCompleteUntil();
    NoteChange();
  }
  if (!parallel()) WorkAll();
}

void ShardBatches::NoteCompleteUntil() {
  if (!windows_.has_value()) return;
  for (const auto& lane : lanes_) {
    lane->SetCompleteUntil(windows_->complete_until());
  }
}

size_t ShardBatches::LaneOf(const UserRecord& record) const {
  if (!parallel()) return 0;
  // Those without a key have no order to keep.
  const uint64_t hash = record.partition_key.empty()
                            ? LaneHash(record.position.sequence_number) +
                                  record.position.sub_sequence_number
                            : LaneHash(record.partition_key);
  return hash % lanes_.size();
}

bool ShardBatches::Work(size_t lane) {
  if (Ending()) return false;
  const absl::Time now = Now();
  BatchLane::Work work;
  {
    absl::MutexLock lock(&mu_);
    if (stopping_) return false;
    work = lanes_[lane]->Next(now);
    if (std::holds_alternative<std::monostate>(work)) return false;
    ++under_way_;
    checkpointer_.load()->SetWorking(true);
  }
  if (const Batch* const batch = std::get_if<Batch>(&work)) {
    Call(lane, *batch);
  } else {
    Discard(lane, std::get<DiscardedBatch>(work));
  }
  MaybeCheckpoint();
  return true;
}

void ShardBatches::Call(size_t lane, Batch batch) {
  batch.lease = checkpointer_;
  BatchResult result = functions_[lane]->Handle(batch);
  const absl::Time now = Now();
  absl::MutexLock lock(&mu_);
  // Until the checkpoint, a takeover would report the window a second time.
  if (batch.window.has_value() && batch.window->is_final) {
    checkpoint_at_ = store_progress_at_ = absl::InfinitePast();
    is_progress_stored_ = false;
  }
  NoteFinished(lanes_[lane]->OnResult(std::move(result), now));
}

void ShardBatches::Discard(size_t lane, const DiscardedBatch& batch) {
  const absl::Status sent = options_.failure_destination == nullptr
                                ? absl::OkStatus()
                                : options_.failure_destination->Send(batch);
  functions_[lane]->OnDiscard(batch, sent);
  const absl::Time now = Now();
  absl::MutexLock lock(&mu_);
  NoteFinished(lanes_[lane]->OnDiscarded(sent, now));
}

void ShardBatches::NoteFinished(const BatchLane::Finished& finished) {
  --under_way_;
  for (const uint64_t number : finished) positions_.Finish(number);
  Checkpointer& checkpointer = *checkpointer_;
  if (!finished.empty()) {
    checkpointer.NoteProgress();
    is_progress_stored_ = false;
    for (const auto& lane : lanes_)
      newest_ = std::max(newest_, lane->finished());
  }
  checkpointer.SetWorking(under_way_ > 0 ||
                          std::ranges::any_of(lanes_, &BatchLane::has_batch));
  NoteDone();
  NoteChange();
}

void ShardBatches::NoteDone() {
  std::optional<absl::Time> oldest;
  for (const auto& lane : lanes_) {
    const std::optional<absl::Time> start = lane->window_start();
    if (start.has_value()) oldest = std::min(*start, oldest.value_or(*start));
  }
  if (!windows_.has_value() || (!oldest.has_value() && taken_ >= newest_ &&
                                (!parallel() || positions_.size() == 0))) {
    done_ = positions_.done();
  }
  if (!windows_.has_value()) return;
  // Lanes end a window at different times. A checkpoint between their records
  // would have the next worker report a part of the window as the whole.
  done_ = std::max(done_, windows_->TakeBoundary(positions_.done(), oldest));
}

void ShardBatches::NoteChange() {
  ++changes_;
  changed_.SignalAll();
}

void ShardBatches::RunLane(size_t lane) {
  while (true) {
    uint64_t seen = 0;
    {
      absl::MutexLock lock(&mu_);
      if (stopping_) return;
      seen = changes_;
    }
    if (Work(lane)) continue;
    MaybeCheckpoint();
    AwaitWork(lane, seen);
  }
}

void ShardBatches::AwaitWork(size_t lane, uint64_t changes_seen) {
  const bool ending = Ending();
  const absl::Time now = Now();
  absl::MutexLock lock(&mu_);
  if (changes_ != changes_seen || stopping_) return;
  // A lease that was in doubt may be confirmed again.
  const absl::Time due =
      ending ? now + kEndingPoll
             : std::min({lanes_[lane]->due_at(), CheckpointDueAt(now),
                         ProgressDueAt()});
  if (due > now) changed_.WaitWithTimeout(&mu_, due - now);
}

void ShardBatches::StopLanes() {
  {
    absl::MutexLock lock(&mu_);
    stopping_ = true;
    NoteChange();
  }
  for (std::thread& thread : threads_) thread.join();
  threads_.clear();
}

absl::Time ShardBatches::NextWakeUp() const {
  if (Ending()) return absl::InfiniteFuture();
  const absl::Time now = Now();
  absl::MutexLock lock(&mu_);
  absl::Time due = std::min(CheckpointDueAt(now), ProgressDueAt());
  if (windows_.has_value()) due = std::min(due, windows_->check_due_at());
  // Lanes with threads wake up by themselves.
  return parallel() ? due : std::min(due, lanes_.front()->due_at());
}

absl::Status ShardBatches::OnSkip(const SkippedRecords& skipped) {
  if (options_.failure_destination == nullptr) return absl::OkStatus();
  return options_.failure_destination->SendSkip(
      {lease_, options_.stream_arn, skipped, Now()});
}

absl::Status ShardBatches::OnShardEnd(Checkpointer& checkpointer) {
  checkpointer_ = &checkpointer;
  {
    absl::MutexLock lock(&mu_);
    for (const auto& lane : lanes_) lane->Flush();
    NoteChange();
  }
  const bool idle = WorkUntil(&ShardBatches::Idle);
  // A lane's checkpoint must not come after the consumer's, of the end.
  if (idle) StopLanes();
  MaybeCheckpoint();
  if (idle) return absl::OkStatus();
  return absl::UnavailableError(
      absl::StrCat("shard ", lease_.shard_id, " still has unfinished batches"));
}

absl::Status ShardBatches::OnReadEnd(Checkpointer& checkpointer) {
  checkpointer_ = &checkpointer;
  {
    const absl::MutexLock lock(&mu_);
    // An open window continues in the next run.
    if (!windows_.has_value()) {
      for (const auto& lane : lanes_) lane->Flush();
    }
    NoteChange();
  }
  if (WorkUntil(&ShardBatches::HasNoRecords)) return absl::OkStatus();
  return absl::UnavailableError(
      absl::StrCat("shard ", lease_.shard_id, " still has unfinished batches"));
}

void ShardBatches::OnHandOff(Checkpointer& checkpointer) {
  checkpointer_ = &checkpointer;
  StopLanes();
  {
    absl::MutexLock lock(&mu_);
    checkpoint_at_ = store_progress_at_ = absl::InfinitePast();
    checkpoint_again_at_ = absl::InfinitePast();
  }
  MaybeCheckpoint();
}

void ShardBatches::OnLeaseLost() { lost_ = true; }

absl::Time ShardBatches::CheckpointDueAt(absl::Time now) const {
  if (checkpointing_ || done_ == checkpointed_ || taken_ < newest_)
    return absl::InfiniteFuture();
  return !options_.checkpoint_when_idle || Moves(now)
             ? std::max(checkpoint_at_, checkpoint_again_at_)
             : checkpoint_again_at_;
}

bool ShardBatches::CheckpointLater(Checkpointer& checkpointer) {
  if (options_.checkpoint_when_idle ||
      options_.tumbling_window > absl::ZeroDuration()) {
    return false;
  }
  std::optional<RecordPosition> position;
  {
    absl::MutexLock lock(&mu_);
    if (done_ == checkpointed_) return true;
    position = done_;
  }
  if (!position.has_value() || !checkpointer.CheckpointLater(*position))
    return false;
  absl::MutexLock lock(&mu_);
  if (position > checkpointed_) checkpointed_ = std::move(position);
  return true;
}

// One thread at a time, so that checkpoints only go forward.
void ShardBatches::MaybeCheckpoint() {
  Checkpointer* const checkpointer = checkpointer_;
  if (checkpointer != nullptr && CheckpointLater(*checkpointer)) return;
  while (checkpointer != nullptr && !lost_ && checkpointer->holds_lease() &&
         (TryCheckpoint(*checkpointer) || TryStoreProgress(*checkpointer))) {
  }
}

bool ShardBatches::TryCheckpoint(Checkpointer& checkpointer) {
  const absl::Time now = Now();
  RecordPosition position;
  {
    absl::MutexLock lock(&mu_);
    if (CheckpointDueAt(now) > now) return false;
    position = *done_;
    checkpointing_ = true;
  }
  const absl::Status status = checkpointer.Checkpoint(position);
  if (absl::IsFailedPrecondition(status)) lost_ = true;
  absl::MutexLock lock(&mu_);
  checkpointing_ = false;
  if (status.ok()) {
    checkpointed_ = position;
    checkpoint_at_ = now + kCheckpointPeriod;
    // A checkpoint removes the pending state.
    is_progress_stored_ = false;
    store_progress_at_ = absl::InfinitePast();
  } else {
    checkpoint_again_at_ = now + kCheckpointPause;
  }
  return true;
}

absl::Time ShardBatches::ProgressDueAt() const {
  const bool is_needed = options_.store_window_state ||
                         options_.max_record_age != absl::InfiniteDuration();
  if (!windows_.has_value() || !is_needed || checkpointing_ ||
      is_progress_stored_ || taken_ < newest_ || newest_ <= checkpointed_)
    return absl::InfiniteFuture();
  return std::max(store_progress_at_, checkpoint_again_at_);
}

bool ShardBatches::TryStoreProgress(Checkpointer& checkpointer) {
  const absl::Time now = Now();
  WindowProgress progress{.settings = WindowSettings(options_, lease_)};
  {
    const absl::MutexLock lock(&mu_);
    if (ProgressDueAt() > now) return false;
    progress.newest = newest_;
    for (const auto& lane : lanes_) {
      if (options_.store_window_state)
        progress.lanes.push_back(lane->progress());
    }
    checkpointing_ = is_progress_stored_ = true;
    store_progress_at_ = now + kCheckpointPeriod;
  }
  absl::Status status =
      checkpointer.Prepare(progress.newest, progress.Encode());
  // The states of the group's other shards have used up the limit.
  if (absl::IsResourceExhausted(status)) {
    progress.lanes.clear();
    status = checkpointer.Prepare(progress.newest, progress.Encode());
  }
  if (absl::IsFailedPrecondition(status)) lost_ = true;
  const absl::MutexLock lock(&mu_);
  checkpointing_ = false;
  if (!status.ok()) is_progress_stored_ = false;
  return true;
}

}  // namespace trireme::client
