#include "server/streams/reading/trim_horizons.h"

#include <algorithm>

namespace trireme {
namespace {

constexpr absl::Duration kConfirmationLife = absl::Seconds(5);
constexpr absl::Duration kConfirmationTimeout = absl::Seconds(2);

}  // namespace

TrimHorizon TrimHorizons::Of(const Stream& stream) const {
  // Before the catalog, which is then at least as new.
  const absl::Time confirmed = absl::FromUnixMillis(confirmed_ms_);
  const auto found = catalog_->Find(stream.id);
  const Stream& newest = found != nullptr ? *found : stream;
  const absl::Time now = clock_->WallNow();
  return {newest.TrimHorizonMs(std::min(confirmed, now)),
          newest.TrimHorizonMs(now), now - confirmed <= kConfirmationLife};
}

void TrimHorizons::Confirm() const {
  if (is_confirming_.exchange(true)) return;
  replicas_->ReadBarrier(
      {kMetaGroup, kConfirmationTimeout,
       [this, began = clock_->WallNow()](const absl::Status& fresh) {
         // The barrier has also brought a second clock, in case ours was ahead.
         if (fresh.ok())
           confirmed_ms_ =
               absl::ToUnixMillis(std::min(began, clock_->WallNow()));
         is_confirming_ = false;
       }});
}

}  // namespace trireme
