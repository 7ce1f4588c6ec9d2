#include "server/aws/kinesis/operations.h"
#include "server/aws/kinesis/shapes.h"
#include "server/streams/admin/reshard_operations.h"

namespace trireme {
namespace {

Task<absl::Status> RunMergeShards(KinesisCall& call) {
  const MessageView in = call.input();
  const MergeShardsRequest request{call.Stream(), in.String("ShardToMerge"),
                                   in.String("AdjacentShardToMerge")};
  co_return co_await call.broker().reshards().MergeShards(request,
                                                          call.context());
}

}  // namespace

KinesisOperation MergeShardsOperation() {
  return {"MergeShards",
          OfStream({{"ShardToMerge", ResourceNameShape().Required()},
                    {"AdjacentShardToMerge", ResourceNameShape().Required()}}),
          RunMergeShards};
}

}  // namespace trireme
