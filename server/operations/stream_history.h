// StreamHistory knows what was written to each stream over the last hour, and
// how far its readers were behind (docs/operate/monitoring.md#metrics-history):
// it counts what this node applies, and is told the rest.
//
// Owned by the FrontEnd; thread-safe. Nothing survives a crash.
#ifndef TRIREME_SERVER_OPERATIONS_STREAM_HISTORY_H_
#define TRIREME_SERVER_OPERATIONS_STREAM_HISTORY_H_

#include <cstdint>
#include <map>
#include <string>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "server/broker/broker.h"
#include "server/limits/written_streams.h"
#include "server/metrics/history.h"
#include "server/metrics/metric_text.h"
#include "storage/catalog/catalog.h"

namespace trireme {

class StreamHistory {
 public:
  WrittenStreams& written() { return written_; }

  // Once every History::kPeriod; `now` never goes back. `written`: in other
  // cells than this node's. Blocks on the disk.
  void Measure(Broker& broker, absl::Duration now,
               WrittenStreams::RatesByCell written = {});

  // JSON: all there is of a stream.
  std::string Describe(const Stream& stream) const;
  // The newest values alone, of all streams that have any, and of cells.
  std::string DescribeAll(const Catalog& catalog) const;
  // Of consumer groups, for Prometheus.
  void AddGroups(const Catalog& catalog, MetricText* text) const;

 private:
  WrittenStreams written_;

  mutable absl::Mutex mu_;
  History history_ ABSL_GUARDED_BY(mu_);
  // As measured last, of those that have answered.
  std::map<uint32_t, WrittenStreams::Rate> cells_ ABSL_GUARDED_BY(mu_);
};

}  // namespace trireme

#endif  // TRIREME_SERVER_OPERATIONS_STREAM_HISTORY_H_
