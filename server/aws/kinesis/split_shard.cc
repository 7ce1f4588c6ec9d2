#include "server/aws/kinesis/operations.h"
#include "server/aws/kinesis/shapes.h"
#include "server/streams/admin/reshard_operations.h"

namespace trireme {
namespace {

Task<absl::Status> RunSplitShard(KinesisCall& call) {
  const MessageView in = call.input();
  const SplitShardRequest request{call.Stream(), in.String("ShardToSplit"),
                                  in.String("NewStartingHashKey")};
  co_return co_await call.broker().reshards().SplitShard(request,
                                                         call.context());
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
