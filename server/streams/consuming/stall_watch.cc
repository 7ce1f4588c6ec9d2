#include "server/streams/consuming/stall_watch.h"

#include <algorithm>
#include <utility>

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

void StallWatch::Resume(const WorkerStall& stall) {
  if (stall.stalled_ms == 0) return;
  resumed_ = stall;
  active_at_ = scope_.Now() - absl::Milliseconds(stall.stalled_ms);
  resumes_until_ = scope_.Now() + kConsumeStepTimeout;
}

void StallWatch::ResumeOutputs(absl::Duration age) {
  // An older plan may be another worker's, so it does not bring the timeout.
  active_at_ = std::min(active_at_, scope_.Now() - std::min(age, warning_));
}

void StallWatch::OnReport(ShardIndex shard,
                          std::optional<absl::Duration> stalled) {
  if (stalled.has_value()) OnAdvance();
  if (stalled >= warning_) return Note(shard, *stalled, /*is_reported=*/true);
  const auto stall = stalls_.find(shard);
  if (stall != stalls_.end() && stall->second.is_reported) stalls_.erase(stall);
}

void StallWatch::OnAdvance() {
  const absl::Duration now = scope_.Now();
  resumes_until_ = now;
  if (now - std::exchange(active_at_, now) < warning_) return;
  std::erase_if(stalls_,
                [](const auto& entry) { return !entry.second.is_reported; });
}

void StallWatch::Note(ShardIndex shard, absl::Duration length,
                      bool is_reported) {
  Stall& stall = stalls_[shard];
  stall.is_reported = is_reported;
  stall.length = length;
  stall.noted_at = scope_.Now();
  if (length < 2 * stall.warned_of) return;
  stall.warned_of = length;
  const absl::Duration unit =
      absl::Milliseconds(length < absl::Seconds(1) ? 1 : 1000);
  scope_.TellStalled(
      shard, absl::StrCat("no record has been processed for ",
                          absl::FormatDuration(absl::Trunc(length, unit)),
                          ", although some are waiting"));
}

StallWatch::Stalls StallWatch::Check(std::optional<ShardIndex> oldest_held) {
  const absl::Duration now = scope_.Now();
  if (!oldest_held.has_value()) {
    if (now >= resumes_until_) active_at_ = now;
  } else if (now - active_at_ >= warning_) {
    Note(*oldest_held, now - active_at_, /*is_reported=*/false);
  }
  std::erase_if(stalls_, [&](const auto& entry) {
    return now - entry.second.noted_at >
           kStallReportsMissedMax * scope_.progress_interval();
  });
  Stalls found;
  if (now < resumes_until_) found.longest = resumed_;
  for (const auto& [shard, stall] : stalls_) {
    const int64_t ms = absl::ToInt64Milliseconds(stall.length);
    if (ms > found.longest.stalled_ms) found.longest = {ms, shard};
    if (stall.length >= timeout_) found.timed_out.push_back(shard);
  }
  return found;
}

}  // namespace trireme
