#include "server/streams/consuming/stall_watch.h"

#include <algorithm>

#include "absl/strings/str_cat.h"

namespace trireme {
namespace {

constexpr absl::Duration kStallWarning = absl::Minutes(1);
// A Lambda handler may run for 15 minutes.
constexpr absl::Duration kStallTimeout = absl::Minutes(20);
// A client repeats a stall with each regular report.
constexpr int kStallReportsMissedMax = 4;

absl::Duration OrDefault(int64_t ms, absl::Duration fallback) {
  return ms == 0 ? fallback : absl::Milliseconds(ms);
}

}  // namespace

StallWatch::StallWatch(ConsumeScope* scope)
    : scope_(*scope),
      timeout_(OrDefault(scope->open().stall_timeout_ms(), kStallTimeout)),
      warning_(std::min(timeout_, OrDefault(scope->open().stall_warning_ms(),
                                            kStallWarning))),
      active_at_(scope->Now()) {}

void StallWatch::OnReport(ShardIndex shard,
                          std::optional<absl::Duration> stalled) {
  if (stalled.has_value()) OnAdvance();
  if (stalled >= warning_) return Note(shard, *stalled);
  stalls_.erase(shard);
}

void StallWatch::Note(ShardIndex shard, absl::Duration length) {
  Stall& stall = stalls_[shard];
  stall.length = length;
  stall.noted_at = scope_.Now();
  if (length < 2 * stall.warned_of) return;
  stall.warned_of = length;
  scope_.TellStalled(
      shard,
      absl::StrCat("no record has been processed for ",
                   absl::FormatDuration(absl::Trunc(length, absl::Seconds(1))),
                   ", although some are waiting"));
}

StallWatch::Stalls StallWatch::Check(std::optional<ShardIndex> oldest_held) {
  const absl::Duration now = scope_.Now();
  if (!oldest_held.has_value()) {
    active_at_ = now;
  } else if (now - active_at_ >= warning_) {
    Note(*oldest_held, now - active_at_);
  }
  std::erase_if(stalls_, [&](const auto& entry) {
    return now - entry.second.noted_at >
           kStallReportsMissedMax * scope_.progress_interval();
  });
  Stalls found;
  for (const auto& [shard, stall] : stalls_) {
    const int64_t ms = absl::ToInt64Milliseconds(stall.length);
    if (ms > found.longest.stalled_ms) found.longest = {ms, shard};
    if (stall.length >= timeout_) found.timed_out.push_back(shard);
  }
  return found;
}

}  // namespace trireme
