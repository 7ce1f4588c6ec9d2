#include "server/daemon/expiry_rounds.h"

#include "server/base/api/replica_tasks.h"
#include "storage/base/errors.h"
#include "trireme/internal/command.pb.h"

namespace trireme {
namespace {

// Longer than a reader relies on its catalog
// (server/streams/reading/trim_horizons.cc), as RecordExpiry::AdoptTrims
// requires.
constexpr absl::Duration kExpiryPeriod = absl::Seconds(6);
constexpr absl::Duration kDroppedLogLife = absl::Hours(24);
constexpr size_t kForgottenLogsMax = 10'000;  // In one entry.

}  // namespace

void ExpiryRounds::MaybeRun() {
  const absl::Duration now = node_.clock->MonotonicNow();
  if (now < next_round_) return;
  next_round_ = now + kExpiryPeriod;
  if (node_.state->expiry().AdoptTrims()) reclaimer_->OnNewTrims();
  ForgetDroppedLogs();
  const absl::Status status = Expire();
  // Damage is met by StoreRepair.
  if (!status.ok() && ReasonOf(status) != ErrorReason::kDiskFull &&
      !(absl::IsDataLoss(status) && !node_.state->damage().ok())) {
    node_.on_fatal(status);
  }
}

absl::Status ExpiryRounds::Expire() {
  if (!node_.state->expiry().HasExpired(node_.removal_clock.Now()))
    return absl::OkStatus();
  const std::optional<ExpiryTime> time = node_.removal_clock.Confirm();
  return time ? node_.state->expiry().DropExpired(*time) : absl::OkStatus();
}

void ExpiryRounds::ForgetDroppedLogs() {
  for (uint32_t number = 1; number < node_.state->catalog().group_count();
       ++number) {
    const GroupId group(number);
    if (node_.loop->LeaderOf(group) != node_.self) continue;
    v1::Command command;
    for (const ShardKey& log : node_.state->shards().DroppedBefore(
             group, node_.removal_clock.Now().HorizonMs(kDroppedLogLife),
             kForgottenLogsMax)) {
      auto& named = *command.mutable_forget_logs()->add_logs();
      named.set_stream_id(log.stream.value());
      named.set_shard(log.shard.value());
    }
    if (!command.has_forget_logs()) continue;
    // After a failure, the next round finds them again.
    Start(ProposeCommand(node_.loop, group, std::move(command),
                         RequestContext(node_.clock, kExpiryPeriod)),
          [](const ProposalOutcome&) {});
  }
}

}  // namespace trireme
