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

void Change(KinesisCallPtr call, bool enable) {
  call->broker().settings().ChangeEnhancedMonitoring(
      {call->Stream(), call->input().Strings("ShardLevelMetrics"), enable},
      kKinesisCallTimeout, ReplyWith(call, WriteMonitoring));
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
          [](KinesisCallPtr call) { Change(std::move(call), true); }};
}

KinesisOperation DisableEnhancedMonitoringOperation() {
  return {"DisableEnhancedMonitoring", MonitoringInput(),
          [](KinesisCallPtr call) { Change(std::move(call), false); }};
}

}  // namespace trireme
