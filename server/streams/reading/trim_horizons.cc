#include "server/streams/reading/trim_horizons.h"

#include <algorithm>

namespace trireme {
namespace {

constexpr absl::Duration kConfirmationLife = absl::Seconds(5);
constexpr absl::Duration kConfirmationTimeout = absl::Seconds(2);

bool IsShortlyBefore(const ExpiryTime& confirmed, const ExpiryTime& now) {
  return absl::AbsDuration(now.now() - confirmed.now()) <= kConfirmationLife;
}

}  // namespace

ExpiryTime TrimHorizons::confirmed() const {
  absl::MutexLock lock(&mu_);
  return confirmed_;
}

bool TrimHorizons::IsRecent() const {
  return IsShortlyBefore(confirmed(), clock_->ExpiryNow());
}

TrimHorizon TrimHorizons::Of(const Stream& stream) const {
  // Before the catalog, which is then at least as new.
  const ExpiryTime then = confirmed();
  const auto found = catalog_->Find(stream.id);
  const Stream& newest = found != nullptr ? *found : stream;
  const ExpiryTime now = clock_->ExpiryNow();
  const int64_t likely_ms = newest.TrimHorizonMs(now);
  return {std::min(newest.TrimHorizonMs(then), likely_ms), likely_ms,
          IsShortlyBefore(then, now)};
}

void TrimHorizons::Confirm() const {
  if (is_confirming_.exchange(true)) return;
  replicas_->ReadBarrier(
      {kMetaGroup, kConfirmationTimeout,
       [this, began = clock_->ExpiryNow()](const absl::Status& fresh) {
         // The barrier has also brought a second clock, in case ours was ahead.
         if (fresh.ok()) {
           const auto time = ExpiryTime::Earlier(began, clock_->ExpiryNow());
           absl::MutexLock lock(&mu_);
           confirmed_ = time;
         }
         is_confirming_ = false;
       }});
}

}  // namespace trireme
