// What the system says of this process, under the names that Prometheus's own
// libraries give it.
#ifndef TRIREME_SERVER_BASE_METRICS_PROCESS_METRICS_H_
#define TRIREME_SERVER_BASE_METRICS_PROCESS_METRICS_H_

#include "server/base/metrics/metric_text.h"

namespace trireme {

// What cannot be read is left out.
void AddProcessMetrics(MetricText* text);

}  // namespace trireme

#endif  // TRIREME_SERVER_BASE_METRICS_PROCESS_METRICS_H_
