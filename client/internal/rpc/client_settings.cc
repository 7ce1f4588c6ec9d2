// The calls of Client that read and change settings, tags and policies.
#include <utility>

#include "client/internal/rpc/client_calls.h"
#include "client/status_macros.h"

namespace trireme::client {
namespace {

using TagMap = std::map<std::string, std::string>;

template <typename Response>
TagMap TagsOf(const Response& response) {
  TagMap tags;
  for (const v1::Tag& tag : response.tags()) tags[tag.key()] = tag.value();
  return tags;
}

}  // namespace

absl::Status Client::UpdateMaxRecordSize(absl::string_view name, int kib) {
  v1::UpdateMaxRecordSizeRequest request;
  request.set_stream_name(std::string(name));
  request.set_max_record_size_in_kib(kib);
  return Call(Repeat::kFreely, &v1::Streams::Stub::UpdateMaxRecordSize, request)
      .status();
}

absl::Status Client::UpdateStreamRetention(
    const v1::UpdateStreamRetentionRequest& request) {
  return Call(Repeat::kFreely, &v1::Streams::Stub::UpdateStreamRetention,
              request)
      .status();
}

absl::StatusOr<v1::TrimStreamResponse> Client::TrimStream(
    absl::string_view name, absl::Time before) {
  v1::TrimStreamRequest request;
  request.set_stream_name(std::string(name));
  *request.mutable_before() = FromTime(before).timestamp();
  return Call(Repeat::kFreely, &v1::Streams::Stub::TrimStream, request);
}

absl::StatusOr<std::vector<v1::ScalingDecision>> Client::ListScalingDecisions(
    absl::string_view name) {
  v1::ListScalingDecisionsRequest request;
  request.set_stream_name(std::string(name));
  CLIENT_ASSIGN_OR_RETURN(
      auto response,
      Call(Repeat::kFreely, &v1::Streams::Stub::ListScalingDecisions, request));
  return std::vector<v1::ScalingDecision>(response.scaling_decisions().begin(),
                                          response.scaling_decisions().end());
}

absl::StatusOr<v1::DescribeLimitsResponse> Client::DescribeLimits() {
  v1::DescribeLimitsRequest request;
  return Call(Repeat::kFreely, &v1::Streams::Stub::DescribeLimits, request);
}

absl::Status Client::AddTags(absl::string_view name, const TagMap& tags) {
  v1::AddTagsToStreamRequest request;
  request.set_stream_name(std::string(name));
  request.mutable_tags()->insert(tags.begin(), tags.end());
  return Call(Repeat::kFreely, &v1::Streams::Stub::AddTagsToStream, request)
      .status();
}

absl::Status Client::RemoveTags(absl::string_view name,
                                const std::vector<std::string>& keys) {
  v1::RemoveTagsFromStreamRequest request;
  request.set_stream_name(std::string(name));
  for (const std::string& key : keys) request.add_tag_keys(key);
  return Call(Repeat::kFreely, &v1::Streams::Stub::RemoveTagsFromStream,
              request)
      .status();
}

absl::StatusOr<TagMap> Client::ListTags(absl::string_view name) {
  v1::ListTagsForStreamRequest request;
  request.set_stream_name(std::string(name));
  CLIENT_ASSIGN_OR_RETURN(
      auto response,
      Call(Repeat::kFreely, &v1::Streams::Stub::ListTagsForStream, request));
  return TagsOf(response);
}

absl::Status Client::TagResource(absl::string_view arn, const TagMap& tags) {
  v1::TagResourceRequest request;
  request.set_resource_arn(std::string(arn));
  request.mutable_tags()->insert(tags.begin(), tags.end());
  return Call(Repeat::kFreely, &v1::Streams::Stub::TagResource, request)
      .status();
}

absl::Status Client::UntagResource(absl::string_view arn,
                                   const std::vector<std::string>& keys) {
  v1::UntagResourceRequest request;
  request.set_resource_arn(std::string(arn));
  for (const std::string& key : keys) request.add_tag_keys(key);
  return Call(Repeat::kFreely, &v1::Streams::Stub::UntagResource, request)
      .status();
}

absl::StatusOr<TagMap> Client::ListTagsForResource(absl::string_view arn) {
  v1::ListTagsForResourceRequest request;
  request.set_resource_arn(std::string(arn));
  CLIENT_ASSIGN_OR_RETURN(
      auto response,
      Call(Repeat::kFreely, &v1::Streams::Stub::ListTagsForResource, request));
  return TagsOf(response);
}

absl::Status Client::PutResourcePolicy(absl::string_view arn,
                                       absl::string_view policy) {
  v1::PutResourcePolicyRequest request;
  request.set_resource_arn(std::string(arn));
  request.set_policy(std::string(policy));
  return PutResourcePolicy(request).status();
}

absl::StatusOr<v1::PutResourcePolicyResponse> Client::PutResourcePolicy(
    const v1::PutResourcePolicyRequest& request) {
  return Call(Repeat::kFreely, &v1::Streams::Stub::PutResourcePolicy, request);
}

absl::StatusOr<std::string> Client::GetResourcePolicy(absl::string_view arn) {
  v1::GetResourcePolicyRequest request;
  request.set_resource_arn(std::string(arn));
  CLIENT_ASSIGN_OR_RETURN(
      auto response,
      Call(Repeat::kFreely, &v1::Streams::Stub::GetResourcePolicy, request));
  return std::move(*response.mutable_policy());
}

absl::Status Client::DeleteResourcePolicy(absl::string_view arn) {
  v1::DeleteResourcePolicyRequest request;
  request.set_resource_arn(std::string(arn));
  return Call(Repeat::kWhenNotDone, &v1::Streams::Stub::DeleteResourcePolicy,
              request)
      .status();
}

absl::StatusOr<v1::EnableEnhancedMonitoringResponse>
Client::EnableEnhancedMonitoring(
    const v1::EnableEnhancedMonitoringRequest& request) {
  return Call(Repeat::kWhenNotDone,
              &v1::Streams::Stub::EnableEnhancedMonitoring, request);
}

absl::StatusOr<v1::DisableEnhancedMonitoringResponse>
Client::DisableEnhancedMonitoring(
    const v1::DisableEnhancedMonitoringRequest& request) {
  return Call(Repeat::kWhenNotDone,
              &v1::Streams::Stub::DisableEnhancedMonitoring, request);
}

absl::Status Client::StartStreamEncryption(absl::string_view name,
                                           absl::string_view key_id) {
  return StartStreamEncryption(name, key_id, std::nullopt);
}

absl::Status Client::StartStreamEncryption(absl::string_view name,
                                           absl::string_view key_id,
                                           std::optional<bool> compress) {
  v1::StartStreamEncryptionRequest request;
  if (compress.has_value()) request.set_compress(*compress);
  request.set_stream_name(std::string(name));
  request.set_encryption_type(v1::KMS);
  request.set_key_id(std::string(key_id));
  return Call(Repeat::kWhenNotDone, &v1::Streams::Stub::StartStreamEncryption,
              request)
      .status();
}

absl::Status Client::StopStreamEncryption(absl::string_view name,
                                          absl::string_view key_id) {
  v1::StopStreamEncryptionRequest request;
  request.set_stream_name(std::string(name));
  request.set_encryption_type(v1::KMS);
  request.set_key_id(std::string(key_id));
  return Call(Repeat::kWhenNotDone, &v1::Streams::Stub::StopStreamEncryption,
              request)
      .status();
}

absl::Status Client::UpdateStreamMode(
    const v1::UpdateStreamModeRequest& request) {
  return Call(Repeat::kWhenNotDone, &v1::Streams::Stub::UpdateStreamMode,
              request)
      .status();
}

absl::StatusOr<v1::UpdateStreamWarmThroughputResponse>
Client::UpdateStreamWarmThroughput(absl::string_view name, int mibps) {
  v1::UpdateStreamWarmThroughputRequest request;
  request.set_stream_name(std::string(name));
  request.set_warm_throughput_mibps(mibps);
  return Call(Repeat::kWhenNotDone,
              &v1::Streams::Stub::UpdateStreamWarmThroughput, request);
}

absl::Status Client::UpdateStreamRecordDistributionStrategy(
    absl::string_view name, v1::RecordDistributionStrategy strategy) {
  v1::UpdateStreamRecordDistributionStrategyRequest request;
  request.set_stream_name(std::string(name));
  request.set_record_distribution_strategy(strategy);
  return Call(Repeat::kFreely,
              &v1::Streams::Stub::UpdateStreamRecordDistributionStrategy,
              request)
      .status();
}

absl::StatusOr<v1::MinimumThroughputBillingCommitment>
Client::DescribeAccountSettings() {
  v1::DescribeAccountSettingsRequest request;
  CLIENT_ASSIGN_OR_RETURN(
      auto response,
      Call(Repeat::kFreely, &v1::Streams::Stub::DescribeAccountSettings,
           request));
  return std::move(*response.mutable_minimum_throughput_billing_commitment());
}

absl::StatusOr<v1::MinimumThroughputBillingCommitment>
Client::UpdateAccountSettings(
    v1::MinimumThroughputBillingCommitment::Status commitment) {
  v1::UpdateAccountSettingsRequest request;
  request.mutable_minimum_throughput_billing_commitment()->set_status(
      commitment);
  CLIENT_ASSIGN_OR_RETURN(
      auto response, Call(Repeat::kFreely,
                          &v1::Streams::Stub::UpdateAccountSettings, request));
  return std::move(*response.mutable_minimum_throughput_billing_commitment());
}

}  // namespace trireme::client
