#include "server/aws/kinesis/descriptions.h"
#include "server/aws/kinesis/operations.h"
#include "server/aws/kinesis/shapes.h"
#include "server/base/limits/limits.h"
#include "server/streams/admin/capacity_operations.h"

namespace trireme {
namespace {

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

KinesisOperation UpdateStreamWarmThroughputOperation() {
  return {"UpdateStreamWarmThroughput",
          OfStream({{"WarmThroughputMiBps",
                     Integer().Required().Range(0, kWarmMibpsMax)}}),
          RunUpdateStreamWarmThroughput};
}

}  // namespace trireme
