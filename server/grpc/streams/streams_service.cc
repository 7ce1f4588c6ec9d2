#include <optional>
#include <string>
#include <type_traits>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "server/access/authorizer.h"
#include "server/base/api/range_digest.h"
#include "server/base/api/shard_lineage.h"
#include "server/base/api/type_names.h"
#include "server/broker/served_broker.h"
#include "server/grpc/calls/api_services.h"
#include "server/grpc/messages/record_messages.h"
#include "server/grpc/messages/stream_messages.h"
#include "server/grpc/streams/consumer_calls.h"
#include "server/streams/admin/reshard_operations.h"
#include "server/streams/admin/resource_operations.h"
#include "server/streams/admin/retention_operations.h"
#include "server/streams/admin/settings_operations.h"
#include "server/streams/admin/stream_operations.h"
#include "server/streams/reading/stream_usage.h"
#include "storage/base/hash_key.h"
#include "storage/base/shard_id.h"
#include "storage/base/status_macros.h"
#include "storage/base/validation.h"
#include "trireme/v1/streams.pb.h"

namespace trireme {
namespace {

constexpr absl::string_view kScalingTypes[] = {"UNIFORM_SCALING"};

v1::StreamStatus ToMessage(StreamStatus status) {
  switch (status) {
    case StreamStatus::kCreating:
      return v1::CREATING;
    case StreamStatus::kDeleting:
      return v1::DELETING;
    case StreamStatus::kActive:
      return v1::ACTIVE;
    case StreamStatus::kUpdating:
      return v1::UPDATING;
  }
  return v1::STREAM_STATUS_UNSPECIFIED;
}

void ToMessage(const Shard& shard, v1::Shard* message) {
  message->set_shard_id(ShardIdToString(shard.index));
  ToMessage(shard.range, message->mutable_hash_key_range());
  v1::SequenceNumberRange& numbers = *message->mutable_sequence_number_range();
  numbers.set_starting_sequence_number(StartingSequenceNumber(shard));
  if (shard.end.has_value()) {
    numbers.set_ending_sequence_number(EndingSequenceNumber(shard));
  }
  message->set_replication_group(shard.group.value());
  message->set_range_digest(RangeDigest(shard.range));
  if (shard.parent.has_value()) {
    message->set_parent_shard_id(ShardIdToString(*shard.parent));
  }
  if (shard.adjacent_parent.has_value()) {
    message->set_adjacent_parent_shard_id(
        ShardIdToString(*shard.adjacent_parent));
  }
}

// The fields that all descriptions of a stream have.
template <typename Message>
void SetCommon(const Stream& stream, const Account& account, Message* message) {
  message->set_stream_name(stream.name);
  message->set_stream_arn(StreamArn(account, stream.name));
  message->set_stream_status(ToMessage(stream.status));
  ToTimestamp(stream.created, message->mutable_stream_creation_timestamp());
  message->mutable_stream_mode_details()->set_stream_mode(
      trireme::ToMessage(stream.mode));
}

v1::DescribeStreamResponse ToResponse(const DescribeStreamResponse& found,
                                      const Account& account) {
  v1::DescribeStreamResponse response;
  v1::StreamDescription& description = *response.mutable_stream_description();
  SetCommon(*found.stream, account, &description);
  SetSettings(*found.stream, &description);
  for (const Shard* shard : found.shards) {
    ToMessage(*shard, description.add_shards());
  }
  description.set_has_more_shards(found.has_more_shards);
  return response;
}

v1::DescribeStreamSummaryResponse ToResponse(const StreamPtr& found,
                                             const Account& account) {
  const Stream& stream = *found;
  v1::DescribeStreamSummaryResponse response;
  v1::StreamDescriptionSummary& summary =
      *response.mutable_stream_description_summary();
  SetCommon(stream, account, &summary);
  SetSettings(stream, &summary);
  summary.set_stream_id(StreamIdToString(stream.id));
  if (stream.warm) {
    trireme::ToMessage(*stream.warm, summary.mutable_warm_throughput());
  }
  if (stream.mode == StreamMode::kOnDemand) {
    summary.set_record_distribution_strategy(stream.distribution ==
                                                     RecordDistribution::kAuto
                                                 ? v1::AUTO
                                                 : v1::USER_PARTITION_KEY);
  }
  summary.set_open_shard_count(static_cast<int32_t>(stream.open.size()));
  summary.set_max_record_size_in_kib(
      static_cast<int32_t>(stream.record_bytes_max / 1024));
  summary.set_consumer_count(
      static_cast<int32_t>(stream.consumers.by_name.size()));
  return response;
}

v1::ListStreamsResponse ToResponse(const ListStreamsResponse& found,
                                   const Account& account) {
  v1::ListStreamsResponse response;
  for (const StreamPtr& stream : found.streams) {
    response.add_stream_names(stream->name);
    SetCommon(*stream, account, response.add_stream_summaries());
  }
  response.set_has_more_streams(found.has_more_streams);
  response.set_next_token(found.next_token);
  return response;
}

v1::ListShardsResponse ToResponse(const ListShardsResponse& found) {
  v1::ListShardsResponse response;
  for (const Shard* shard : found.shards) {
    ToMessage(*shard, response.add_shards());
  }
  response.set_next_token(found.next_token);
  response.set_stream_id(StreamIdToString(found.stream->id));
  return response;
}

v1::UpdateShardCountResponse ToResponse(const UpdateShardCountResponse& update,
                                        const Account& account) {
  v1::UpdateShardCountResponse response;
  response.set_stream_name(update.stream->name);
  response.set_stream_arn(StreamArn(account, update.stream->name));
  response.set_current_shard_count(
      static_cast<int32_t>(update.stream->open.size()));
  response.set_target_shard_count(
      static_cast<int32_t>(update.target_shard_count));
  return response;
}

// Views into `message`.
ShardFilter FilterOf(const v1::ListShardsRequest& message) {
  const v1::ShardFilter& filter = message.shard_filter();
  ShardFilter result{
      ShardFilterTypeNamed(v1::ShardFilter::Type_Name(filter.type())),
      filter.shard_id(),
      {}};
  if (filter.has_timestamp()) {
    result.timestamp = TimeOf(filter.timestamp());
  }
  return result;
}

v1::DescribeLimitsResponse ToResponse(const DescribeLimitsResponse& limits) {
  v1::DescribeLimitsResponse response;
  response.set_shard_limit(static_cast<int64_t>(limits.shard_limit));
  response.set_open_shard_count(static_cast<int64_t>(limits.open_shard_count));
  response.set_on_demand_stream_count(
      static_cast<int64_t>(limits.on_demand_stream_count));
  response.set_on_demand_stream_count_limit(
      static_cast<int64_t>(limits.on_demand_stream_count_limit));
  return response;
}

template <typename Response>
Response TagsResponse(const Tags& tags) {
  Response response;
  for (const auto& [key, value] : tags) {
    v1::Tag& tag = *response.add_tags();
    tag.set_key(key);
    tag.set_value(value);
  }
  return response;
}

template <typename Message>
absl::Status ReadModes(const Message& message, CreateStreamRequest* request) {
  if (message.stream_mode_details().stream_mode() !=
      v1::STREAM_MODE_UNSPECIFIED) {
    ASSIGN_OR_RETURN(request->mode, ModeOf(message.stream_mode_details()));
  }
  if (message.record_distribution_strategy() !=
      v1::RECORD_DISTRIBUTION_STRATEGY_UNSPECIFIED) {
    ASSIGN_OR_RETURN(request->distribution,
                     DistributionOf(message.record_distribution_strategy()));
  }
  if (message.has_warm_throughput_mibps()) {
    request->warm_mibps = message.warm_throughput_mibps();
  }
  return absl::OkStatus();
}

// Encryption has an RPC of its own, because a node of release 0.4 would ignore
// a new field and create the stream without it.
template <typename Request>
Task<absl::Status> OnCreateStream(Broker& broker, const Request& message,
                                  RequestContext context) {
  CreateStreamRequest request{message.stream_name(), message.shard_count(),
                              message.max_record_size_in_kib(),
                              TagsOf(message)};
  CO_RETURN_IF_ERROR(ReadModes(message, &request));
  request.encrypts = std::is_same_v<Request, v1::CreateEncryptedStreamRequest>;
  Authorizer& authorizer = broker.authorizer();
  if (request.encrypts && !authorizer.IsOpenToAll()) {
    CO_RETURN_IF_ERROR(authorizer.Check(
        context.caller(), DeclaredOperation("kinesis:StartStreamEncryption"),
        AccessTargetOf(message, ActsOn::kStream)));
  }
  co_return co_await broker.streams().CreateStream(std::move(request), context);
}

Task<absl::Status> OnDeleteStream(Broker& broker,
                                  const v1::DeleteStreamRequest& message,
                                  RequestContext context) {
  const DeleteStreamRequest request{AddressOf(message),
                                    message.enforce_consumer_deletion()};
  co_return co_await broker.streams().DeleteStream(request, context);
}

Task<absl::StatusOr<v1::DescribeStreamResponse>> OnDescribeStream(
    Broker& broker, const v1::DescribeStreamRequest& message,
    RequestContext context) {
  const DescribeStreamRequest request{AddressOf(message), message.limit(),
                                      message.exclusive_start_shard_id()};
  CO_ASSIGN_OR_RETURN(
      const DescribeStreamResponse found,
      co_await broker.streams().DescribeStream(request, context));
  co_return ToResponse(found, broker.account());
}

// Usage needs the permission that guards the same figures on the operations
// port. A user without it gets the plain list, so no denial is audited.
bool MayReadUsage(Authorizer& authorizer, const Caller& caller) {
  return authorizer.Allows(caller, "trireme:GetMetrics", {"*"});
}

template <typename Summary>
void SetSizes(const StreamUsage& usage, Summary* summary) {
  if (usage.size_bytes) summary->set_size_bytes(*usage.size_bytes);
  if (usage.disk_bytes) summary->set_disk_bytes(*usage.disk_bytes);
}

Task<absl::StatusOr<v1::DescribeStreamSummaryResponse>> OnDescribeStreamSummary(
    Broker& broker, const v1::DescribeStreamSummaryRequest& message,
    RequestContext context) {
  CO_ASSIGN_OR_RETURN(const StreamPtr stream,
                      co_await broker.streams().DescribeStreamSummary(
                          AddressOf(message), context));
  v1::DescribeStreamSummaryResponse response =
      ToResponse(stream, broker.account());
  if (!message.include_usage() ||
      !MayReadUsage(broker.authorizer(), context.caller()))
    co_return response;
  const std::vector<StreamPtr> streams = {stream};
  const std::vector<StreamUsage> usages =
      co_await broker.usage().Measure(streams, context);
  SetSizes(usages.front(), response.mutable_stream_description_summary());
  co_return response;
}

void SetUsage(const StreamUsage& usage, v1::StreamSummary* summary) {
  SetSizes(usage, summary);
  if (!usage.write_rate) return;
  summary->set_write_bytes_per_second(usage.write_rate->bytes);
  summary->set_write_records_per_second(usage.write_rate->records);
}

Task<absl::StatusOr<v1::ListStreamsResponse>> OnListStreams(
    Broker& broker, const v1::ListStreamsRequest& message,
    RequestContext context) {
  const ListStreamsRequest request{message.limit(),
                                   message.exclusive_start_stream_name(),
                                   message.next_token()};
  CO_ASSIGN_OR_RETURN(const ListStreamsResponse found,
                      co_await broker.streams().ListStreams(request, context));
  v1::ListStreamsResponse response = ToResponse(found, broker.account());
  if (!message.include_usage() || found.streams.empty() ||
      !MayReadUsage(broker.authorizer(), context.caller()))
    co_return response;
  const std::vector<StreamUsage> usages =
      co_await broker.usage().Measure(found.streams, context);
  int next = 0;
  for (const StreamUsage& usage : usages)
    SetUsage(usage, response.mutable_stream_summaries(next++));
  co_return response;
}

Task<absl::StatusOr<v1::ListShardsResponse>> OnListShards(
    Broker& broker, const v1::ListShardsRequest& message,
    RequestContext context) {
  const v1::ShardFilter::Type type = message.shard_filter().type();
  if (!v1::ShardFilter::Type_IsValid(type)) {
    Violations violations;
    violations.AddEnum("shardFilter.type", absl::StrCat(static_cast<int>(type)),
                       kShardFilterTypes);
    co_return violations.ToStatus();
  }
  const ListShardsRequest request{
      AddressOf(message),    message.next_token(),
      message.max_results(), message.exclusive_start_shard_id(),
      FilterOf(message),     CreationOf(message)};
  CO_ASSIGN_OR_RETURN(const ListShardsResponse found,
                      co_await broker.streams().ListShards(request, context));
  co_return ToResponse(found);
}

Task<absl::Status> OnSplitShard(Broker& broker,
                                const v1::SplitShardRequest& message,
                                RequestContext context) {
  const SplitShardRequest request{AddressOf(message), message.shard_to_split(),
                                  message.new_starting_hash_key()};
  co_return co_await broker.reshards().SplitShard(request, context);
}

Task<absl::Status> OnMergeShards(Broker& broker,
                                 const v1::MergeShardsRequest& message,
                                 RequestContext context) {
  const MergeShardsRequest request{AddressOf(message), message.shard_to_merge(),
                                   message.adjacent_shard_to_merge()};
  co_return co_await broker.reshards().MergeShards(request, context);
}

Task<absl::StatusOr<v1::UpdateShardCountResponse>> OnUpdateShardCount(
    Broker& broker, const v1::UpdateShardCountRequest& message,
    RequestContext context) {
  if (!v1::ScalingType_IsValid(message.scaling_type())) {
    Violations violations;
    violations.AddEnum("scalingType",
                       absl::StrCat(static_cast<int>(message.scaling_type())),
                       kScalingTypes);
    co_return violations.ToStatus();
  }
  const UpdateShardCountRequest request{AddressOf(message),
                                        message.target_shard_count()};
  CO_ASSIGN_OR_RETURN(
      const UpdateShardCountResponse update,
      co_await broker.reshards().UpdateShardCount(request, context));
  co_return ToResponse(update, broker.account());
}

Task<absl::Status> OnUpdateMaxRecordSize(
    Broker& broker, const v1::UpdateMaxRecordSizeRequest& message,
    RequestContext context) {
  const UpdateMaxRecordSizeRequest request{AddressOf(message),
                                           message.max_record_size_in_kib()};
  co_return co_await broker.settings().UpdateMaxRecordSize(request, context);
}

Task<absl::Status> OnIncreaseStreamRetentionPeriod(
    Broker& broker, const v1::IncreaseStreamRetentionPeriodRequest& message,
    RequestContext context) {
  const RetentionPeriodRequest request{AddressOf(message),
                                       message.retention_period_hours()};
  co_return co_await broker.retention().Increase(request, context);
}

Task<absl::Status> OnDecreaseStreamRetentionPeriod(
    Broker& broker, const v1::DecreaseStreamRetentionPeriodRequest& message,
    RequestContext context) {
  const RetentionPeriodRequest request{AddressOf(message),
                                       message.retention_period_hours()};
  co_return co_await broker.retention().Decrease(request, context);
}

Task<absl::StatusOr<v1::ListScalingDecisionsResponse>> OnListScalingDecisions(
    Broker& broker, const v1::ListScalingDecisionsRequest& message,
    RequestContext context) {
  CO_ASSIGN_OR_RETURN(const StreamPtr stream,
                      co_await broker.streams().DescribeStreamSummary(
                          AddressOf(message), context));
  v1::ListScalingDecisionsResponse response;
  for (const ScalingDecision& decision : stream->scaling_decisions) {
    v1::ScalingDecision& out = *response.add_scaling_decisions();
    ToTimestamp(decision.decided, out.mutable_decided_at());
    out.set_action(static_cast<v1::ScalingAction>(decision.action));
    for (const ShardIndex shard : decision.shards) {
      out.add_shard_ids(ShardIdToString(shard));
    }
    out.set_reason(decision.reason);
  }
  co_return response;
}

Task<absl::StatusOr<v1::DescribeLimitsResponse>> OnDescribeLimits(
    Broker& broker, const v1::DescribeLimitsRequest& /*message*/,
    RequestContext context) {
  CO_ASSIGN_OR_RETURN(const DescribeLimitsResponse limits,
                      co_await broker.settings().DescribeLimits(context));
  co_return ToResponse(limits);
}

template <typename Request>
Task<absl::Status> OnAddTags(Broker& broker, const Request& message,
                             RequestContext context) {
  AddTagsRequest request{AddressOf(message), TagsOf(message)};
  co_return co_await broker.resources().AddTags(std::move(request), context);
}

template <typename Request>
Task<absl::Status> OnRemoveTags(Broker& broker, const Request& message,
                                RequestContext context) {
  RemoveTagsRequest request{
      AddressOf(message),
      {message.tag_keys().begin(), message.tag_keys().end()}};
  co_return co_await broker.resources().RemoveTags(std::move(request), context);
}

Task<absl::StatusOr<v1::ListTagsForStreamResponse>> OnListTagsForStream(
    Broker& broker, const v1::ListTagsForStreamRequest& message,
    RequestContext context) {
  const ListTagsRequest request{
      AddressOf(message), message.exclusive_start_tag_key(), message.limit()};
  CO_ASSIGN_OR_RETURN(const ListTagsResponse found,
                      co_await broker.resources().ListTags(request, context));
  auto response = TagsResponse<v1::ListTagsForStreamResponse>(found.tags);
  response.set_has_more_tags(found.has_more_tags);
  co_return response;
}

Task<absl::StatusOr<v1::ListTagsForResourceResponse>> OnListTagsForResource(
    Broker& broker, const v1::ListTagsForResourceRequest& message,
    RequestContext context) {
  const ListTagsRequest request{AddressOf(message), "", 0};
  CO_ASSIGN_OR_RETURN(const ListTagsResponse found,
                      co_await broker.resources().ListTags(request, context));
  co_return TagsResponse<v1::ListTagsForResourceResponse>(found.tags);
}

}  // namespace

StreamsService::StreamsService(const ServedBroker* served)
    : ApiService("trireme.v1.Streams", served) {
  Serve("CreateStream", OnCreateStream<v1::CreateStreamRequest>);
  Serve("CreateEncryptedStream",
        OnCreateStream<v1::CreateEncryptedStreamRequest>);
  Serve("DeleteStream", OnDeleteStream);
  Serve("DescribeStream", OnDescribeStream);
  Serve("DescribeStreamSummary", OnDescribeStreamSummary);
  Serve("ListStreams", OnListStreams);
  Serve("ListShards", OnListShards);
  Serve("SplitShard", OnSplitShard);
  Serve("MergeShards", OnMergeShards);
  Serve("UpdateShardCount", OnUpdateShardCount);
  Serve("UpdateMaxRecordSize", OnUpdateMaxRecordSize);
  Serve("IncreaseStreamRetentionPeriod", OnIncreaseStreamRetentionPeriod);
  Serve("DecreaseStreamRetentionPeriod", OnDecreaseStreamRetentionPeriod);
  Serve("ListScalingDecisions", OnListScalingDecisions);
  Serve("DescribeLimits", OnDescribeLimits);
  Serve("RegisterStreamConsumer", OnRegisterStreamConsumer);
  Serve("DeregisterStreamConsumer", OnDeregisterStreamConsumer);
  Serve("DescribeStreamConsumer", OnDescribeStreamConsumer);
  Serve("ListStreamConsumers", OnListStreamConsumers);
  Serve("AddTagsToStream", OnAddTags<v1::AddTagsToStreamRequest>);
  Serve("RemoveTagsFromStream", OnRemoveTags<v1::RemoveTagsFromStreamRequest>);
  Serve("ListTagsForStream", OnListTagsForStream);
  Serve("TagResource", OnAddTags<v1::TagResourceRequest>);
  Serve("UntagResource", OnRemoveTags<v1::UntagResourceRequest>);
  Serve("ListTagsForResource", OnListTagsForResource);
  ServeSettings();
}

}  // namespace trireme
