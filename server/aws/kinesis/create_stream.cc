#include <utility>

#include "server/aws/kinesis/descriptions.h"
#include "server/aws/kinesis/operations.h"
#include "server/aws/kinesis/shapes.h"
#include "server/base/limits/limits.h"
#include "server/streams/admin/stream_operations.h"

namespace trireme {
namespace {

// Without a word on its capacity a stream is on demand.
StreamMode ModeOf(const MessageView& in) {
  if (const auto mode = in.Structure("StreamModeDetails")) {
    return StreamModeNamed(mode->String("StreamMode"));
  }
  return in.Has("ShardCount") ? StreamMode::kProvisioned
                              : StreamMode::kOnDemand;
}

// A stream whose capacity is its shards needs their number.
bool LacksShardCount(const MessageView& in) {
  return !in.Has("ShardCount") && ModeOf(in) == StreamMode::kProvisioned;
}

void Check(const nlohmann::json& message, Violations* violations) {
  if (LacksShardCount(MessageView(message))) violations->AddNull("shardCount");
}

Task<absl::Status> RunCreateStream(KinesisCall& call) {
  const MessageView in = call.input();
  CreateStreamRequest request;
  request.stream_name = in.String("StreamName");
  request.shard_count = in.Integer("ShardCount").value_or(0);
  request.max_record_size_in_kib = in.Integer("MaxRecordSizeInKiB").value_or(0);
  request.tags = in.StringMap<Tags>("Tags");
  request.mode = ModeOf(in);
  request.warm_mibps = in.Integer("WarmThroughputMiBps");
  request.distribution =
      RecordDistributionNamed(in.String("RecordDistributionStrategy"));
  co_return co_await call.broker().streams().CreateStream(std::move(request),
                                                          call.context());
}

}  // namespace

KinesisOperation CreateStreamOperation() {
  return {"CreateStream",
          Structure({
              {"ShardCount", Integer().Range(1, 100'000)},
              {"StreamName", ResourceNameShape().Required()},
              {"StreamModeDetails", StreamModeDetailsShape()},
              {"Tags", TagMapShape()},
              {"WarmThroughputMiBps", Integer().Range(0, kWarmMibpsMax)},
              {"MaxRecordSizeInKiB", Integer().Range(kStreamRecordKibMaxLow,
                                                     kStreamRecordKibMaxHigh)},
              {"RecordDistributionStrategy", RecordDistributionShape()},
          }),
          RunCreateStream, Check};
}

}  // namespace trireme
