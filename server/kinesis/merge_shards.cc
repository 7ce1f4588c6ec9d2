#include "server/broker/reshard_operations.h"
#include "server/kinesis/operations.h"
#include "server/kinesis/shapes.h"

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
