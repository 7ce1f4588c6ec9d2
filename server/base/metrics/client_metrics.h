// ClientMetrics keeps what clients tell of themselves: the KCL and the KPL send
// it to CloudWatch. Thread-safe; nothing survives a crash.
#ifndef TRIREME_SERVER_BASE_METRICS_CLIENT_METRICS_H_
#define TRIREME_SERVER_BASE_METRICS_CLIENT_METRICS_H_

#include <cstdint>
#include <map>
#include <string>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "server/base/metrics/metric_text.h"

namespace trireme {

// What was measured, some times since the last report.
struct ClientDatum {
  std::string space;  // CloudWatch's namespace; the KCL's is its application.
  std::string name;
  std::string unit;
  MetricLabels dimensions;
  double sum = 0;
  double samples = 0;
};

class ClientMetrics {
 public:
  // The limits of one user. Values for further series are dropped.
  static constexpr size_t kSeriesMax = 10'000;
  static constexpr size_t kLabelBytesMax = 4u << 20;
  // All users together may have this many times as much.
  static constexpr size_t kShares = 4;
  // A series without a value for this long gives up its place.
  static constexpr absl::Duration kIdleMax = absl::Hours(1);

  // The texts of `datum` must be UTF-8.
  void Add(const std::string& user, const ClientDatum& datum, absl::Time now);
  void WriteTo(MetricText* text) const;

 private:
  struct Totals {
    double sum = 0;
    double samples = 0;
    std::string user;  // Who sent the first value.
    absl::Time updated;
  };
  struct Usage {
    size_t series = 0;
    size_t label_bytes = 0;
  };

  void DropIdleSeries(absl::Time now) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);

  mutable absl::Mutex mu_;
  std::map<std::string, Usage> usage_by_user_ ABSL_GUARDED_BY(mu_);
  size_t label_bytes_ ABSL_GUARDED_BY(mu_) = 0;
  absl::Time swept_ ABSL_GUARDED_BY(mu_);
  std::map<MetricLabels, Totals> totals_ ABSL_GUARDED_BY(mu_);
  uint64_t dropped_ ABSL_GUARDED_BY(mu_) = 0;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_BASE_METRICS_CLIENT_METRICS_H_
