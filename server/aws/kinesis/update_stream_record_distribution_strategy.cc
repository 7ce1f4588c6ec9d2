#include "server/aws/kinesis/descriptions.h"
#include "server/aws/kinesis/operations.h"
#include "server/aws/kinesis/shapes.h"
#include "server/streams/admin/capacity_operations.h"

namespace trireme {
namespace {

void RunUpdateStreamRecordDistributionStrategy(KinesisCallPtr call) {
  call->broker().capacity().UpdateRecordDistribution(
      {call->Stream(), RecordDistributionNamed(
                           call->input().String("RecordDistributionStrategy"))},
      kKinesisCallTimeout, Acknowledge(call));
}

}  // namespace

KinesisOperation UpdateStreamRecordDistributionStrategyOperation() {
  return {"UpdateStreamRecordDistributionStrategy",
          OfStreamArn({{"RecordDistributionStrategy",
                        RecordDistributionShape().Required()}}),
          RunUpdateStreamRecordDistributionStrategy};
}

}  // namespace trireme
