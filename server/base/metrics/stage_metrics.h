// The CPU time of each stage that puts and reads pass through
// (docs/operate/sizing.md#cpu).
#ifndef TRIREME_SERVER_BASE_METRICS_STAGE_METRICS_H_
#define TRIREME_SERVER_BASE_METRICS_STAGE_METRICS_H_

#include "replication/crew.h"
#include "server/base/metrics/metric_text.h"

namespace trireme {

// `crew` may be null.
void AddStageMetrics(const Crew* crew, MetricText* text);

}  // namespace trireme

#endif  // TRIREME_SERVER_BASE_METRICS_STAGE_METRICS_H_
