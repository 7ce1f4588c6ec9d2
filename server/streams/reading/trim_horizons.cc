#include "server/streams/reading/trim_horizons.h"

#include <algorithm>

#include "server/base/api/replica_tasks.h"

namespace trireme {
namespace {

constexpr absl::Duration kConfirmationLife = absl::Seconds(5);
constexpr absl::Duration kConfirmationTimeout = absl::Seconds(2);

}  // namespace

TrimHorizons::Confirmation TrimHorizons::confirmed() const {
  absl::MutexLock lock(&mu_);
  return confirmed_;
}

bool TrimHorizons::IsRecent() const { return IsRecent(confirmed()); }

bool TrimHorizons::IsRecent(const Confirmation& confirmation) const {
  return clock_->ElapsedNow() - confirmation.elapsed <= kConfirmationLife &&
         absl::AbsDuration(clock_->WallNow() - confirmation.time.now()) <=
             kConfirmationLife;
}

TrimHorizon TrimHorizons::Of(const Stream& stream) const {
  // Before the catalog, which is then at least as new.
  const Confirmation then = confirmed();
  const auto found = catalog_->Find(stream.id);
  const Stream& newest = found != nullptr ? *found : stream;
  const ExpiryTime now = clock_->ExpiryNow();
  const int64_t likely_ms = newest.TrimHorizonMs(now);
  return {std::min(newest.TrimHorizonMs(then.time), likely_ms), likely_ms,
          IsRecent(then), newest.TrimHorizonMs(now.now_ms())};
}

void TrimHorizons::Confirm() const {
  if (!is_confirming_.exchange(true)) Start(RunConfirmation());
}

Task<> TrimHorizons::RunConfirmation() const {
  const ExpiryTime began = clock_->ExpiryNow();
  const absl::Duration elapsed = clock_->ElapsedNow();
  const absl::Status fresh = co_await PassBarrier(
      replicas_, kMetaGroup, RequestContext(clock_, kConfirmationTimeout));
  // The barrier has also brought a second clock, in case ours was ahead.
  if (fresh.ok()) {
    const auto time = ExpiryTime::Earlier(began, clock_->ExpiryNow());
    absl::MutexLock lock(&mu_);
    confirmed_ = {time, elapsed};
  }
  is_confirming_ = false;
}

}  // namespace trireme
