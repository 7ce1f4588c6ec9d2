#include "storage/tier/tier_reader.h"

#include <vector>

#include "absl/strings/str_cat.h"
#include "storage/base/clock.h"
#include "storage/base/errors.h"
#include "storage/base/machine.h"
#include "storage/base/monotonic_event.h"
#include "storage/base/status_macros.h"
#include "storage/tier/tier_frame.h"

namespace trireme {
namespace {

// Shorter than another cell waits for the read.
constexpr absl::Duration kClientDownloadWait = absl::Seconds(3);
constexpr absl::Duration kScanDownloadWait = absl::Minutes(1);
constexpr absl::Duration kScanDownloadPause = absl::Milliseconds(500);

absl::Status TierUnavailable(absl::string_view why) {
  return MakeError(
      ErrorReason::kTierUnavailable,
      absl::StrCat("cannot read records that have moved to the object store: ",
                   why, "; `trireme cluster status` has the details"));
}

}  // namespace

std::string DescribeTierDamage(const TierObjectName& object,
                               const absl::Status& why) {
  return absl::StrCat("object ", object.ToString(), " is ",
                      absl::IsNotFound(why)
                          ? "missing"
                          : absl::StrCat("corrupt (", why.message(), ")"));
}

TierReader::TierReader(const TierOptions* options, const TierIndex* index)
    : index_(index),
      cache_(options->is_configured() ? std::make_unique<TierCache>(options)
                                      : nullptr) {}

absl::StatusOr<TierCache::Blocks> TierReader::Await(const PlacedFrame& frame,
                                                    Patience patience) const {
  if (cache_ == nullptr)
    return TierUnavailable("this node has no `tier` in its configuration");
  const bool is_patient = patience == Patience::kOfScan;
  const absl::Duration timeout =
      is_patient ? kScanDownloadWait : kClientDownloadWait;
  const Clock& clock = *Machine::Current().clock();
  const absl::Duration deadline = clock.MonotonicNow() + timeout;
  while (true) {
    auto blocks =
        cache_->Await(frame, deadline - clock.MonotonicNow(), is_patient);
    if (blocks.ok()) return blocks;
    if (IsTierDamage(blocks.status()))
      return TierUnavailable(DescribeTierDamage(frame.object, blocks.status()));
    // The store's own error may name hosts and keys, which are not a client's
    // concern.
    if (ReasonOf(blocks.status()) == ErrorReason::kTierUnavailable)
      return TierUnavailable("the store lacks this cluster's marker");
    if (!is_patient || !absl::IsUnavailable(blocks.status()) ||
        clock.MonotonicNow() >= deadline)
      return TierUnavailable("the store fails or is too slow");
    MonotonicEvent().WaitFor(kScanDownloadPause);
  }
}

std::optional<TierCache::Failure> TierReader::DamagedFrameOf(
    const TierSpan& span) const {
  const auto frames = index_->FramesOf(span, 1);
  if (cache_ == nullptr || !frames.ok() || frames->empty()) return std::nullopt;
  const absl::Status why =
      cache_->Await(frames->front(), kScanDownloadWait, /*is_patient=*/true)
          .status();
  if (!IsTierDamage(why)) return std::nullopt;
  return TierCache::Failure{frames->front(), why};
}

void TierReader::ReadAhead(std::span<const PlacedFrame> frames) const {
  if (cache_ != nullptr)
    cache_->ReadAhead(frames, TierCache::kReadAheadFramesMax);
}

absl::Status TierReader::Verify(const PlacedFrame& frame) const {
  ASSIGN_OR_RETURN(const auto blocks, Await(frame, Patience::kOfScan));
  cache_->Drop(frame);
  const StreamPlace& place = frame.object.id.place;
  const absl::Status read =
      ForEachTierBlock({place.group, {place.stream, frame.log}}, *blocks,
                       /*from=*/0, [](const StoredBlock&) { return true; });
  if (read.ok()) return absl::OkStatus();
  return TierUnavailable(DescribeTierDamage(frame.object, read));
}

absl::StatusOr<bool> TierReader::Read(
    TierSpan span, Patience patience,
    absl::FunctionRef<bool(const StoredBlock&)> take) const {
  // Unlike a client, a scan is known to need all of the span.
  const bool is_scan = patience == Patience::kOfScan;
  ASSIGN_OR_RETURN(
      std::vector<PlacedFrame> frames,
      index_->FramesOf(span, is_scan ? TierCache::kReadAheadFramesMax : 1));
  if (frames.empty()) return false;
  if (is_scan) ReadAhead(frames);
  ASSIGN_OR_RETURN(TierCache::Blocks blocks, Await(frames.front(), patience));
  while (blocks != nullptr) {
    const size_t depth = cache_->Begin(frames.front());
    bool wants_more = true;
    const absl::Status read = ForEachTierBlock(
        span.place, *blocks, span.from, [&](const StoredBlock& block) {
          if (block.stored.last() < span.from ||
              block.stored.arrival_ms < span.horizon_ms)
            return true;
          span.from = block.stored.last() + 1;
          wants_more = take(block);
          return wants_more;
        });
    if (!read.ok())
      return TierUnavailable(DescribeTierDamage(frames.front().object, read));
    if (span.from < frames.front().frame.until) break;
    ASSIGN_OR_RETURN(frames, index_->FramesOf(span, depth));
    cache_->ReadAhead(frames, depth);
    if (!wants_more || frames.empty()) break;
    blocks = cache_->Find(frames.front());
  }
  return true;
}

}  // namespace trireme
