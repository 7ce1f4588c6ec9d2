#include "server/aws/kinesis/descriptions.h"
#include "server/aws/kinesis/operations.h"
#include "server/aws/kinesis/shapes.h"
#include "server/streams/admin/capacity_operations.h"

namespace trireme {
namespace {

Task<absl::Status> RunUpdateStreamRecordDistributionStrategy(
    KinesisCall& call) {
  const UpdateRecordDistributionRequest request{
      call.Stream(), RecordDistributionNamed(
                         call.input().String("RecordDistributionStrategy"))};
  co_return co_await call.broker().capacity().UpdateRecordDistribution(
      request, call.context());
}

}  // namespace

KinesisOperation UpdateStreamRecordDistributionStrategyOperation() {
  return {"UpdateStreamRecordDistributionStrategy",
          OfStreamArn({{"RecordDistributionStrategy",
                        RecordDistributionShape().Required()}}),
          RunUpdateStreamRecordDistributionStrategy};
}

}  // namespace trireme
