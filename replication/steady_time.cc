#include "replication/steady_time.h"

#include <algorithm>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "storage/base/logging.h"
#include "storage/shards/retention.h"

namespace trireme {
namespace {

// Twice the rate at which NTP corrects a clock.
constexpr int kAnchorSlewDivisor = 1'000;
// Delayed messages look like a jump, but only for a moment. Those that were in
// flight when the machine was suspended are late by the whole suspension.
constexpr absl::Duration kClockJumpSettling = absl::Seconds(3);
// Longer than anything is kept, the dictionaries of encrypted streams included.
constexpr absl::Duration kSkippedTimeLife = absl::Hours(410 * 24);

bool AreClose(absl::Time a, absl::Time b) {
  return absl::AbsDuration(a - b) <= kClockTolerance;
}

absl::Time MedianNear(absl::Time expected, const ClockReading& clocks) {
  const bool is_later = !AreClose(clocks.earlier, clocks.later) &&
                        absl::AbsDuration(clocks.later - expected) <
                            absl::AbsDuration(clocks.earlier - expected);
  return is_later ? clocks.later : clocks.earlier;
}

// The start of the first span that cluster time has returned into or before.
int64_t FirstUndoneMs(const SkippedTime& skipped, int64_t now_ms) {
  for (const TimeSpan& span : skipped.spans()) {
    if (absl::Milliseconds(span.until_ms - now_ms) > kClockTolerance)
      return span.from_ms;
  }
  return INT64_MAX;
}

std::string WholeSecondsText(absl::Duration duration) {
  return absl::FormatDuration(
      absl::Trunc(absl::AbsDuration(duration), absl::Seconds(1)));
}

std::string JumpText(absl::Duration jump) {
  return absl::StrCat(WholeSecondsText(jump),
                      jump > absl::ZeroDuration() ? " forward" : " back");
}

}  // namespace

SteadyTime::SteadyTime(const ClockReading& clocks)
    : elapsed_(clocks.elapsed),
      epoch_(clocks.earlier - clocks.elapsed),
      anchor_(epoch_),
      confirmed_ms_(absl::ToUnixMillis(clocks.earlier)) {}

void SteadyTime::Resume(const TimeReport& saved) {
  confirmed_ms_ = reached_ms_ = saved.confirmed_ms;
  skipped_ = interrupted_ = saved.skipped;
  skipped_.KeepWithin({0, confirmed_ms_});
  BeginProbation();
  Publish();
}

void SteadyTime::Step(const ClockReading& clocks) {
  const absl::Duration passed =
      clocks.elapsed - std::exchange(elapsed_, clocks.elapsed);
  if (is_steady_) {
    Follow(MedianNear(now(), clocks), passed);
  } else {
    LeapTo(clocks.earlier);
  }
  Confirm(clocks.has_peers);
}

void SteadyTime::Hear(const ClockReading& clocks,
                      const std::optional<TimeReport>& peer) {
  const bool is_peer_steady = peer.has_value() && peer->is_steady;
  const absl::Time theirs = absl::FromUnixMillis(peer ? peer->now_ms : 0);
  if (!is_steady_) {
    if (is_peer_steady) Join(theirs);
    is_steady_ = is_peer_steady || AreClose(clocks.earlier, clocks.later);
    Step(clocks);
  } else if (HasSettledJump() && is_peer_steady &&
             AreClose(theirs, jump_->median)) {
    // What the peer has skipped itself is in its report.
    Adopt(jump_->median, std::max(NowMs(), peer->confirmed_ms));
  }
  if (peer.has_value()) skipped_.Add(peer->skipped);
  // A node of release 0.4 removes records by its clock in any case.
  if (probation_.has_value())
    confirmed_ms_ =
        std::max(confirmed_ms_, peer ? peer->confirmed_ms : NowMs());
  Confirm(clocks.has_peers);
  Publish();
}

void SteadyTime::MoveTo(absl::Time time) { epoch_ = anchor_ = time - elapsed_; }

void SteadyTime::LeapTo(absl::Time time) {
  const bool is_ahead = time > now() + kClockTolerance;
  MoveTo(time);
  if (!is_ahead) return;
  BeginProbation();
  Publish();
}

void SteadyTime::Join(absl::Time peer_time) {
  LeapTo(peer_time);
  // The clocks returned from that jump while this node was down.
  const int64_t undone_ms = FirstUndoneMs(skipped_, NowMs());
  skipped_.KeepWithin({0, undone_ms});
  reached_ms_ = std::min(reached_ms_, undone_ms);
}

void SteadyTime::Follow(absl::Time median, absl::Duration passed) {
  const absl::Duration slew = absl::AbsDuration(passed) / kAnchorSlewDivisor;
  anchor_ += std::clamp(epoch_ - anchor_, -slew, slew);
  if (AreClose(median, anchor_ + elapsed_)) {
    if (jump_.has_value() && jump_->is_logged)
      LogInfo("the nodes' clocks agree with the cluster's time again");
    jump_.reset();
    epoch_ = median - elapsed_;
    return;
  }
  if (!jump_.has_value()) {
    jump_ = Jump{.since = elapsed_, .changed = elapsed_};
  } else if (!AreClose(median, jump_->median + passed)) {
    jump_->changed = elapsed_;
  }
  jump_->median = median;
  const absl::Duration held = elapsed_ - jump_->since;
  if (held >= kClockJumpHold && HasSettledJump()) return Adopt(median, NowMs());
  if (held < kClockJumpSettling || std::exchange(jump_->is_logged, true))
    return;
  LogWarning(absl::StrCat(
      "most nodes' clocks have jumped ", JumpText(median - now()),
      "; the cluster's time follows them unless they return within ",
      WholeSecondsText(kClockJumpHold)));
}

bool SteadyTime::HasSettledJump() const {
  return jump_.has_value() && elapsed_ - jump_->changed >= kClockJumpSettling;
}

void SteadyTime::Adopt(absl::Time median, int64_t skipped_from_ms) {
  LogWarning(absl::StrCat("the cluster's time has followed the nodes' clocks ",
                          JumpText(median - now()),
                          "; records still expire by the elapsed time"));
  jump_.reset();
  MoveTo(median);
  if (NowMs() - skipped_from_ms > absl::ToInt64Milliseconds(kClockTolerance))
    skipped_.Add({skipped_from_ms, NowMs()});
  if (probation_.has_value()) probation_->since = elapsed_;
  Publish();
}

void SteadyTime::BeginProbation() {
  if (NowMs() - confirmed_ms_ > kExpirySlackMs)
    probation_ = Probation{elapsed_, NowMs()};
}

void SteadyTime::Confirm(bool has_peers) {
  if (probation_.has_value()) {
    if (!has_peers || (jump_.has_value() && jump_->is_logged))
      probation_->since = elapsed_;
    const bool has_passed = !jump_.has_value() &&
                            elapsed_ - probation_->since >= kDowntimeProbation;
    const int64_t downtime_ms = probation_->until_ms - confirmed_ms_;
    if (!has_passed && downtime_ms > kExpirySlackMs) return;
    if (has_passed) {
      skipped_.Add(interrupted_);
      LogInfo(absl::StrCat("the cluster was down for ",
                           WholeSecondsText(absl::Milliseconds(downtime_ms)),
                           ", and that time now counts toward retention"));
    }
    probation_.reset();
    Publish();
  }
  confirmed_ms_ = is_steady_ ? NowMs() : std::max(confirmed_ms_, NowMs());
  if (!is_steady_) return;
  reached_ms_ = std::max(reached_ms_, confirmed_ms_);
  interrupted_ = {};
}

void SteadyTime::Publish() {
  // The time after a step back is yet to elapse, so it counts again.
  if (is_steady_) {
    reached_ms_ = std::min(reached_ms_, FirstUndoneMs(skipped_, NowMs()));
    skipped_.KeepWithin({0, NowMs()});
    if (probation_.has_value())
      probation_->until_ms = std::min(probation_->until_ms, NowMs());
  }
  if (!probation_.has_value() && !skipped_.spans().empty()) {
    const ExpiryTime time(NowMs(), std::make_shared<SkippedTime>(skipped_));
    skipped_.KeepWithin({time.HorizonMs(kSkippedTimeLife), INT64_MAX});
  }
  SkippedTime all = skipped_;
  if (probation_.has_value()) all.Add({confirmed_ms_, probation_->until_ms});
  if (all.spans().empty()) return uncounted_.reset();
  if (uncounted_ == nullptr || *uncounted_ != all)
    uncounted_ = std::make_shared<const SkippedTime>(std::move(all));
}

TimeReport SteadyTime::Report() const {
  return {.now_ms = NowMs(),
          .is_steady = is_steady_,
          .confirmed_ms = std::min(confirmed_ms_, NowMs()),
          .skipped = skipped_};
}

TimeReport SteadyTime::ReportToSave() const {
  TimeReport report = Report();
  report.confirmed_ms = std::max(confirmed_ms_, reached_ms_);
  report.skipped.Add(interrupted_);
  if (jump_.has_value())
    report.skipped.Add({NowMs(), absl::ToUnixMillis(jump_->median)});
  return report;
}

}  // namespace trireme
