// History keeps what was measured over the last hour, a value each ten seconds,
// of a bounded number of series: 1.5 KiB each, 15 MiB at most.
//
// Owned by a StreamHistory, which guards it. Nothing survives a crash.
#ifndef TRIREME_SERVER_BASE_METRICS_HISTORY_H_
#define TRIREME_SERVER_BASE_METRICS_HISTORY_H_

#include <array>
#include <compare>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/time/time.h"
#include "storage/base/ids.h"

namespace trireme {

class History {
 public:
  static constexpr absl::Duration kPeriod = absl::Seconds(10);
  static constexpr size_t kPoints = 360;
  static constexpr size_t kSeriesMax = 10'000;  // What is beyond is left out.

  enum class Kind {
    kBytesWritten,    // A second.
    kRecordsWritten,  // The same.
    kBehind,          // Any reader, in milliseconds.
    kConsumerBehind,  // A registered consumer.
    kGroupBehind,     // A consumer group.
    kKclBehind,       // A KCL application.
    kQueueBehind,
    kChannelBehind,
    kHighestBehind,  // The highest of a stream's other lags.
  };
  struct Series {
    StreamId stream;
    Kind kind = Kind::kBytesWritten;
    std::string reader;     // Of those that have a name.
    ShardIndex shard = {};  // In a History of single shards.

    friend auto operator<=>(const Series&, const Series&) = default;
  };

  // What is added from here on was measured at `now`, which never goes back.
  void Begin(absl::Duration now);
  void Add(const Series& series, double value);
  // Adds a 0, which neither starts a series nor keeps it from expiring.
  void AddIdle(const Series& series);

  // From the oldest that is known to that of the newest measurement; NaN: not
  // known.
  using Values = std::vector<float>;
  Values ValuesOf(const Series& series) const;  // Empty for an unknown series.
  void ForEach(
      StreamId stream,
      absl::FunctionRef<void(const Series&, const Values&)> tell) const;

 private:
  struct Points {
    std::array<float, kPoints> values;  // Of period p at p % kPoints.
    int64_t last = 0;                   // Period of the newest one.
    int64_t last_active = 0;            // The same, ignoring AddIdle.
  };

  void Append(double value, Points* points) const;
  Values ValuesIn(const Points& points) const;

  int64_t period_ = 0;  // Of the newest measurement.
  std::map<Series, Points> series_;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_BASE_METRICS_HISTORY_H_
