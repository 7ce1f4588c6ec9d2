#include "server/base/metrics/history.h"

#include <algorithm>
#include <cmath>
#include <limits>

namespace trireme {
namespace {

constexpr float kUnknown = std::numeric_limits<float>::quiet_NaN();
constexpr auto kPointsKept = static_cast<int64_t>(History::kPoints);

size_t PlaceOf(int64_t period) {
  return static_cast<size_t>(period % kPointsKept);
}

}  // namespace

void History::Begin(absl::Duration now) {
  period_ = now / kPeriod;
  std::erase_if(series_, [this](const auto& one) {
    return one.second.last_active <= period_ - kPointsKept;
  });
}

void History::Add(const Series& series, double value) {
  auto found = series_.find(series);
  if (found == series_.end()) {
    if (series_.size() >= kSeriesMax) return;
    found = series_.try_emplace(series).first;
    found->second.values.fill(kUnknown);
    found->second.last = period_;
  }
  found->second.last_active = period_;
  Append(value, &found->second);
}

void History::AddIdle(const Series& series) {
  const auto found = series_.find(series);
  if (found != series_.end()) Append(0, &found->second);
}

void History::Append(double value, Points* points) const {
  while (points->last < period_)
    points->values[PlaceOf(++points->last)] = kUnknown;
  points->values[PlaceOf(period_)] = static_cast<float>(value);
}

History::Values History::ValuesIn(const Points& points) const {
  Values values;
  for (int64_t period = std::max<int64_t>(0, period_ - kPointsKept + 1);
       period <= period_; ++period) {
    const float value =
        period > points.last ? kUnknown : points.values[PlaceOf(period)];
    if (!values.empty() || !std::isnan(value)) values.push_back(value);
  }
  return values;
}

History::Values History::ValuesOf(const Series& series) const {
  const auto found = series_.find(series);
  return found == series_.end() ? Values() : ValuesIn(found->second);
}

void History::ForEach(
    StreamId stream,
    absl::FunctionRef<void(const Series&, const Values&)> tell) const {
  for (auto at = series_.lower_bound({stream, {}, ""});
       at != series_.end() && at->first.stream == stream; ++at) {
    tell(at->first, ValuesIn(at->second));
  }
}

}  // namespace trireme
