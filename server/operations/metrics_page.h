// MetricsPage is what Prometheus reads of a node (docs/operate/monitoring.md):
// its own part of the cluster, and the calls that it took itself, so that sums
// over all nodes are right.
#ifndef TRIREME_SERVER_OPERATIONS_METRICS_PAGE_H_
#define TRIREME_SERVER_OPERATIONS_METRICS_PAGE_H_

#include <string>

#include "absl/time/time.h"
#include "replication/crew.h"
#include "replication/log_writer.h"
#include "server/aws/sts/token_issuers.h"
#include "server/base/encryption/data_keys.h"
#include "server/base/metrics/call_metrics.h"
#include "server/base/metrics/client_metrics.h"
#include "server/broker/broker.h"
#include "server/cluster/inspection/stream_history.h"
#include "server/streams/reading/stream_loads.h"

namespace trireme {

struct MetricSources {
  Broker* broker = nullptr;
  const LogWriter::Metrics* log = nullptr;
  const DataKeys* data_keys = nullptr;
  const CallMetrics* grpc = nullptr;
  const CallMetrics* aws = nullptr;        // Null: there is no such endpoint.
  const ClientMetrics* clients = nullptr;  // The same.
  const TokenIssuers* issuers = nullptr;   // The same.
  const StreamHistory* history = nullptr;
  StreamLoads* loads = nullptr;
  const Crew* crew = nullptr;  // Null: there is none.
};

std::string RenderMetrics(const MetricSources& sources, absl::Time now);

}  // namespace trireme

#endif  // TRIREME_SERVER_OPERATIONS_METRICS_PAGE_H_
