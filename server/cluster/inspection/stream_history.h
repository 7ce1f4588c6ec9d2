// StreamHistory knows what was written to each stream over the last hour, and
// how far its readers were behind (docs/operate/monitoring.md#metrics-history):
// it counts what this node applies, and is told the rest.
//
// Owned by the FrontEnd; thread-safe. Nothing survives a crash.
#ifndef TRIREME_SERVER_CLUSTER_INSPECTION_STREAM_HISTORY_H_
#define TRIREME_SERVER_CLUSTER_INSPECTION_STREAM_HISTORY_H_

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "server/base/limits/write_meter.h"
#include "server/base/metrics/history.h"
#include "server/cluster/cluster_status.h"
#include "server/cluster/inspection/reader_lag.h"
#include "storage/catalog/catalog.h"

namespace trireme {

class StreamHistory {
 public:
  // Unlike the history, it has no limit on the number of series.
  struct Measurement {
    std::map<History::Series, double> values;
    std::vector<ReaderLag> lags;  // Sorted by reader.

    // Null if it has no such reader.
    const ReaderLag* Find(const History::Series& reader) const;
  };

  explicit StreamHistory(WriteMeter* written) : written_(written) {}

  // Once every History::kPeriod; `now` never goes back. `written`: in other
  // cells than this node's.
  void Measure(const ClusterStatus& cluster, std::vector<ReaderLag> lags,
               absl::Duration now, WriteMeter::RatesByCell written = {});
  // If the measurement hangs, all lags become unknown.
  void ForgetOldLags(absl::Duration now);

  History::Values ValuesOf(const History::Series& series) const;
  History::Values ShardValuesOf(const History::Series& series) const;
  // For each period, the highest lag of any reader of the stream.
  History::Values HighestLag(StreamId stream) const {
    return ValuesOf({stream, History::Kind::kHighestBehind, ""});
  }
  std::shared_ptr<const Measurement> newest() const;  // Never null.

  // JSON: all there is of a stream.
  std::string Describe(const Stream& stream) const;
  // The newest values alone, of all streams that have any, and of cells.
  std::string DescribeAll(const Catalog& catalog) const;

 private:
  void AddShardLags(const std::vector<ReaderLag>& lags)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);

  WriteMeter* const written_;  // Set at construction.

  mutable absl::Mutex mu_;
  History history_ ABSL_GUARDED_BY(mu_);
  // Shards have their own limit, so that they cannot displace whole streams.
  History shard_history_ ABSL_GUARDED_BY(mu_);
  std::shared_ptr<const Measurement> newest_ ABSL_GUARDED_BY(mu_) =
      std::make_shared<const Measurement>();
  absl::Duration lags_expire_at_ ABSL_GUARDED_BY(mu_) =
      absl::InfiniteDuration();
  // As measured last, of those that have answered.
  std::map<uint32_t, WriteMeter::Rate> cells_ ABSL_GUARDED_BY(mu_);
};

}  // namespace trireme

#endif  // TRIREME_SERVER_CLUSTER_INSPECTION_STREAM_HISTORY_H_
