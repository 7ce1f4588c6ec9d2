// Client: consumer groups.
#include <utility>

#include "client/internal/rpc/client_calls.h"
#include "client/status_macros.h"

namespace trireme::client {

// Joining again by the same id, and a checkpoint or a release made again, come
// to the same as once: they are repeated whatever became of the first try.

absl::StatusOr<v1::JoinConsumerGroupResponse> Client::JoinConsumerGroup(
    const v1::JoinConsumerGroupRequest& request) {
  return Call(Repeat::kFreely, &v1::ConsumerGroups::Stub::JoinConsumerGroup,
              request);
}

absl::StatusOr<v1::HeartbeatResponse> Client::Heartbeat(
    const v1::HeartbeatRequest& request, absl::Time deadline) {
  v1::HeartbeatResponse response;
  CLIENT_RETURN_IF_ERROR(CallUntil(
      deadline, "Heartbeat", Repeat::kInTurn,
      [&](const Endpoint& endpoint, grpc::ClientContext* context) {
        return endpoint.groups->Heartbeat(context, request, &response);
      }));
  return response;
}

absl::StatusOr<v1::CheckpointResponse> Client::Checkpoint(
    const v1::CheckpointRequest& request) {
  return Call(Repeat::kFreely, &v1::ConsumerGroups::Stub::Checkpoint, request);
}

absl::StatusOr<v1::ReleaseLeasesResponse> Client::ReleaseLeases(
    const v1::ReleaseLeasesRequest& request) {
  return Call(Repeat::kOnceEach, &v1::ConsumerGroups::Stub::ReleaseLeases,
              request);
}

absl::Status Client::LeaveConsumerGroup(const v1::WorkerHandle& worker) {
  v1::LeaveConsumerGroupRequest request;
  *request.mutable_worker() = worker;
  return Call(Repeat::kFreely, &v1::ConsumerGroups::Stub::LeaveConsumerGroup,
              request)
      .status();
}

absl::Status Client::AssignLeases(const v1::AssignLeasesRequest& request) {
  return Call(Repeat::kWhenNotDone, &v1::ConsumerGroups::Stub::AssignLeases,
              request)
      .status();
}

absl::StatusOr<std::vector<v1::ConsumerGroupSummary>>
Client::ListConsumerGroups(absl::string_view stream) {
  v1::ListConsumerGroupsRequest request;
  request.set_stream_name(std::string(stream));
  CLIENT_ASSIGN_OR_RETURN(
      auto response,
      Call(Repeat::kFreely, &v1::ConsumerGroups::Stub::ListConsumerGroups,
           request));
  return std::vector<v1::ConsumerGroupSummary>(response.groups().begin(),
                                               response.groups().end());
}

absl::StatusOr<v1::DescribeConsumerGroupResponse> Client::DescribeConsumerGroup(
    absl::string_view stream, absl::string_view group) {
  v1::DescribeConsumerGroupRequest request;
  request.set_stream_name(std::string(stream));
  request.set_group_name(std::string(group));
  v1::DescribeConsumerGroupResponse all;
  for (;;) {
    CLIENT_ASSIGN_OR_RETURN(
        auto page,
        Call(Repeat::kFreely, &v1::ConsumerGroups::Stub::DescribeConsumerGroup,
             request));
    request.set_next_token(page.next_token());
    page.clear_next_token();
    if (all.group_name().empty()) {
      all = std::move(page);
    } else {
      all.mutable_leases()->MergeFrom(page.leases());
    }
    if (request.next_token().empty()) return all;
  }
}

absl::Status Client::ResetConsumerGroup(absl::string_view stream,
                                        absl::string_view group,
                                        const v1::StartingPosition& from) {
  v1::ResetConsumerGroupRequest request;
  request.set_stream_name(std::string(stream));
  request.set_group_name(std::string(group));
  *request.mutable_starting_position() = from;
  return Call(Repeat::kWhenNotDone,
              &v1::ConsumerGroups::Stub::ResetConsumerGroup, request)
      .status();
}

absl::StatusOr<v1::ResetConsumerGroupShardResponse>
Client::ResetConsumerGroupShard(
    const v1::ResetConsumerGroupShardRequest& request) {
  return Call(Repeat::kWhenNotDone,
              &v1::ConsumerGroups::Stub::ResetConsumerGroupShard, request);
}

absl::StatusOr<v1::SkipRecordResponse> Client::SkipRecord(
    const v1::SkipRecordRequest& request) {
  return Call(Repeat::kFreely, &v1::ConsumerGroups::Stub::SkipRecord, request);
}

absl::Status Client::DeleteConsumerGroup(absl::string_view stream,
                                         absl::string_view group) {
  v1::DeleteConsumerGroupRequest request;
  request.set_stream_name(std::string(stream));
  request.set_group_name(std::string(group));
  return Call(Repeat::kWhenNotDone,
              &v1::ConsumerGroups::Stub::DeleteConsumerGroup, request)
      .status();
}

}  // namespace trireme::client
