#include "server/streams/consuming/membership.h"

#include <cmath>

#include "absl/strings/str_cat.h"
#include "storage/base/errors.h"
#include "storage/base/shard_id.h"

namespace trireme {
namespace {

constexpr absl::Duration kLoadPeriodMin = absl::Milliseconds(100);
constexpr double kLoadChangeMin = 0.1;
constexpr absl::Duration kHurryAfterLoss = absl::Seconds(1);

}  // namespace

std::optional<uint64_t> LeaseLoad::Take(absl::Duration now,
                                        bool holds_records) {
  // A long batch is not idleness. It counts once it is processed.
  if (now - since_ < kLoadPeriodMin || (bytes_ == 0 && holds_records))
    return std::nullopt;
  const double seconds =
      absl::ToDoubleSeconds(now - std::exchange(since_, now));
  rate_ = (rate_ + static_cast<double>(std::exchange(bytes_, 0)) / seconds) / 2;
  const double rate = std::round(rate_);
  if (std::abs(rate - reported_) <= kLoadChangeMin * reported_)
    return std::nullopt;
  reported_ = rate;
  return static_cast<uint64_t>(rate);
}

MemberLease* Membership::Find(ShardIndex shard, uint64_t counter) {
  const auto found = leases.find(shard);
  const bool holds = found != leases.end() && found->second.counter == counter;
  return holds ? &found->second : nullptr;
}

void Membership::ReportLost(ShardIndex shard, absl::string_view reason) {
  feeds->Close(shard);
  if (!std::exchange(leases.at(shard).is_reported_lost, true))
    scope->TellLost(ShardIdToString(shard), reason);
}

void Membership::Remove(ShardIndex shard, absl::string_view reason) {
  ReportLost(shard, reason);
  leases.erase(shard);
  hurries_until = scope->Now() + kHurryAfterLoss;
}

void Membership::NoteProcessed(ShardIndex shard, MemberLease& lease) {
  lease.load.Add(
      feeds->OnProcessed(shard, lease.outputs.Written(lease.processed)));
}

void Membership::RefreshStream() {
  if (StreamPtr now = scope->parts().router->catalog().Find(stream->id))
    stream = std::move(now);
}

// The next call joins again, or finds that the group has been deleted.
absl::Status Membership::ErrorOfCommand(absl::Status error) {
  const ErrorReason reason = ReasonOf(error);
  if (reason != ErrorReason::kWorkerExpired &&
      reason != ErrorReason::kResourceNotFound)
    return error;
  return absl::UnavailableError(error.message());
}

}  // namespace trireme
