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

void RunUpdateStreamWarmThroughput(KinesisCallPtr call) {
  call->broker().capacity().UpdateWarmThroughput(
      {call->Stream(), *call->input().Integer("WarmThroughputMiBps")},
      kKinesisCallTimeout, ReplyWith(call, WriteUpdateStreamWarmThroughput));
}

}  // namespace

KinesisOperation UpdateStreamWarmThroughputOperation() {
  return {"UpdateStreamWarmThroughput",
          OfStream({{"WarmThroughputMiBps",
                     Integer().Required().Range(0, kWarmMibpsMax)}}),
          RunUpdateStreamWarmThroughput};
}

}  // namespace trireme
