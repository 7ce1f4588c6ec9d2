// The responses of GetStreamMetrics and GetReaderLag.
#ifndef TRIREME_SERVER_CLUSTER_INSPECTION_STREAM_METRICS_H_
#define TRIREME_SERVER_CLUSTER_INSPECTION_STREAM_METRICS_H_

#include <optional>
#include <vector>

#include "absl/time/time.h"
#include "server/base/api/router.h"
#include "server/base/metrics/history.h"
#include "server/cluster/inspection/stream_history.h"
#include "server/streams/reading/stream_loads.h"
#include "trireme/v1/inspection.pb.h"

namespace trireme {

// Nothing for READER_KIND_UNSPECIFIED and unknown values.
std::optional<History::Kind> SeriesKindOf(v1::ReaderKind kind);

void AddStreamHistory(const StreamHistory& history, StreamId stream,
                      v1::GetStreamMetricsResponse* response);
// `wanted` are shards of the stream; those that are closed are left out.
void AddStreamLoad(StreamLoads* loads, const StreamPtr& stream,
                   const std::vector<const Shard*>& wanted, absl::Time now,
                   v1::GetStreamMetricsResponse* response);

v1::Lag LagMessage(const ReaderLag& lag);
v1::GetReaderLagResponse SummarizeReaderLag(const ReaderLag& lag);
v1::GetReaderLagResponse DescribeReaderLag(
    const StreamHistory& history, const History::Series& reader,
    const std::vector<const Shard*>& wanted, bool include_leases);

}  // namespace trireme

#endif  // TRIREME_SERVER_CLUSTER_INSPECTION_STREAM_METRICS_H_
