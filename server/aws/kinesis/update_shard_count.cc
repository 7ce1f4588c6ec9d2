#include "server/aws/kinesis/descriptions.h"
#include "server/aws/kinesis/operations.h"
#include "server/aws/kinesis/shapes.h"
#include "server/streams/admin/reshard_operations.h"

namespace trireme {
namespace {

void WriteUpdateShardCount(const UpdateShardCountResponse& update,
                           KinesisCall& call, MessageWriter* writer) {
  WriteNames(*update.stream, call.account(), writer);
  writer->Key("CurrentShardCount")
      .Integer(static_cast<int64_t>(update.stream->open.size()));
  writer->Key("TargetShardCount").Integer(update.target_shard_count);
}

Task<absl::Status> RunUpdateShardCount(KinesisCall& call) {
  const UpdateShardCountRequest request{
      call.Stream(), *call.input().Integer("TargetShardCount")};
  co_return co_await call.ReplyWith(
      call.broker().reshards().UpdateShardCount(request, call.context()),
      WriteUpdateShardCount);
}

}  // namespace

KinesisOperation UpdateShardCountOperation() {
  return {
      "UpdateShardCount",
      OfStream(
          {{"TargetShardCount", Integer().Required().Range(1, kIntegerMax)},
           {"ScalingType", String().Required().OneOf({"UNIFORM_SCALING"})}}),
      RunUpdateShardCount};
}

}  // namespace trireme
