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

v1::ListShardsResponse ToResponse(const ListShardsResponse& found,
                                  const Account& /*account*/) {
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

v1::DescribeLimitsResponse ToResponse(const DescribeLimitsResponse& limits,
                                      const Account& /*account*/) {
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

// A callback that ends `call` with what ToResponse makes.
template <typename Call>
auto Respond(Call call) {
  return RespondWith(std::move(call),
                     [](const auto& found, const Account& account) {
                       return ToResponse(found, account);
                     });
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
template <typename Request, typename Response>
void OnCreateStream(UnaryCallPtr<Request, Response> call,
                    absl::Duration timeout) {
  const Request& message = call->request();
  CreateStreamRequest request{message.stream_name(), message.shard_count(),
                              message.max_record_size_in_kib(),
                              TagsOf(message)};
  if (absl::Status modes = ReadModes(message, &request); !modes.ok()) {
    return call->Reply(modes);
  }
  request.encrypts = std::is_same_v<Request, v1::CreateEncryptedStreamRequest>;
  Authorizer& authorizer = call->broker().authorizer();
  if (request.encrypts && !authorizer.IsOpenToAll()) {
    const absl::Status allowed = authorizer.Check(
        call->caller(), DeclaredOperation("kinesis:StartStreamEncryption"),
        AccessTargetOf(message, ActsOn::kStream));
    if (!allowed.ok()) return call->Reply(allowed);
  }
  call->broker().streams().CreateStream(request, timeout,
                                        Acknowledge(std::move(call)));
}

void OnDeleteStream(
    UnaryCallPtr<v1::DeleteStreamRequest, v1::DeleteStreamResponse> call,
    absl::Duration timeout) {
  const v1::DeleteStreamRequest& message = call->request();
  call->broker().streams().DeleteStream(
      {AddressOf(message), message.enforce_consumer_deletion()}, timeout,
      Acknowledge(std::move(call)));
}

void OnDescribeStream(
    UnaryCallPtr<v1::DescribeStreamRequest, v1::DescribeStreamResponse> call,
    absl::Duration timeout) {
  const v1::DescribeStreamRequest& message = call->request();
  call->broker().streams().DescribeStream(
      {AddressOf(message), message.limit(), message.exclusive_start_shard_id()},
      timeout, Respond(std::move(call)));
}

using ListStreamsCall =
    UnaryCallPtr<v1::ListStreamsRequest, v1::ListStreamsResponse>;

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

using SummaryCall = UnaryCallPtr<v1::DescribeStreamSummaryRequest,
                                 v1::DescribeStreamSummaryResponse>;

void ReplyWithSummary(SummaryCall call, const StreamPtr& stream,
                      absl::Duration timeout) {
  Broker& broker = call->broker();
  v1::DescribeStreamSummaryResponse response =
      ToResponse(stream, broker.account());
  if (!call->request().include_usage() ||
      !MayReadUsage(broker.authorizer(), call->caller()))
    return call->Reply(std::move(response));
  broker.usage().Measure(
      {stream}, timeout,
      [call = std::move(call), response = std::move(response)](
          const std::vector<StreamUsage>& usages) mutable {
        SetSizes(usages.front(), response.mutable_stream_description_summary());
        call->Reply(std::move(response));
      });
}

void OnDescribeStreamSummary(SummaryCall call, absl::Duration timeout) {
  const StreamAddress address = AddressOf(call->request());
  StreamOperations& streams = call->broker().streams();
  streams.DescribeStreamSummary(
      address, timeout,
      [call = std::move(call),
       timeout](const absl::StatusOr<StreamPtr>& found) mutable {
        if (!found.ok()) return call->Reply(found.status());
        ReplyWithSummary(std::move(call), *found, timeout);
      });
}

void SetUsage(const StreamUsage& usage, v1::StreamSummary* summary) {
  SetSizes(usage, summary);
  if (!usage.write_rate) return;
  summary->set_write_bytes_per_second(usage.write_rate->bytes);
  summary->set_write_records_per_second(usage.write_rate->records);
}

void ReplyWithStreams(ListStreamsCall call, const ListStreamsResponse& found,
                      absl::Duration timeout) {
  Broker& broker = call->broker();
  v1::ListStreamsResponse response = ToResponse(found, broker.account());
  if (!call->request().include_usage() || found.streams.empty() ||
      !MayReadUsage(broker.authorizer(), call->caller())) {
    return call->Reply(std::move(response));
  }
  broker.usage().Measure(
      found.streams, timeout,
      [call = std::move(call), response = std::move(response)](
          const std::vector<StreamUsage>& usages) mutable {
        int next = 0;
        for (const StreamUsage& usage : usages) {
          SetUsage(usage, response.mutable_stream_summaries(next++));
        }
        call->Reply(std::move(response));
      });
}

void OnListStreams(ListStreamsCall call, absl::Duration timeout) {
  const v1::ListStreamsRequest& message = call->request();
  Broker& broker = call->broker();
  broker.streams().ListStreams(
      {message.limit(), message.exclusive_start_stream_name(),
       message.next_token()},
      timeout,
      [call = std::move(call),
       timeout](const absl::StatusOr<ListStreamsResponse>& found) mutable {
        if (!found.ok()) return call->Reply(found.status());
        ReplyWithStreams(std::move(call), *found, timeout);
      });
}

void OnListShards(
    UnaryCallPtr<v1::ListShardsRequest, v1::ListShardsResponse> call,
    absl::Duration timeout) {
  const v1::ListShardsRequest& message = call->request();
  const v1::ShardFilter::Type type = message.shard_filter().type();
  if (!v1::ShardFilter::Type_IsValid(type)) {
    Violations violations;
    violations.AddEnum("shardFilter.type", absl::StrCat(static_cast<int>(type)),
                       kShardFilterTypes);
    return call->Reply(violations.ToStatus());
  }
  call->broker().streams().ListShards(
      {AddressOf(message), message.next_token(), message.max_results(),
       message.exclusive_start_shard_id(), FilterOf(message),
       CreationOf(message)},
      timeout, Respond(std::move(call)));
}

void OnSplitShard(
    UnaryCallPtr<v1::SplitShardRequest, v1::SplitShardResponse> call,
    absl::Duration timeout) {
  const v1::SplitShardRequest& message = call->request();
  call->broker().reshards().SplitShard(
      {AddressOf(message), message.shard_to_split(),
       message.new_starting_hash_key()},
      timeout, Acknowledge(std::move(call)));
}

void OnMergeShards(
    UnaryCallPtr<v1::MergeShardsRequest, v1::MergeShardsResponse> call,
    absl::Duration timeout) {
  const v1::MergeShardsRequest& message = call->request();
  call->broker().reshards().MergeShards(
      {AddressOf(message), message.shard_to_merge(),
       message.adjacent_shard_to_merge()},
      timeout, Acknowledge(std::move(call)));
}

void OnUpdateShardCount(
    UnaryCallPtr<v1::UpdateShardCountRequest, v1::UpdateShardCountResponse>
        call,
    absl::Duration timeout) {
  const v1::UpdateShardCountRequest& message = call->request();
  if (!v1::ScalingType_IsValid(message.scaling_type())) {
    Violations violations;
    violations.AddEnum("scalingType",
                       absl::StrCat(static_cast<int>(message.scaling_type())),
                       kScalingTypes);
    return call->Reply(violations.ToStatus());
  }
  call->broker().reshards().UpdateShardCount(
      {AddressOf(message), message.target_shard_count()}, timeout,
      Respond(std::move(call)));
}

void OnUpdateMaxRecordSize(UnaryCallPtr<v1::UpdateMaxRecordSizeRequest,
                                        v1::UpdateMaxRecordSizeResponse>
                               call,
                           absl::Duration timeout) {
  const v1::UpdateMaxRecordSizeRequest& message = call->request();
  call->broker().settings().UpdateMaxRecordSize(
      {AddressOf(message), message.max_record_size_in_kib()}, timeout,
      Acknowledge(std::move(call)));
}

void OnIncreaseStreamRetentionPeriod(
    UnaryCallPtr<v1::IncreaseStreamRetentionPeriodRequest,
                 v1::IncreaseStreamRetentionPeriodResponse>
        call,
    absl::Duration timeout) {
  const v1::IncreaseStreamRetentionPeriodRequest& message = call->request();
  call->broker().retention().Increase(
      {AddressOf(message), message.retention_period_hours()}, timeout,
      Acknowledge(std::move(call)));
}

void OnDecreaseStreamRetentionPeriod(
    UnaryCallPtr<v1::DecreaseStreamRetentionPeriodRequest,
                 v1::DecreaseStreamRetentionPeriodResponse>
        call,
    absl::Duration timeout) {
  const v1::DecreaseStreamRetentionPeriodRequest& message = call->request();
  call->broker().retention().Decrease(
      {AddressOf(message), message.retention_period_hours()}, timeout,
      Acknowledge(std::move(call)));
}

v1::ListScalingDecisionsResponse ToDecisions(const StreamPtr& stream,
                                             const Account& /*account*/) {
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
  return response;
}

void OnListScalingDecisions(UnaryCallPtr<v1::ListScalingDecisionsRequest,
                                         v1::ListScalingDecisionsResponse>
                                call,
                            absl::Duration timeout) {
  const v1::ListScalingDecisionsRequest& message = call->request();
  call->broker().streams().DescribeStreamSummary(
      AddressOf(message), timeout, RespondWith(std::move(call), ToDecisions));
}

void OnDescribeLimits(
    UnaryCallPtr<v1::DescribeLimitsRequest, v1::DescribeLimitsResponse> call,
    absl::Duration timeout) {
  call->broker().settings().DescribeLimits(timeout, Respond(std::move(call)));
}

void OnAddTagsToStream(
    UnaryCallPtr<v1::AddTagsToStreamRequest, v1::AddTagsToStreamResponse> call,
    absl::Duration timeout) {
  const v1::AddTagsToStreamRequest& message = call->request();
  call->broker().resources().AddTags({AddressOf(message), TagsOf(message)},
                                     timeout, Acknowledge(std::move(call)));
}

void OnTagResource(
    UnaryCallPtr<v1::TagResourceRequest, v1::TagResourceResponse> call,
    absl::Duration timeout) {
  const v1::TagResourceRequest& message = call->request();
  call->broker().resources().AddTags({AddressOf(message), TagsOf(message)},
                                     timeout, Acknowledge(std::move(call)));
}

void OnRemoveTagsFromStream(UnaryCallPtr<v1::RemoveTagsFromStreamRequest,
                                         v1::RemoveTagsFromStreamResponse>
                                call,
                            absl::Duration timeout) {
  const v1::RemoveTagsFromStreamRequest& message = call->request();
  call->broker().resources().RemoveTags(
      {AddressOf(message),
       {message.tag_keys().begin(), message.tag_keys().end()}},
      timeout, Acknowledge(std::move(call)));
}

void OnUntagResource(
    UnaryCallPtr<v1::UntagResourceRequest, v1::UntagResourceResponse> call,
    absl::Duration timeout) {
  const v1::UntagResourceRequest& message = call->request();
  call->broker().resources().RemoveTags(
      {AddressOf(message),
       {message.tag_keys().begin(), message.tag_keys().end()}},
      timeout, Acknowledge(std::move(call)));
}

void OnListTagsForStream(
    UnaryCallPtr<v1::ListTagsForStreamRequest, v1::ListTagsForStreamResponse>
        call,
    absl::Duration timeout) {
  const v1::ListTagsForStreamRequest& message = call->request();
  call->broker().resources().ListTags(
      {AddressOf(message), message.exclusive_start_tag_key(), message.limit()},
      timeout,
      [call = std::move(call)](absl::StatusOr<ListTagsResponse> found) {
        if (!found.ok()) return call->Reply(found.status());
        auto response =
            TagsResponse<v1::ListTagsForStreamResponse>(found->tags);
        response.set_has_more_tags(found->has_more_tags);
        call->Reply(std::move(response));
      });
}

void OnListTagsForResource(UnaryCallPtr<v1::ListTagsForResourceRequest,
                                        v1::ListTagsForResourceResponse>
                               call,
                           absl::Duration timeout) {
  const v1::ListTagsForResourceRequest& message = call->request();
  call->broker().resources().ListTags(
      {AddressOf(message), "", 0}, timeout,
      [call = std::move(call)](absl::StatusOr<ListTagsResponse> found) {
        if (!found.ok()) return call->Reply(found.status());
        call->Reply(TagsResponse<v1::ListTagsForResourceResponse>(found->tags));
      });
}

}  // namespace

StreamsService::StreamsService(const ServedBroker* served)
    : ApiService("trireme.v1.Streams", served) {
  Serve("CreateStream",
        OnCreateStream<v1::CreateStreamRequest, v1::CreateStreamResponse>);
  Serve("CreateEncryptedStream",
        OnCreateStream<v1::CreateEncryptedStreamRequest,
                       v1::CreateEncryptedStreamResponse>);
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
  Serve("AddTagsToStream", OnAddTagsToStream);
  Serve("RemoveTagsFromStream", OnRemoveTagsFromStream);
  Serve("ListTagsForStream", OnListTagsForStream);
  Serve("TagResource", OnTagResource);
  Serve("UntagResource", OnUntagResource);
  Serve("ListTagsForResource", OnListTagsForResource);
  ServeSettings();
}

}  // namespace trireme
