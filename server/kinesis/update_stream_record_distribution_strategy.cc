#include "server/broker/capacity_operations.h"
#include "server/kinesis/descriptions.h"
#include "server/kinesis/operations.h"
#include "server/kinesis/shapes.h"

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
