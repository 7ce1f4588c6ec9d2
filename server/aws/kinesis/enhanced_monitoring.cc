#include <utility>

#include "server/aws/kinesis/descriptions.h"
#include "server/aws/kinesis/operations.h"
#include "server/aws/kinesis/shapes.h"
#include "server/base/limits/limits.h"
#include "server/streams/admin/settings_operations.h"
#include "storage/catalog/shard_metrics.h"

namespace trireme {
namespace {

void WriteMonitoring(const MonitoringResponse& changed, KinesisCall& call,
                     MessageWriter* writer) {
  WriteNames(*changed.stream, call.account(), writer);
  WriteStrings("CurrentShardLevelMetrics", changed.before.Names(), writer);
  WriteStrings("DesiredShardLevelMetrics", changed.after.Names(), writer);
}

template <bool kEnable>
Task<absl::Status> ChangeMonitoring(KinesisCall& call) {
  MonitoringRequest request{call.Stream(),
                            call.input().Strings("ShardLevelMetrics"), kEnable};
  co_return co_await call.ReplyWith(
      call.broker().settings().ChangeEnhancedMonitoring(std::move(request),
                                                        call.context()),
      WriteMonitoring);
}

Shape MonitoringInput() {
  return OfStream(
      {{"ShardLevelMetrics", List(String().OneOf(ShardMetrics::AllNames()))
                                 .Required()
                                 .Length(1, kShardMetricsOfRequestMax)}});
}

}  // namespace

KinesisOperation EnableEnhancedMonitoringOperation() {
  return {"EnableEnhancedMonitoring", MonitoringInput(),
          ChangeMonitoring<true>};
}

KinesisOperation DisableEnhancedMonitoringOperation() {
  return {"DisableEnhancedMonitoring", MonitoringInput(),
          ChangeMonitoring<false>};
}

}  // namespace trireme
