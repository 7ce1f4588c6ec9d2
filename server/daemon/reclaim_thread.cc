#include "server/daemon/reclaim_thread.h"

#include "absl/strings/str_cat.h"
#include "storage/base/logging.h"

namespace trireme {
namespace {

constexpr absl::Duration kReclaimPeriod = absl::Seconds(10);
constexpr absl::Duration kObstacleLogDelay = absl::Minutes(1);
constexpr absl::Duration kObstacleLogPeriod = absl::Hours(1);

}  // namespace

void ReclaimThread::Run() {
  absl::Duration next_round = node_.clock->MonotonicNow();
  for (absl::Duration pause = kUpkeepPeriod; !node_.stop->WaitFor(pause);) {
    pause = kUpkeepPeriod;
    const absl::Duration begun = node_.clock->MonotonicNow();
    if (!has_new_trims_.exchange(false) && begun < next_round) continue;
    next_round = begun + kReclaimPeriod;
    const absl::StatusOr<FolderLimit::Room> disk = node_.disk.Look();
    if (!disk.ok()) {
      NoteObstacle(std::string(disk.status().message()));
      continue;
    }
    const absl::StatusOr<bool> has_worked = node_.state->expiry().Reclaim(
        node_.removal_clock.Now(), {disk->used + disk->free, disk->free},
        [this] { return node_.removal_clock.Confirm(); });
    NoteObstacle(node_.state->expiry().reclaim_obstacle());
    // Damage is met by StoreRepair.
    if (!has_worked.ok() && !absl::IsDataLoss(has_worked.status()))
      node_.on_fatal(has_worked.status());
    if (!has_worked.value_or(false)) continue;
    next_round = begun;
    // Puts get the disk half of the time, unless they need the space.
    pause = disk->free < kBackgroundFreeBytesMin
                ? absl::ZeroDuration()
                : node_.clock->MonotonicNow() - begun;
  }
}

void ReclaimThread::NoteObstacle(const std::string& obstacle) {
  const absl::Duration now = node_.clock->MonotonicNow();
  absl::MutexLock lock(&obstacle_mu_);
  if (obstacle.empty()) return obstructed_since_.reset();
  if (!obstructed_since_.has_value()) {
    obstructed_since_ = now;
    next_obstacle_log_ = now + kObstacleLogDelay;
  }
  if (now < next_obstacle_log_) return;
  next_obstacle_log_ = now + kObstacleLogPeriod;
  LogWarning(absl::StrCat(
      "node ", node_.self.value(),
      " cannot free the space of deleted or expired records yet: ", obstacle));
}

absl::Duration ReclaimThread::BlockedFor() const {
  absl::MutexLock lock(&obstacle_mu_);
  const absl::Duration now = node_.clock->MonotonicNow();
  return now - obstructed_since_.value_or(now);
}

}  // namespace trireme
