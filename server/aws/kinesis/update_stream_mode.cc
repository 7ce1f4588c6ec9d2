#include "server/aws/kinesis/descriptions.h"
#include "server/aws/kinesis/operations.h"
#include "server/aws/kinesis/shapes.h"
#include "server/base/limits/limits.h"
#include "server/streams/admin/capacity_operations.h"

namespace trireme {
namespace {

Task<absl::Status> RunUpdateStreamMode(KinesisCall& call) {
  const MessageView in = call.input();
  const UpdateStreamModeRequest request{
      call.Stream(),
      StreamModeNamed(in.Structure("StreamModeDetails")->String("StreamMode")),
      in.Integer("WarmThroughputMiBps")};
  co_return co_await call.broker().capacity().UpdateStreamMode(request,
                                                               call.context());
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
