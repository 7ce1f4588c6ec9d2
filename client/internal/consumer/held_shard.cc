#include "client/internal/consumer/held_shard.h"

#include <algorithm>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/time/clock.h"
#include "client/error.h"
#include "client/internal/consumer/lease_clock.h"

namespace trireme::client {
namespace {

constexpr int64_t kUncommittedBytesMax = 16 << 20;
constexpr int64_t kUnreportedBytesMax = 2 << 20;
// A fast handler's outputs are collected for this long.
constexpr absl::Duration kOutputLinger = absl::Milliseconds(5);

void AssignPosition(const RecordPosition& position, std::string* text) {
  text->assign(position.sequence_number);
  absl::StrAppend(text, "/",
                  absl::Dec(position.sub_sequence_number, absl::kZeroPad7));
}

}  // namespace

std::string PositionText(const RecordPosition& position) {
  std::string text;
  AssignPosition(position, &text);
  return text;
}

std::optional<RecordPosition> ParsePosition(absl::string_view text) {
  const std::pair<std::string, absl::string_view> parts =
      absl::StrSplit(text, '/');
  RecordPosition position{parts.first};
  if (!absl::SimpleAtoi(parts.second, &position.sub_sequence_number))
    return std::nullopt;
  return position;
}

HeldShard::HeldShard(v1::ShardAssigned assigned, v1::WorkerHandle worker,
                     bool awaits_start, std::shared_ptr<HeldShard> earlier,
                     LinkSignals* signals)
    : assigned_(std::move(assigned)),
      worker_(std::move(worker)),
      signals_(*signals),
      earlier_(std::move(earlier)),
      awaits_start_(awaits_start) {
  report_.set_shard_id(assigned_.shard_id());
  report_.set_lease_counter(assigned_.lease_counter());
  report_.set_position(assigned_.position());
}

HeldShard::Mode HeldShard::mode() const {
  const absl::MutexLock lock(&mu_);
  return mode_;
}

bool HeldShard::Held() const {
  return mode_ != Mode::kLost && LeaseNow() < std::min(valid_until_, deadline_);
}

bool HeldShard::is_held() const {
  const absl::MutexLock lock(&mu_);
  return Held();
}

bool HeldShard::has_ended() const {
  const absl::MutexLock lock(&mu_);
  return has_ended_;
}

bool HeldShard::was_taken() const {
  const absl::MutexLock lock(&mu_);
  return was_taken_;
}

void HeldShard::AwaitEnd() const {
  const absl::MutexLock lock(&mu_, absl::Condition(&has_ended_));
}

absl::Duration HeldShard::Stall() const {
  const bool is_busy = (is_in_call_ || is_working_) && !has_ended_;
  return is_busy ? LeaseNow() - busy_since_ : absl::ZeroDuration();
}

absl::Duration HeldShard::stall() const {
  const absl::MutexLock lock(&mu_);
  return Stall();
}

std::string HeldShard::position() const {
  const absl::MutexLock lock(&mu_);
  return report_.position();
}

std::string HeldShard::checkpoint() const {
  const absl::MutexLock lock(&mu_);
  return report_.checkpoint();
}

// --- the link ---

void HeldShard::Add(v1::ConsumeBatch batch) {
  const absl::MutexLock lock(&mu_);
  if (!IsEnding() && !awaits_new_call_) batches_.push_back(std::move(batch));
}

void HeldShard::Renew(absl::Duration valid_until) {
  const absl::MutexLock lock(&mu_);
  // A processor must wait while the cluster cannot be reached.
  if (mode_ != Mode::kLost && LeaseNow() >= valid_until_)
    busy_since_ = LeaseNow();
  valid_until_ = valid_until;
}

void HeldShard::Revoke(absl::Duration deadline) {
  Enter(Mode::kEnding);
  const absl::MutexLock lock(&mu_);
  // A later call cannot tell when the hand-off has begun.
  if (deadline_ == absl::InfiniteDuration()) deadline_ = deadline;
}

void HeldShard::Enter(Mode mode) {
  const absl::MutexLock lock(&mu_);
  mode_ = std::max(mode_, mode);
  has_news_ |= has_ended_;
  if (IsEnding()) batches_.clear();
  if (mode != Mode::kLost) return;
  was_taken_ |= !has_ended_ && !report_.position().starts_with("end");
  signals_.output_bytes -= std::exchange(output_bytes_, 0);
  report_.clear_outputs();
}

bool HeldShard::Resume(v1::ConsumeOpen* open) {
  const absl::MutexLock lock(&mu_);
  if (awaits_start_) mode_ = Mode::kLost;
  if (mode_ == Mode::kLost) return false;
  batches_.clear();
  awaits_new_call_ = false;
  awaited_number_ = 0;
  has_news_ = true;
  v1::ShardProgress& held = *open->add_shards();
  held.set_shard_id(report_.shard_id());
  held.set_lease_counter(report_.lease_counter());
  held.set_position(report_.position());
  held.set_release(report_.release());
  return true;
}

std::optional<int64_t> HeldShard::Report(bool is_regular, int64_t room,
                                         v1::ConsumeProgress* progress) {
  const absl::MutexLock lock(&mu_);
  const absl::Duration stall = Stall();
  const bool is_busy = stall > absl::ZeroDuration();
  const bool has_news = has_news_ && mode_ != Mode::kLost;
  if ((awaits_start_ && !has_ended_) || !(has_news || (is_regular && is_busy)))
    return 0;
  if (output_bytes_ > room) return std::nullopt;
  // At the end of a read, the worker would get a released shard again.
  report_.set_release(has_ended_ && mode_ == Mode::kEnding);
  google::protobuf::RepeatedPtrField<v1::Output> outputs;
  outputs.Swap(report_.mutable_outputs());
  v1::ShardProgress& report = *progress->add_shards() = report_;
  report.mutable_outputs()->Swap(&outputs);
  if (is_busy) report.set_stalled_ms(absl::ToInt64Milliseconds(stall));
  if (mode_ == Mode::kLost) report.clear_lease_counter();
  if (awaited_ > stored_ && awaited_number_ == 0) {
    awaited_number_ = progress->number();
    progress->set_commit(true);
  }
  has_news_ = false;
  reported_at_ = LeaseNow();
  return std::exchange(output_bytes_, 0);
}

void HeldShard::OnCommitted(uint64_t number) {
  const absl::MutexLock lock(&mu_);
  if (awaited_number_ != 0 && awaited_number_ <= number) stored_ = awaited_;
}

// --- the shard's thread ---

void HeldShard::AwaitEarlierLease() {
  if (earlier_ != nullptr) std::exchange(earlier_, nullptr)->AwaitEnd();
}

void HeldShard::Start(absl::string_view position) {
  const absl::MutexLock lock(&mu_);
  report_.set_position(std::string(position));
  awaits_start_ = false;
  has_news_ = true;
  signals_.report_soon();
}

std::optional<v1::ConsumeBatch> HeldShard::Next(absl::Time until) {
  const absl::MutexLock lock(&mu_);
  const auto has_work = [this]() ABSL_SHARED_LOCKS_REQUIRED(mu_) {
    return !batches_.empty() || mode_ != Mode::kRunning;
  };
  mu_.AwaitWithDeadline(absl::Condition(&has_work), until);
  if (batches_.empty()) return std::nullopt;
  v1::ConsumeBatch batch = std::move(batches_.front());
  batches_.pop_front();
  return batch;
}

void HeldShard::OnCorruptBlock() {
  const absl::MutexLock lock(&mu_);
  batches_.clear();
  awaits_new_call_ = true;
  signals_.has_corrupt_block = true;
  signals_.report_soon();
}

bool HeldShard::AwaitHeld() {
  const absl::MutexLock lock(&mu_);
  while (!IsEnding() && !Held()) {
    const auto has_changed = [this, before = valid_until_]()
                                 ABSL_SHARED_LOCKS_REQUIRED(mu_) {
                                   return IsEnding() || valid_until_ != before;
                                 };
    mu_.Await(absl::Condition(&has_changed));
  }
  return !IsEnding();
}

bool HeldShard::Pause(absl::Duration pause) {
  const absl::MutexLock lock(&mu_);
  return !mu_.AwaitWithTimeout(absl::Condition(this, &HeldShard::IsEnding),
                               pause);
}

void HeldShard::SetBusy(bool* reason, bool is_busy) {
  if (is_busy && !is_in_call_ && !is_working_) busy_since_ = LeaseNow();
  *reason = is_busy;
}

void HeldShard::SetInCall(bool is_in_call) {
  const absl::MutexLock lock(&mu_);
  SetBusy(&is_in_call_, is_in_call);
}

void HeldShard::SetWorking(bool is_working) {
  const absl::MutexLock lock(&mu_);
  SetBusy(&is_working_, is_working);
}

void HeldShard::NoteProgress() {
  const absl::MutexLock lock(&mu_);
  busy_since_ = LeaseNow();
}

void HeldShard::Advance(absl::string_view position, bool is_urgent) {
  const absl::MutexLock lock(&mu_);
  if (position > report_.position())
    report_.set_position(std::string(position));
  has_news_ = true;
  if (is_urgent || output_bytes_ > 0) signals_.report_soon();
}

void HeldShard::Complete(const RecordPosition& position,
                         std::span<v1::Output> outputs, int64_t bytes) {
  const absl::MutexLock lock(&mu_);
  if (mode_ == Mode::kLost) return;
  AssignPosition(position, report_.mutable_position());
  has_news_ = true;
  busy_since_ = LeaseNow();
  if (outputs.empty()) return;
  for (v1::Output& output : outputs) *report_.add_outputs() = std::move(output);
  output_bytes_ += bytes;
  signals_.output_bytes += bytes;
  const auto is_full = [this]() ABSL_SHARED_LOCKS_REQUIRED(mu_) {
    return output_bytes_ >= kUnreportedBytesMax ||
           signals_.output_bytes >= kUncommittedBytesMax;
  };
  if (busy_since_ - reported_at_ < kOutputLinger && !is_full()) return;
  reported_at_ = busy_since_;
  signals_.report_soon();
  const absl::Condition is_ending(this, &HeldShard::IsEnding);
  while (is_full() && !mu_.AwaitWithTimeout(is_ending, kOutputLinger)) {
  }
}

void HeldShard::CheckpointLater(absl::string_view position) {
  const absl::MutexLock lock(&mu_);
  if (position <= report_.checkpoint()) return;
  report_.set_checkpoint(std::string(position));
  // The node stores no checkpoint beyond the position.
  if (position > report_.position()) report_.set_position(report_.checkpoint());
  has_news_ = true;
}

absl::Status HeldShard::Commit(absl::string_view position,
                               absl::Duration timeout) {
  CheckpointLater(position);
  const absl::MutexLock lock(&mu_);
  if (position > awaited_) {
    awaited_ = std::string(position);
    awaited_number_ = 0;
    has_news_ = true;
    signals_.report_soon();
  }
  const auto is_known = [&]() ABSL_SHARED_LOCKS_REQUIRED(mu_) {
    return stored_ >= position || mode_ == Mode::kLost;
  };
  const absl::Duration give_up_at = LeaseNow() + timeout;
  while (!is_known() && Held() && LeaseNow() < give_up_at) {
    mu_.AwaitWithTimeout(
        absl::Condition(&is_known),
        std::min({valid_until_, deadline_, give_up_at}) - LeaseNow());
  }
  if (stored_ >= position) return absl::OkStatus();
  // A lease that has only lapsed may still be renewed.
  if (mode_ == Mode::kLost || LeaseNow() >= deadline_) return LeaseLost();
  return MakeError(absl::StatusCode::kUnavailable, "", "Checkpoint",
                   "the cluster has not confirmed it in time");
}

absl::Status HeldShard::LeaseLost() const {
  return MakeError(
      absl::StatusCode::kFailedPrecondition, kLeaseLost, "Checkpoint",
      absl::StrCat("the lease on ", assigned_.shard_id(),
                   " was lost or has expired; another worker may hold it now"));
}

void HeldShard::End() {
  const absl::MutexLock lock(&mu_);
  has_ended_ = has_news_ = true;
  signals_.report_soon();
}

}  // namespace trireme::client
