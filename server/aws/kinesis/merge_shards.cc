#include "server/aws/kinesis/operations.h"
#include "server/aws/kinesis/shapes.h"
#include "server/streams/admin/reshard_operations.h"

namespace trireme {
namespace {

void RunMergeShards(KinesisCallPtr call) {
  const MessageView in = call->input();
  call->broker().reshards().MergeShards(
      {call->Stream(), in.String("ShardToMerge"),
       in.String("AdjacentShardToMerge")},
      kKinesisCallTimeout, Acknowledge(call));
}

}  // namespace

KinesisOperation MergeShardsOperation() {
  return {"MergeShards",
          OfStream({{"ShardToMerge", ResourceNameShape().Required()},
                    {"AdjacentShardToMerge", ResourceNameShape().Required()}}),
          RunMergeShards};
}

}  // namespace trireme
