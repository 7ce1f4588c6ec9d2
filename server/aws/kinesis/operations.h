// The operations of the Kinesis API that the Broker has
// (docs/reference/contract.md), each in the file of its name.
#ifndef TRIREME_SERVER_AWS_KINESIS_OPERATIONS_H_
#define TRIREME_SERVER_AWS_KINESIS_OPERATIONS_H_

#include <vector>

#include "server/aws/kinesis/kinesis_call.h"

namespace trireme {

KinesisOperation AcknowledgeDeadLetterQueueRecordsOperation();
KinesisOperation AcknowledgeQueueRecordsOperation();
KinesisOperation AddTagsToStreamOperation();
KinesisOperation CreateChannelOperation();
KinesisOperation CreateQueueOperation();
KinesisOperation CreateStreamOperation();
KinesisOperation DecreaseStreamRetentionPeriodOperation();
KinesisOperation DeleteChannelOperation();
KinesisOperation DeleteQueueOperation();
KinesisOperation DeleteResourcePolicyOperation();
KinesisOperation DeleteStreamOperation();
KinesisOperation DeregisterStreamConsumerOperation();
KinesisOperation DescribeAccountSettingsOperation();
KinesisOperation DescribeChannelOperation();
KinesisOperation DescribeLimitsOperation();
KinesisOperation DescribeQueueOperation();
KinesisOperation DescribeStreamOperation();
KinesisOperation DescribeStreamConsumerOperation();
KinesisOperation DescribeStreamSummaryOperation();
KinesisOperation DisableEnhancedMonitoringOperation();
KinesisOperation EnableEnhancedMonitoringOperation();
KinesisOperation GetRecordsOperation();
KinesisOperation GetResourcePolicyOperation();
KinesisOperation GetShardIteratorOperation();
KinesisOperation IncreaseStreamRetentionPeriodOperation();
KinesisOperation ListChannelsOperation();
KinesisOperation ListQueuesOperation();
KinesisOperation ListShardsOperation();
KinesisOperation ListStreamConsumersOperation();
KinesisOperation ListStreamsOperation();
KinesisOperation ListTagsForResourceOperation();
KinesisOperation ListTagsForStreamOperation();
KinesisOperation MergeShardsOperation();
KinesisOperation PutRecordOperation();
KinesisOperation PutRecordsOperation();
KinesisOperation PutResourcePolicyOperation();
KinesisOperation ReceiveDeadLetterQueueRecordsOperation();
KinesisOperation ReceiveQueueRecordsOperation();
KinesisOperation RegisterStreamConsumerOperation();
KinesisOperation RemoveTagsFromStreamOperation();
KinesisOperation RestoreDeadLetterQueueRecordsOperation();
KinesisOperation SplitShardOperation();
KinesisOperation StartStreamEncryptionOperation();
KinesisOperation StopStreamEncryptionOperation();
KinesisOperation SubscribeToShardOperation();
KinesisOperation TagResourceOperation();
KinesisOperation UntagResourceOperation();
KinesisOperation UpdateAccountSettingsOperation();
KinesisOperation UpdateChannelOperation();
KinesisOperation UpdateDeadLetterQueueRecordsVisibilityOperation();
KinesisOperation UpdateMaxRecordSizeOperation();
KinesisOperation UpdateQueueOperation();
KinesisOperation UpdateQueueRecordsVisibilityOperation();
KinesisOperation UpdateShardCountOperation();
KinesisOperation UpdateStreamModeOperation();
KinesisOperation UpdateStreamRecordDistributionStrategyOperation();
KinesisOperation UpdateStreamWarmThroughputOperation();

inline constexpr KinesisOperation (*kKinesisOperations[])() = {
    AcknowledgeDeadLetterQueueRecordsOperation,
    AcknowledgeQueueRecordsOperation,
    AddTagsToStreamOperation,
    CreateChannelOperation,
    CreateQueueOperation,
    CreateStreamOperation,
    DecreaseStreamRetentionPeriodOperation,
    DeleteChannelOperation,
    DeleteQueueOperation,
    DeleteResourcePolicyOperation,
    DeleteStreamOperation,
    DeregisterStreamConsumerOperation,
    DescribeAccountSettingsOperation,
    DescribeChannelOperation,
    DescribeLimitsOperation,
    DescribeQueueOperation,
    DescribeStreamOperation,
    DescribeStreamConsumerOperation,
    DescribeStreamSummaryOperation,
    DisableEnhancedMonitoringOperation,
    EnableEnhancedMonitoringOperation,
    GetRecordsOperation,
    GetResourcePolicyOperation,
    GetShardIteratorOperation,
    IncreaseStreamRetentionPeriodOperation,
    ListChannelsOperation,
    ListQueuesOperation,
    ListShardsOperation,
    ListStreamConsumersOperation,
    ListStreamsOperation,
    ListTagsForResourceOperation,
    ListTagsForStreamOperation,
    MergeShardsOperation,
    PutRecordOperation,
    PutRecordsOperation,
    PutResourcePolicyOperation,
    ReceiveDeadLetterQueueRecordsOperation,
    ReceiveQueueRecordsOperation,
    RegisterStreamConsumerOperation,
    RemoveTagsFromStreamOperation,
    RestoreDeadLetterQueueRecordsOperation,
    SplitShardOperation,
    StartStreamEncryptionOperation,
    StopStreamEncryptionOperation,
    SubscribeToShardOperation,
    TagResourceOperation,
    UntagResourceOperation,
    UpdateAccountSettingsOperation,
    UpdateChannelOperation,
    UpdateDeadLetterQueueRecordsVisibilityOperation,
    UpdateMaxRecordSizeOperation,
    UpdateQueueOperation,
    UpdateQueueRecordsVisibilityOperation,
    UpdateShardCountOperation,
    UpdateStreamModeOperation,
    UpdateStreamRecordDistributionStrategyOperation,
    UpdateStreamWarmThroughputOperation,
};

inline std::vector<KinesisOperation> AllKinesisOperations() {
  std::vector<KinesisOperation> operations;
  for (const auto make : kKinesisOperations) operations.push_back(make());
  return operations;
}

}  // namespace trireme

#endif  // TRIREME_SERVER_AWS_KINESIS_OPERATIONS_H_
