#include "server/access/api_operations.h"

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "proto/common/check.h"

namespace trireme {
namespace declared {

using enum ActsOn;

constexpr ApiOperation kOperations[] = {
    // Records.
    {"kinesis:PutRecord", kStream},
    {"kinesis:PutRecords", kStream},
    {"kinesis:GetShardIterator", kStream},
    {"kinesis:GetRecords", kIteratorStream},
    {"kinesis:SubscribeToShard", kSubscription},

    // Streams.
    {.action = "kinesis:CreateStream",
     .acts_on = kStream,
     .tag_action = "kinesis:AddTagsToStream"},
    {"kinesis:ListStreams", kAllStreams},
    {"kinesis:ListShards", kListedStream},
    {"kinesis:DeleteStream", kStream},
    {"kinesis:DescribeStream", kStream},
    {"kinesis:DescribeStreamSummary", kStream},
    {"kinesis:SplitShard", kStream},
    {"kinesis:MergeShards", kStream},
    {"kinesis:UpdateShardCount", kStream},
    {"kinesis:UpdateStreamMode", kStream},
    {"kinesis:UpdateStreamWarmThroughput", kStream},
    {"kinesis:ListScalingDecisions", kStream},
    {"kinesis:UpdateStreamRecordDistributionStrategy", kStream},
    {"kinesis:UpdateMaxRecordSize", kStream},
    {"kinesis:IncreaseStreamRetentionPeriod", kStream},
    {"kinesis:DecreaseStreamRetentionPeriod", kStream},
    {"kinesis:UpdateStreamRetention", kStream},
    {"kinesis:TrimStream", kStream},
    {"kinesis:AddTagsToStream", kStream},
    {"kinesis:RemoveTagsFromStream", kStream},
    {"kinesis:ListTagsForStream", kStream},
    {"kinesis:EnableEnhancedMonitoring", kStream},
    {"kinesis:DisableEnhancedMonitoring", kStream},
    {"kinesis:StartStreamEncryption", kStream},
    {"kinesis:StopStreamEncryption", kStream},
    {"kinesis:TagResource", kResourceArn},
    {"kinesis:UntagResource", kResourceArn},
    {"kinesis:ListTagsForResource", kResourceArn},
    {"kinesis:PutResourcePolicy", kResourceArn},
    {"kinesis:GetResourcePolicy", kResourceArn},
    {"kinesis:DeleteResourcePolicy", kResourceArn},
    {"kinesis:DescribeLimits", kCluster},
    {"kinesis:DescribeAccountSettings", kCluster},
    {"kinesis:UpdateAccountSettings", kCluster},

    // Registered consumers and consumer groups.
    {.action = "kinesis:RegisterStreamConsumer",
     .acts_on = kStream,
     .tag_action = "kinesis:TagResource"},
    {"kinesis:ListStreamConsumers", kStream},
    {"kinesis:DescribeStreamConsumer", kConsumer},
    {"kinesis:DeregisterStreamConsumer", kConsumer},
    {"trireme:JoinConsumerGroup", kGroup},
    {"trireme:AssignLeases", kGroup},
    {"trireme:ListConsumerGroups", kStream},
    {"trireme:DescribeConsumerGroup", kDescribedGroup},
    {"trireme:ResetConsumerGroup", kGroup},
    // A policy that allows or denies resetting a group covers its shards too.
    {"trireme:ResetConsumerGroupShard", kGroup, "trireme:ResetConsumerGroup"},
    {"trireme:SkipRecord", kGroup, "trireme:ResetConsumerGroup"},
    {"trireme:DeleteConsumerGroup", kGroup},
    {"trireme:Heartbeat", kWorkerGroup},
    {"trireme:Checkpoint", kWorkerGroup},
    {"trireme:ReleaseLeases", kWorkerGroup},
    {"trireme:LeaveConsumerGroup", kWorkerGroup},

    // Queues.
    {.action = "kinesis:CreateQueue",
     .acts_on = kNewQueue,
     .associate = {"kinesis:AssociateStreamsWithQueue"},
     .tag_action = "kinesis:TagResource",
     .delivers_records = true},
    {.action = "kinesis:ReceiveQueueRecords",
     .acts_on = kQueue,
     .delivers_records = true},
    {.action = "kinesis:ReceiveDeadLetterQueueRecords",
     .acts_on = kQueue,
     .delivers_records = true},
    {"kinesis:ListQueues", kFilteredQueues},
    {"kinesis:UpdateQueue", kQueue},
    {"kinesis:DeleteQueue", kQueue},
    {"kinesis:DescribeQueue", kQueue},
    {"kinesis:AcknowledgeQueueRecords", kQueue},
    {"kinesis:UpdateQueueRecordsVisibility", kQueue},
    {"kinesis:AcknowledgeDeadLetterQueueRecords", kQueue},
    {"kinesis:UpdateDeadLetterQueueRecordsVisibility", kQueue},
    {"kinesis:RestoreDeadLetterQueueRecords", kQueue},

    // Channels.
    {.action = "kinesis:CreateChannel",
     .acts_on = kStream,
     .associate = {"kinesis:AssociateStreamsWithChannel", "kinesis:GetRecords"},
     .tag_action = "kinesis:TagResource",
     .delivers_records = true},
    {"kinesis:ListChannels", kFilteredChannels},
    {"kinesis:UpdateChannel", kChannel},
    {"kinesis:DeleteChannel", kChannel},
    {"kinesis:DescribeChannel", kChannel},
    {.action = "kinesis:RedeliverChannel",
     .acts_on = kChannel,
     .delivers_records = true},

    // Firehose. The permissions on a stream apply only if the source is one.
    {.action = "firehose:CreateDeliveryStream",
     .acts_on = kDeliveryStream,
     .associate = {"kinesis:AssociateStreamsWithChannel", "kinesis:GetRecords"},
     .tag_action = "firehose:TagDeliveryStream",
     .delivers_records = true},
    {.action = "firehose:UpdateDestination",
     .acts_on = kDeliveryStream,
     .associate = {"kinesis:AssociateStreamsWithChannel", "kinesis:GetRecords"},
     .delivers_records = true},
    {"firehose:ListDeliveryStreams", kCluster},
    {"firehose:DescribeDeliveryStream", kDeliveryStream},
    {"firehose:DeleteDeliveryStream", kDeliveryStream},
    {"firehose:PutRecord", kDeliveryStream},
    {"firehose:PutRecordBatch", kDeliveryStream},
    {"firehose:TagDeliveryStream", kDeliveryStream},
    {"firehose:UntagDeliveryStream", kDeliveryStream},
    {"firehose:ListTagsForDeliveryStream", kDeliveryStream},
    {"firehose:StartDeliveryStreamEncryption", kDeliveryStream},
    {"firehose:StopDeliveryStreamEncryption", kDeliveryStream},

    // These are no calls. Whoever sets a channel's destinations needs them.
    {"s3:PutObject", kDestination},
    {"lambda:InvokeFunction", kDestination},
    {"http:Post", kDestination},

    // Schemas.
    {.action = "glue:CreateRegistry",
     .acts_on = kRegistry,
     .tag_action = "glue:TagResource"},
    {.action = "glue:CreateSchema",
     .acts_on = kSchema,
     .former_action = "trireme:CreateSchema",
     .tag_action = "glue:TagResource"},
    {"glue:RegisterSchemaVersion", kSchema, "trireme:RegisterSchemaVersion"},
    {"glue:UpdateSchema", kSchema, "trireme:UpdateSchema"},
    {"glue:DeleteSchema", kSchema, "trireme:DeleteSchema"},
    {"glue:GetSchemaVersion", kSchemaVersion, "trireme:GetSchemaVersion"},
    {"glue:ListSchemas", kRegistryOrAll, "trireme:ListSchemas"},
    {"glue:GetRegistry", kRegistry},
    {"glue:UpdateRegistry", kRegistry},
    {"glue:DeleteRegistry", kRegistry},
    {"glue:GetSchema", kSchema},
    {"glue:GetSchemaByDefinition", kSchema},
    {"glue:ListSchemaVersions", kSchema},
    {"glue:DeleteSchemaVersions", kSchema},
    {"glue:PutSchemaVersionMetadata", kSchemaVersion},
    {"glue:RemoveSchemaVersionMetadata", kSchemaVersion},
    {"glue:QuerySchemaVersionMetadata", kSchemaVersion},
    {"glue:GetTags", kGlueArn},
    {"glue:TagResource", kGlueArn},
    {"glue:UntagResource", kGlueArn},
    {"glue:ListRegistries", kCluster},
    {"glue:CheckSchemaVersionValidity", kCluster},

    // The Data Catalog. DeleteDatabase acts on all tables of the database.
    {.action = "glue:CreateDatabase",
     .acts_on = kDatabase,
     .tag_action = "glue:TagResource"},
    {"glue:GetDatabases", kDataCatalog},
    {"glue:GetDatabase", kDatabase},
    {"glue:UpdateDatabase", kDatabase},
    {"glue:DeleteDatabase", kCatalogTable},
    {"glue:GetTables", kDatabase},
    {"glue:CreateTable", kCatalogTable},
    {"glue:GetTable", kCatalogTable},
    {"glue:UpdateTable", kCatalogTable},
    {"glue:DeleteTable", kCatalogTable},
    {"glue:GetPartitionIndexes", kCatalogTable},

    // Tables. ConditionCheckItem exists only as a part of a transaction.
    {.action = "dynamodb:CreateTable",
     .acts_on = kTable,
     .tag_action = "dynamodb:TagResource"},
    {"dynamodb:ListTables", kAllTables},
    {"dynamodb:DescribeTable", kTable},
    {"dynamodb:UpdateTable", kTable},
    {"dynamodb:DeleteTable", kTable},
    {"dynamodb:DescribeContinuousBackups", kTable},
    {"dynamodb:UpdateContinuousBackups", kTable},
    {"dynamodb:DescribeTimeToLive", kTable},
    {"dynamodb:UpdateTimeToLive", kTable},
    {"dynamodb:GetItem", kTable},
    {"dynamodb:PutItem", kTable},
    {"dynamodb:UpdateItem", kTable},
    {"dynamodb:DeleteItem", kTable},
    {"dynamodb:ConditionCheckItem", kTable},
    {"dynamodb:Query", kTableOrIndex},
    {"dynamodb:Scan", kTableOrIndex},
    {"dynamodb:ListTagsOfResource", kTableArn},
    {"dynamodb:TagResource", kTableArn},
    {"dynamodb:UntagResource", kTableArn},
    {"dynamodb:BatchGetItem", kBatchTables},
    {"dynamodb:BatchWriteItem", kBatchTables},
    {"dynamodb:TransactGetItems", kTransactionTables},
    {"dynamodb:TransactWriteItems", kTransactionTables},

    // Inspection. What shows records needs kinesis:GetRecords, and has a name
    // that patterns for viewers, such as "trireme:Get*", do not match.
    {"trireme:ListAccessibleResources", kNothing},
    {"trireme:GetStreamMetrics", kStream, "trireme:GetMetrics"},
    {"trireme:GetReaderLag", kDescribedGroup, "trireme:DescribeConsumerGroup"},
    {"trireme:GetChannelLag", kChannel, "kinesis:DescribeChannel"},
    {.action = "trireme:SearchRecords",
     .acts_on = kStream,
     .former_action = "kinesis:GetRecords",
     .associate = {"kinesis:GetRecords"}},
    {.action = "trireme:SampleHotKeys",
     .acts_on = kStream,
     .former_action = "kinesis:GetRecords",
     .associate = {"kinesis:GetRecords"}},
    {.action = "trireme:ReadRejectedRecords",
     .acts_on = kChannel,
     .former_action = "kinesis:DescribeChannel",
     .associate = {"kinesis:GetRecords"}},

    // Users and keys.
    {"trireme:GetCallerIdentity", kNothing},
    {"sts:GetCallerIdentity", kNothing},
    {"trireme:PutUser", kUser},
    {"trireme:PutRole", kUser},
    {"trireme:DeleteUser", kUser},
    {"trireme:CreateAccessKey", kUser},
    {"trireme:SimulateAccess", kUser},
    {"trireme:UpdateAccessKey", kAccessKey},
    {"trireme:DeleteAccessKey", kAccessKey},
    {"trireme:ListUsers", kCluster},
    {"trireme:UpdateAccessMode", kCluster},

    // The cluster.
    {"trireme:RestoreStream", kStream},
    {"trireme:GetClusterStatus", kCluster},
    {"trireme:GetMetrics", kCluster},
    {"trireme:VerifyGroups", kCluster},
    {"trireme:BackupGroup", kCluster},
    // Release 0.2 needed only BackupGroup to make a backup.
    {"trireme:RecordBackup", kCluster, "trireme:BackupGroup"},
    {"trireme:ReplaceNode", kCluster},
    {"trireme:DrainNode", kCluster},
    {"trireme:BalanceGroups", kCluster},
    {"trireme:AddGroups", kCluster},
    {"trireme:AddCell", kCluster},
    {"trireme:DrainCell", kCluster},
    {"trireme:RemoveCell", kCluster},
    {"trireme:FinalizeUpgrade", kCluster},
    {"trireme:RewrapDataKeys", kCluster},
    {"cloudwatch:PutMetricData", kCluster},
};

}  // namespace declared

absl::Span<const ApiOperation> ApiOperations() { return declared::kOperations; }

const ApiOperation* FindApiOperation(absl::string_view action) {
  if (action.empty()) return nullptr;
  // One operation's former name may be the current name of another.
  for (const auto name :
       {&ApiOperation::action, &ApiOperation::former_action}) {
    for (const ApiOperation& operation : ApiOperations()) {
      if (absl::EqualsIgnoreCase(operation.*name, action)) return &operation;
    }
  }
  return nullptr;
}

const ApiOperation& DeclaredOperation(absl::string_view action) {
  const ApiOperation* const operation = FindApiOperation(action);
  CHECK(operation != nullptr,
        absl::StrCat("no permissions are declared for ", action));
  return *operation;
}

}  // namespace trireme
