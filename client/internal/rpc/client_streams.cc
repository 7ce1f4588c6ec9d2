// Client: creating, changing and describing streams.
#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "client/internal/rpc/client_calls.h"
#include "client/status_macros.h"

namespace trireme::client {

absl::Status Client::CreateStream(absl::string_view name, int shard_count) {
  v1::CreateStreamRequest request;
  request.set_stream_name(std::string(name));
  request.set_shard_count(shard_count);
  return CreateStream(request);
}

absl::Status Client::CreateStream(const v1::CreateStreamRequest& request) {
  return Call(Repeat::kWhenNotDone, &v1::Streams::Stub::CreateStream, request)
      .status();
}

absl::Status Client::CreateEncryptedStream(
    const v1::CreateEncryptedStreamRequest& request) {
  return Call(Repeat::kWhenNotDone, &v1::Streams::Stub::CreateEncryptedStream,
              request)
      .status();
}

absl::Status Client::DeleteStream(absl::string_view name,
                                  bool enforce_consumer_deletion) {
  v1::DeleteStreamRequest request;
  request.set_stream_name(std::string(name));
  request.set_enforce_consumer_deletion(enforce_consumer_deletion);
  return Call(Repeat::kWhenNotDone, &v1::Streams::Stub::DeleteStream, request)
      .status();
}

absl::Status Client::SplitShard(const v1::SplitShardRequest& request) {
  return Call(Repeat::kWhenNotDone, &v1::Streams::Stub::SplitShard, request)
      .status();
}

absl::Status Client::MergeShards(const v1::MergeShardsRequest& request) {
  return Call(Repeat::kWhenNotDone, &v1::Streams::Stub::MergeShards, request)
      .status();
}

absl::StatusOr<v1::UpdateShardCountResponse> Client::UpdateShardCount(
    absl::string_view name, int target_shard_count) {
  v1::UpdateShardCountRequest request;
  request.set_stream_name(std::string(name));
  request.set_target_shard_count(target_shard_count);
  return Call(Repeat::kWhenNotDone, &v1::Streams::Stub::UpdateShardCount,
              request);
}

absl::Status Client::IncreaseRetentionPeriod(absl::string_view name,
                                             int hours) {
  v1::IncreaseStreamRetentionPeriodRequest request;
  request.set_stream_name(std::string(name));
  request.set_retention_period_hours(hours);
  return Call(Repeat::kWhenNotDone,
              &v1::Streams::Stub::IncreaseStreamRetentionPeriod, request)
      .status();
}

absl::Status Client::DecreaseRetentionPeriod(absl::string_view name,
                                             int hours) {
  v1::DecreaseStreamRetentionPeriodRequest request;
  request.set_stream_name(std::string(name));
  request.set_retention_period_hours(hours);
  return Call(Repeat::kWhenNotDone,
              &v1::Streams::Stub::DecreaseStreamRetentionPeriod, request)
      .status();
}

// What follows may be done twice.

absl::StatusOr<v1::StreamDescription> Client::DescribeStream(
    absl::string_view name) {
  v1::DescribeStreamRequest request;
  request.set_stream_name(std::string(name));
  v1::StreamDescription whole;
  for (;;) {
    CLIENT_ASSIGN_OR_RETURN(
        auto response,
        Call(Repeat::kFreely, &v1::Streams::Stub::DescribeStream, request));
    // Merging appends the shards and takes the rest from the newest page.
    whole.MergeFrom(response.stream_description());
    const v1::StreamDescription& page = response.stream_description();
    if (!page.has_more_shards() || page.shards().empty()) break;
    request.set_exclusive_start_shard_id(page.shards().rbegin()->shard_id());
  }
  whole.set_has_more_shards(false);
  return whole;
}

absl::StatusOr<v1::StreamDescriptionSummary> Client::DescribeStreamSummary(
    absl::string_view name) {
  v1::DescribeStreamSummaryRequest request;
  request.set_stream_name(std::string(name));
  return DescribeStreamSummary(request);
}

absl::StatusOr<v1::StreamDescriptionSummary> Client::DescribeStreamSummary(
    const v1::DescribeStreamSummaryRequest& request) {
  CLIENT_ASSIGN_OR_RETURN(
      auto response, Call(Repeat::kFreely,
                          &v1::Streams::Stub::DescribeStreamSummary, request));
  return std::move(*response.mutable_stream_description_summary());
}

absl::StatusOr<std::vector<v1::StreamSummary>> Client::ListStreams() {
  return ListStreams(v1::ListStreamsRequest());
}

absl::StatusOr<std::vector<v1::StreamSummary>> Client::ListStreams(
    v1::ListStreamsRequest request) {
  std::vector<v1::StreamSummary> all;
  for (;;) {
    CLIENT_ASSIGN_OR_RETURN(
        auto response,
        Call(Repeat::kFreely, &v1::Streams::Stub::ListStreams, request));
    all.insert(all.end(), response.stream_summaries().begin(),
               response.stream_summaries().end());
    if (!response.has_more_streams() || response.stream_names().empty()) break;
    request.clear_next_token();
    request.set_exclusive_start_stream_name(*response.stream_names().rbegin());
  }
  return all;
}

absl::StatusOr<std::vector<v1::Shard>> Client::ListShards(
    absl::string_view name, const v1::ShardFilter& filter) {
  v1::ListShardsRequest request;
  request.set_stream_name(std::string(name));
  if (filter.type() != v1::ShardFilter::TYPE_UNSPECIFIED) {
    *request.mutable_shard_filter() = filter;
  }
  return ListShards(request);
}

absl::StatusOr<std::vector<v1::Shard>> Client::ListShards(
    const v1::ListShardsRequest& request) {
  CLIENT_ASSIGN_OR_RETURN(
      const v1::ListShardsResponse listed,
      ListShards(request, Repeat::kFreely, absl::InfiniteFuture()));
  return std::vector<v1::Shard>(listed.shards().begin(), listed.shards().end());
}

absl::StatusOr<v1::ListShardsResponse> Client::ListShards(
    v1::ListShardsRequest request, Repeat repeat, absl::Time deadline) {
  v1::ListShardsResponse all;
  for (;;) {
    v1::ListShardsResponse response;
    CLIENT_RETURN_IF_ERROR(CallUntil(
        std::min(deadline, Deadline()), "ListShards", repeat,
        [&](const Endpoint& endpoint, grpc::ClientContext* context) {
          return endpoint.streams->ListShards(context, request, &response);
        }));
    request.Clear();
    request.set_next_token(response.next_token());
    response.clear_next_token();
    all.MergeFrom(response);
    if (request.next_token().empty()) break;
  }
  return all;
}

absl::StatusOr<v1::SearchRecordsResponse> Client::SearchRecords(
    const v1::SearchRecordsRequest& request) {
  return Call(Repeat::kFreely, &v1::Inspection::Stub::SearchRecords, request);
}

}  // namespace trireme::client
