// The cluster's problems and its readers' lag, for Prometheus.
#ifndef TRIREME_SERVER_OPERATIONS_HEALTH_METRICS_H_
#define TRIREME_SERVER_OPERATIONS_HEALTH_METRICS_H_

#include <vector>

#include "absl/time/time.h"
#include "server/base/metrics/metric_text.h"
#include "server/cluster/cluster_status.h"
#include "server/cluster/inspection/reader_lag.h"
#include "storage/catalog/catalog.h"

namespace trireme {

void AddProblemMetrics(const ClusterStatus& status,
                       const std::vector<ReaderLag>& lags, absl::Time now,
                       MetricText* text);
void AddLagMetrics(const ClusterStatus& status,
                   const std::vector<ReaderLag>& lags, const Catalog& catalog,
                   MetricText* text);

// Of this node. They have no values unless it has a tier.
void AddTierMetrics(const ClusterStatus& status, MetricText* text);

}  // namespace trireme

#endif  // TRIREME_SERVER_OPERATIONS_HEALTH_METRICS_H_
