#include "server/aws/kinesis/operations.h"
#include "server/aws/kinesis/shapes.h"
#include "server/streams/admin/reshard_operations.h"

namespace trireme {
namespace {

void RunSplitShard(KinesisCallPtr call) {
  const MessageView in = call->input();
  call->broker().reshards().SplitShard(
      {call->Stream(), in.String("ShardToSplit"),
       in.String("NewStartingHashKey")},
      kKinesisCallTimeout, Acknowledge(call));
}

}  // namespace

KinesisOperation SplitShardOperation() {
  return {"SplitShard",
          // In the order in which the service tells what is wrong.
          Structure({{"NewStartingHashKey", HashKeyShape().Required()},
                     {"StreamName", ResourceNameShape()},
                     {"ShardToSplit", ResourceNameShape().Required()},
                     {"StreamARN", ArnShape()},
                     {"StreamId", StreamIdShape()}}),
          RunSplitShard};
}

}  // namespace trireme
