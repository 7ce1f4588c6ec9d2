// The operations of the Kinesis API that the Broker has
// (docs/reference/contract.md), grouped into files by subject.
#ifndef TRIREME_SERVER_AWS_KINESIS_OPERATIONS_H_
#define TRIREME_SERVER_AWS_KINESIS_OPERATIONS_H_

#include <utility>
#include <vector>

#include "server/aws/kinesis/kinesis_call.h"

namespace trireme {

std::vector<KinesisOperation> KinesisAccountOperations();
std::vector<KinesisOperation> KinesisChannelOperations();
std::vector<KinesisOperation> KinesisConsumerOperations();
std::vector<KinesisOperation> KinesisPolicyOperations();
std::vector<KinesisOperation> KinesisQueueOperations();
std::vector<KinesisOperation> KinesisQueueRecordOperations();
std::vector<KinesisOperation> KinesisSettingOperations();
std::vector<KinesisOperation> KinesisShardOperations();
std::vector<KinesisOperation> KinesisStreamOperations();
std::vector<KinesisOperation> KinesisTagOperations();

KinesisOperation GetRecordsOperation();
KinesisOperation PutRecordOperation();
KinesisOperation PutRecordsOperation();
KinesisOperation SubscribeToShardOperation();

inline std::vector<KinesisOperation> AllKinesisOperations() {
  std::vector<KinesisOperation> all = {
      GetRecordsOperation(), PutRecordOperation(), PutRecordsOperation(),
      SubscribeToShardOperation()};
  for (const auto list : {KinesisAccountOperations, KinesisChannelOperations,
                          KinesisConsumerOperations, KinesisPolicyOperations,
                          KinesisQueueOperations, KinesisQueueRecordOperations,
                          KinesisSettingOperations, KinesisShardOperations,
                          KinesisStreamOperations, KinesisTagOperations}) {
    for (KinesisOperation& operation : list())
      all.push_back(std::move(operation));
  }
  return all;
}

}  // namespace trireme

#endif  // TRIREME_SERVER_AWS_KINESIS_OPERATIONS_H_
