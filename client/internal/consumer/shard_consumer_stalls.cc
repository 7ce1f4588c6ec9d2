// How a ShardConsumer notices that its processor makes no progress.
#include <algorithm>
#include <optional>

#include "absl/strings/str_cat.h"
#include "client/error.h"
#include "client/internal/consumer/lease_clock.h"
#include "client/internal/consumer/shard_consumer.h"

namespace trireme::client {

void ShardConsumer::CheckStall() {
  const ReadingOptions& reading = context_->reading;
  absl::ReleasableMutexLock lock(&mu_);
  if (!busy_since_.has_value() || mode_ == Mode::kLost || ended_) return;
  // It must wait while the cluster cannot be reached.
  if (!Held()) return RestartStall();
  const absl::Duration stall = LeaseNow() - *busy_since_;
  const bool times_out = stall >= reading.stall_timeout;
  if (!times_out &&
      stall < std::max(reading.stall_warning, 2 * stall_reported_))
    return;
  stall_reported_ = stall;
  has_timed_out_ = times_out;
  if (times_out) StopProcessing();
  lock.Release();
  context_->on_error(
      lease_.shard_id,
      MakeError(absl::StatusCode::kDeadlineExceeded, kProcessorStalled, "",
                absl::StrCat(
                    "no record has been processed for ",
                    absl::FormatDuration(absl::Trunc(stall, absl::Seconds(1))),
                    times_out ? "; releasing the shard to another worker"
                              : ", although some are waiting")));
}

bool ShardConsumer::has_timed_out() const {
  absl::MutexLock lock(&mu_);
  return has_timed_out_;
}

void ShardConsumer::RestartStall() {
  if (busy_since_.has_value()) busy_since_ = LeaseNow();
  stall_reported_ = absl::ZeroDuration();
}

void ShardConsumer::NoteProgress() {
  absl::MutexLock lock(&mu_);
  RestartStall();
}

void ShardConsumer::SetWorking(bool is_working) {
  absl::MutexLock lock(&mu_);
  is_working_ = is_working;
  UpdateBusy();
}

void ShardConsumer::SetInCall(bool is_in_call) {
  absl::MutexLock lock(&mu_);
  is_in_call_ = is_in_call;
  UpdateBusy();
}

void ShardConsumer::UpdateBusy() {
  const bool is_busy = is_in_call_ || is_working_;
  if (is_busy == busy_since_.has_value()) return;
  busy_since_ = is_busy ? std::optional(LeaseNow()) : std::nullopt;
  stall_reported_ = absl::ZeroDuration();
}

}  // namespace trireme::client
