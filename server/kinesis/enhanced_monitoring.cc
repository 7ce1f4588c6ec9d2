#include "server/broker/settings_operations.h"
#include "server/kinesis/descriptions.h"
#include "server/kinesis/operations.h"
#include "server/kinesis/shapes.h"
#include "server/limits/limits.h"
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
