#include "server/aws/kinesis/descriptions.h"
#include "server/aws/kinesis/operations.h"
#include "server/aws/kinesis/shapes.h"
#include "server/base/limits/limits.h"
#include "server/streams/admin/capacity_operations.h"

namespace trireme {
namespace {

void RunUpdateStreamMode(KinesisCallPtr call) {
  const MessageView in = call->input();
  call->broker().capacity().UpdateStreamMode(
      {call->Stream(),
       StreamModeNamed(in.Structure("StreamModeDetails")->String("StreamMode")),
       in.Integer("WarmThroughputMiBps")},
      kKinesisCallTimeout, Acknowledge(call));
}

}  // namespace

KinesisOperation UpdateStreamModeOperation() {
  return {
      "UpdateStreamMode",
      OfStreamArn({{"StreamModeDetails", StreamModeDetailsShape().Required()},
                   {"WarmThroughputMiBps", Integer().Range(0, kWarmMibpsMax)}}),
      RunUpdateStreamMode};
}

}  // namespace trireme
