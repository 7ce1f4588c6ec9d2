#include "storage/base/expiry_time.h"

#include <algorithm>

namespace trireme {

void SkippedTime::Add(TimeSpan span) {
  span.from_ms = std::max<int64_t>(span.from_ms, 0);
  if (span.from_ms >= span.until_ms) return;
  auto next =
      std::ranges::lower_bound(spans_, span.from_ms, {}, &TimeSpan::until_ms);
  while (next != spans_.end() && next->from_ms <= span.until_ms) {
    span = {std::min(span.from_ms, next->from_ms),
            std::max(span.until_ms, next->until_ms)};
    next = spans_.erase(next);
  }
  spans_.insert(next, span);
  if (spans_.size() <= kSpansMax) return;
  const auto distance = [this](size_t first) {
    return spans_[first + 1].from_ms - spans_[first].until_ms;
  };
  size_t nearest = 0;
  for (size_t i = 1; i + 1 < spans_.size(); ++i) {
    if (distance(i) < distance(nearest)) nearest = i;
  }
  spans_[nearest + 1].from_ms = spans_[nearest].from_ms;
  spans_.erase(spans_.begin() + static_cast<std::ptrdiff_t>(nearest));
}

void SkippedTime::Add(const SkippedTime& other) {
  for (const TimeSpan& span : other.spans_) Add(span);
}

void SkippedTime::KeepWithin(TimeSpan range) {
  std::erase_if(spans_, [range](const TimeSpan& span) {
    return span.until_ms < range.from_ms || span.from_ms >= range.until_ms;
  });
  if (!spans_.empty())
    spans_.back().until_ms = std::min(spans_.back().until_ms, range.until_ms);
}

int64_t ExpiryTime::HorizonMs(absl::Duration age) const {
  int64_t at_ms = now_ms_;
  int64_t left_ms = absl::ToInt64Milliseconds(age);
  if (skipped_ == nullptr) return at_ms - left_ms;
  const std::vector<TimeSpan>& spans = skipped_->spans();
  for (size_t i = spans.size(); i-- > 0;) {
    if (spans[i].from_ms >= at_ms) continue;
    const int64_t elapsed_ms = std::max<int64_t>(0, at_ms - spans[i].until_ms);
    if (elapsed_ms >= left_ms) break;
    left_ms -= elapsed_ms;
    at_ms = spans[i].from_ms;
  }
  return at_ms - left_ms;
}

ExpiryTime ExpiryTime::Earlier(const ExpiryTime& a, const ExpiryTime& b) {
  const int64_t now_ms = std::min(a.now_ms_, b.now_ms_);
  if (a.skipped_ == b.skipped_ || b.skipped_ == nullptr)
    return {now_ms, a.skipped_};
  auto both = std::make_shared<SkippedTime>(*b.skipped_);
  if (a.skipped_ != nullptr) both->Add(*a.skipped_);
  return {now_ms, std::move(both)};
}

}  // namespace trireme
