// ExpiryTime is the time by which records expire: a moment of cluster time, and
// the earlier spans of cluster time that are not known to have elapsed, because
// the clocks jumped over them. Those spans add nothing to a record's age
// (docs/internals/architecture.md#time).
//
// A value that is cheap to copy. All times are in Unix milliseconds.
#ifndef TRIREME_STORAGE_BASE_EXPIRY_TIME_H_
#define TRIREME_STORAGE_BASE_EXPIRY_TIME_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <utility>
#include <vector>

#include "absl/time/time.h"

namespace trireme {

struct TimeSpan {
  int64_t from_ms = 0;
  int64_t until_ms = 0;

  friend bool operator==(const TimeSpan&, const TimeSpan&) = default;
};

// Spans in ascending order that do not touch each other.
class SkippedTime {
 public:
  static constexpr size_t kSpansMax = 64;

  // Beyond kSpansMax, it joins the two nearest spans, which keeps records
  // longer. It ignores the part of a span before 1970.
  void Add(TimeSpan span);
  void Add(const SkippedTime& other);
  // Removes the spans that end before the range, and cuts off what follows it.
  void KeepWithin(TimeSpan range);

  const std::vector<TimeSpan>& spans() const { return spans_; }

  friend bool operator==(const SkippedTime&, const SkippedTime&) = default;

 private:
  std::vector<TimeSpan> spans_;
};

class ExpiryTime {
 public:
  // The stamp of an entry converts to it, because nothing in replicated state
  // depends on skipped time.
  // NOLINTNEXTLINE(google-explicit-constructor)
  ExpiryTime(int64_t now_ms = 0,
             std::shared_ptr<const SkippedTime> skipped = nullptr)
      : now_ms_(now_ms), skipped_(std::move(skipped)) {}
  explicit ExpiryTime(absl::Time now) : now_ms_(absl::ToUnixMillis(now)) {}

  int64_t now_ms() const { return now_ms_; }
  absl::Time now() const { return absl::FromUnixMillis(now_ms_); }

  // Whatever was stamped before the result is older than `age`.
  int64_t HorizonMs(absl::Duration age) const;
  ExpiryTime Before(absl::Duration elapsed) const {
    return {HorizonMs(elapsed), skipped_};
  }
  ExpiryTime After(absl::Duration elapsed) const {
    return {now_ms_ + absl::ToInt64Milliseconds(elapsed), skipped_};
  }
  // Whatever has expired by the result has expired by both.
  static ExpiryTime Earlier(const ExpiryTime& a, const ExpiryTime& b);

 private:
  int64_t now_ms_;
  std::shared_ptr<const SkippedTime> skipped_;  // Null: there is none.
};

}  // namespace trireme

#endif  // TRIREME_STORAGE_BASE_EXPIRY_TIME_H_
