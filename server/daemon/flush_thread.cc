#include "server/daemon/flush_thread.h"

#include "server/daemon/time_file.h"
#include "storage/base/errors.h"
#include "storage/base/status_macros.h"
#include "storage/shards/retention.h"

namespace trireme {
namespace {

// A quiet node flushes too, so that a restart replays little and the segment
// log's files can be recycled.
constexpr absl::Duration kFlushPeriod = absl::Minutes(1);
constexpr absl::Duration kFlushPollPeriod = absl::Milliseconds(20);

}  // namespace

bool FlushThread::AwaitFlush(absl::Duration timeout) {
  const uint64_t request = ++flushes_requested_;
  const absl::Duration deadline = node_.clock->MonotonicNow() + timeout;
  while (flushes_served_ < request) {
    if (node_.clock->MonotonicNow() >= deadline) return false;
    if (node_.stop->WaitFor(kFlushPollPeriod)) return false;
  }
  return true;
}

void FlushThread::Run() {
  absl::Duration next_flush = node_.clock->MonotonicNow() + kFlushPeriod;
  while (!node_.stop->WaitFor(kUpkeepPeriod)) {
    const absl::Duration now = node_.clock->MonotonicNow();
    const uint64_t requests = flushes_requested_;
    const bool is_awaited = requests > flushes_served_;
    if (!is_awaited && !node_.state->flusher().FlushDue() && now < next_flush)
      continue;
    next_flush = now + kFlushPeriod;
    absl::Status status = is_awaited ? node_.state->Flush()
                                     : node_.state->flusher().FlushAtLeisure();
    if (status.ok()) {
      flushes_served_ = requests;
      // One partition at a time, so that a stop does not wait for all of them.
      const absl::StatusOr<bool> has_moved = KeepRaised();
      if (has_moved.value_or(false)) next_flush = now;
      status = has_moved.status();
    }
    // Damage is met by StoreRepair.
    if (!status.ok() && ReasonOf(status) != ErrorReason::kDiskFull &&
        !absl::IsDataLoss(status)) {
      node_.on_fatal(status);
    }
  }
}

// The copies bound the number of partitions. That grows only with new entries,
// so their time counts, and an idle node rewrites nothing.
absl::StatusOr<bool> FlushThread::KeepRaised() {
  const auto time = ExpiryTime::Earlier(
      NewestStampMs(*node_.state) - kExpirySlackMs, node_.removal_clock.Now());
  const uint64_t free = node_.disk.Look().value_or(FolderLimit::Room()).free;
  if (!node_.state->mover().HasRaised(time, free)) return false;
  const std::optional<ExpiryTime> confirmed = node_.removal_clock.Confirm();
  if (!confirmed) return false;
  RETURN_IF_ERROR(node_.state->mover().KeepRaised(
      ExpiryTime::Earlier(time, *confirmed), free));
  return true;
}

}  // namespace trireme
