// The operations that change the settings of a stream.
#include <utility>
#include <vector>

#include "server/aws/kinesis/descriptions.h"
#include "server/aws/kinesis/operations.h"
#include "server/aws/kinesis/shapes.h"
#include "server/base/limits/limits.h"
#include "server/streams/admin/capacity_operations.h"
#include "server/streams/admin/retention_operations.h"
#include "server/streams/admin/settings_operations.h"
#include "storage/catalog/shard_metrics.h"

namespace trireme {
namespace {

RetentionPeriodRequest RetentionRequestOf(KinesisCall& call) {
  return {call.Stream(), *call.input().Integer("RetentionPeriodHours")};
}

Task<absl::Status> Increase(KinesisCall& call) {
  co_return co_await call.broker().retention().Increase(
      RetentionRequestOf(call), call.context());
}

Task<absl::Status> Decrease(KinesisCall& call) {
  co_return co_await call.broker().retention().Decrease(
      RetentionRequestOf(call), call.context());
}

Shape RetentionInput() {
  // Which periods there may be is for the Broker to say, in its own words.
  return OfStream({{"RetentionPeriodHours", Integer().Required()}});
}

EncryptionRequest EncryptionRequestOf(KinesisCall& call) {
  const MessageView in = call.input();
  return {call.Stream(), in.String("EncryptionType") == "KMS",
          in.String("KeyId")};
}

Task<absl::Status> RunStartEncryption(KinesisCall& call) {
  co_return co_await call.broker().settings().StartStreamEncryption(
      EncryptionRequestOf(call), call.context());
}

Task<absl::Status> RunStopEncryption(KinesisCall& call) {
  co_return co_await call.broker().settings().StopStreamEncryption(
      EncryptionRequestOf(call), call.context());
}

Shape EncryptionInput() {
  return OfStream(
      {{"EncryptionType", String().Required().OneOf({"NONE", "KMS"})},
       {"KeyId", String().Required().Length(1, kKeyIdCharactersMax)}});
}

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

Task<absl::Status> RunUpdateMaxRecordSize(KinesisCall& call) {
  const UpdateMaxRecordSizeRequest request{
      call.Stream(), *call.input().Integer("MaxRecordSizeInKiB")};
  co_return co_await call.broker().settings().UpdateMaxRecordSize(
      request, call.context());
}

Task<absl::Status> RunUpdateStreamMode(KinesisCall& call) {
  const MessageView in = call.input();
  const UpdateStreamModeRequest request{
      call.Stream(),
      StreamModeNamed(in.Structure("StreamModeDetails")->String("StreamMode")),
      in.Integer("WarmThroughputMiBps")};
  co_return co_await call.broker().capacity().UpdateStreamMode(request,
                                                               call.context());
}

Task<absl::Status> RunUpdateStreamRecordDistributionStrategy(
    KinesisCall& call) {
  const UpdateRecordDistributionRequest request{
      call.Stream(), RecordDistributionNamed(
                         call.input().String("RecordDistributionStrategy"))};
  co_return co_await call.broker().capacity().UpdateRecordDistribution(
      request, call.context());
}

void WriteUpdateStreamWarmThroughput(const UpdateWarmThroughputResponse& update,
                                     KinesisCall& call, MessageWriter* writer) {
  WriteNames(*update.stream, call.account(), writer);
  WriteWarmThroughput(update.warm, writer);
}

Task<absl::Status> RunUpdateStreamWarmThroughput(KinesisCall& call) {
  const UpdateWarmThroughputRequest request{
      call.Stream(), *call.input().Integer("WarmThroughputMiBps")};
  co_return co_await call.ReplyWith(
      call.broker().capacity().UpdateWarmThroughput(request, call.context()),
      WriteUpdateStreamWarmThroughput);
}

}  // namespace

std::vector<KinesisOperation> KinesisSettingOperations() {
  return {
      {"IncreaseStreamRetentionPeriod", RetentionInput(), Increase},
      {"DecreaseStreamRetentionPeriod", RetentionInput(), Decrease},
      {"StartStreamEncryption", EncryptionInput(), RunStartEncryption},
      {"StopStreamEncryption", EncryptionInput(), RunStopEncryption},
      {"EnableEnhancedMonitoring", MonitoringInput(), ChangeMonitoring<true>},
      {"DisableEnhancedMonitoring", MonitoringInput(), ChangeMonitoring<false>},
      {"UpdateMaxRecordSize",
       OfStream({{"MaxRecordSizeInKiB",
                  Integer().Required().Range(kStreamRecordKibMaxLow,
                                             kStreamRecordKibMaxHigh)}}),
       RunUpdateMaxRecordSize},
      {"UpdateStreamMode",
       OfStreamArn(
           {{"StreamModeDetails", StreamModeDetailsShape().Required()},
            {"WarmThroughputMiBps", Integer().Range(0, kWarmMibpsMax)}}),
       RunUpdateStreamMode},
      {"UpdateStreamRecordDistributionStrategy",
       OfStreamArn({{"RecordDistributionStrategy",
                     RecordDistributionShape().Required()}}),
       RunUpdateStreamRecordDistributionStrategy},
      {"UpdateStreamWarmThroughput",
       OfStream({{"WarmThroughputMiBps",
                  Integer().Required().Range(0, kWarmMibpsMax)}}),
       RunUpdateStreamWarmThroughput}};
}

}  // namespace trireme
