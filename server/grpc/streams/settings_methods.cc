// The methods of the Streams service that read and change settings: the
// messages of proto/trireme/v1/settings.proto.
#include <string>
#include <type_traits>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "server/access/authorizer.h"
#include "server/broker/served_broker.h"
#include "server/grpc/calls/api_services.h"
#include "server/grpc/messages/record_messages.h"
#include "server/grpc/messages/stream_messages.h"
#include "server/streams/admin/account_operations.h"
#include "server/streams/admin/capacity_operations.h"
#include "server/streams/admin/resource_operations.h"
#include "server/streams/admin/retention_operations.h"
#include "server/streams/admin/settings_operations.h"
#include "storage/base/validation.h"
#include "trireme/v1/streams.pb.h"

namespace trireme {
namespace {

using Commitment = v1::MinimumThroughputBillingCommitment;

template <typename Request, typename Response>
Task<absl::StatusOr<Response>> OnMonitoring(Broker& broker,
                                            const Request& message,
                                            RequestContext context) {
  const MonitoringRequest request{
      AddressOf(message),
      {message.shard_level_metrics().begin(),
       message.shard_level_metrics().end()},
      /*enable=*/std::is_same_v<Request, v1::EnableEnhancedMonitoringRequest>};
  CO_ASSIGN_OR_RETURN(
      const MonitoringResponse changed,
      co_await broker.settings().ChangeEnhancedMonitoring(request, context));
  Response response;
  response.set_stream_name(changed.stream->name);
  response.set_stream_arn(StreamArn(broker.account(), changed.stream->name));
  for (const absl::string_view name : changed.before.Names()) {
    response.add_current_shard_level_metrics(std::string(name));
  }
  for (const absl::string_view name : changed.after.Names()) {
    response.add_desired_shard_level_metrics(std::string(name));
  }
  co_return response;
}

template <typename Request>
absl::StatusOr<EncryptionRequest> EncryptionOf(const Request& message) {
  const v1::EncryptionType type = message.encryption_type();
  if (type != v1::KMS && type != v1::NONE) {
    return BadEnum("encryptionType", type, {"NONE", "KMS"});
  }
  return EncryptionRequest{AddressOf(message), type == v1::KMS,
                           message.key_id()};
}

Task<absl::Status> OnStartStreamEncryption(
    Broker& broker, const v1::StartStreamEncryptionRequest& message,
    RequestContext context) {
  CO_ASSIGN_OR_RETURN(EncryptionRequest request, EncryptionOf(message));
  if (message.has_compress()) request.compresses = message.compress();
  co_return co_await broker.settings().StartStreamEncryption(request, context);
}

Task<absl::Status> OnStopStreamEncryption(
    Broker& broker, const v1::StopStreamEncryptionRequest& message,
    RequestContext context) {
  CO_ASSIGN_OR_RETURN(const EncryptionRequest request, EncryptionOf(message));
  co_return co_await broker.settings().StopStreamEncryption(request, context);
}

Task<absl::Status> OnUpdateStreamMode(
    Broker& broker, const v1::UpdateStreamModeRequest& message,
    RequestContext context) {
  CO_ASSIGN_OR_RETURN(const StreamMode mode,
                      ModeOf(message.stream_mode_details()));
  UpdateStreamModeRequest request{AddressOf(message), mode};
  if (message.has_warm_throughput_mibps()) {
    request.warm_mibps = message.warm_throughput_mibps();
  }
  co_return co_await broker.capacity().UpdateStreamMode(request, context);
}

Task<absl::StatusOr<v1::UpdateStreamWarmThroughputResponse>>
OnUpdateStreamWarmThroughput(
    Broker& broker, const v1::UpdateStreamWarmThroughputRequest& message,
    RequestContext context) {
  const UpdateWarmThroughputRequest request{AddressOf(message),
                                            message.warm_throughput_mibps()};
  CO_ASSIGN_OR_RETURN(
      const UpdateWarmThroughputResponse update,
      co_await broker.capacity().UpdateWarmThroughput(request, context));
  v1::UpdateStreamWarmThroughputResponse response;
  response.set_stream_name(update.stream->name);
  response.set_stream_arn(StreamArn(broker.account(), update.stream->name));
  trireme::ToMessage(update.warm, response.mutable_warm_throughput());
  co_return response;
}

Task<absl::Status> OnUpdateStreamRecordDistributionStrategy(
    Broker& broker,
    const v1::UpdateStreamRecordDistributionStrategyRequest& message,
    RequestContext context) {
  CO_ASSIGN_OR_RETURN(const RecordDistribution distribution,
                      DistributionOf(message.record_distribution_strategy()));
  const UpdateRecordDistributionRequest request{AddressOf(message),
                                                distribution};
  co_return co_await broker.capacity().UpdateRecordDistribution(request,
                                                                context);
}

Task<absl::StatusOr<v1::PutResourcePolicyResponse>> OnPutResourcePolicy(
    Broker& broker, const v1::PutResourcePolicyRequest& message,
    RequestContext context) {
  const PutPolicyRequest request{AddressOf(message), message.policy()};
  CO_RETURN_IF_ERROR(co_await broker.resources().PutPolicy(request, context));
  v1::PutResourcePolicyResponse response;
  for (std::string& warning : broker.authorizer().ResourcePolicyWarnings(
           AddressOf(message), message.policy()))
    response.add_warnings(std::move(warning));
  co_return response;
}

Task<absl::StatusOr<v1::GetResourcePolicyResponse>> OnGetResourcePolicy(
    Broker& broker, const v1::GetResourcePolicyRequest& message,
    RequestContext context) {
  CO_ASSIGN_OR_RETURN(
      const std::string policy,
      co_await broker.resources().GetPolicy(AddressOf(message), context));
  v1::GetResourcePolicyResponse response;
  response.set_policy(policy);
  co_return response;
}

Task<absl::Status> OnDeleteResourcePolicy(
    Broker& broker, const v1::DeleteResourcePolicyRequest& message,
    RequestContext context) {
  co_return co_await broker.resources().DeletePolicy(AddressOf(message),
                                                     context);
}

Commitment::Status ToMessage(CommitmentStatus status) {
  switch (status) {
    case CommitmentStatus::kDisabled:
      return Commitment::DISABLED;
    case CommitmentStatus::kEnabled:
      return Commitment::ENABLED;
    case CommitmentStatus::kEnding:
      return Commitment::ENABLED_UNTIL_EARLIEST_ALLOWED_END;
  }
  return Commitment::STATUS_UNSPECIFIED;
}

template <typename Response>
Response ToAccount(const AccountSettings& settings) {
  const BillingCommitment& commitment = settings.commitment;
  Response response;
  Commitment& message =
      *response.mutable_minimum_throughput_billing_commitment();
  message.set_status(ToMessage(commitment.status));
  if (commitment.started) {
    ToTimestamp(*commitment.started, message.mutable_started_at());
  }
  if (commitment.ended) {
    ToTimestamp(*commitment.ended, message.mutable_ended_at());
  }
  if (commitment.earliest_end) {
    ToTimestamp(*commitment.earliest_end,
                message.mutable_earliest_allowed_end_at());
  }
  return response;
}

Task<absl::StatusOr<v1::DescribeAccountSettingsResponse>>
OnDescribeAccountSettings(Broker& broker,
                          const v1::DescribeAccountSettingsRequest& /*message*/,
                          RequestContext context) {
  CO_ASSIGN_OR_RETURN(const AccountSettings settings,
                      co_await broker.account_settings().Describe(context));
  co_return ToAccount<v1::DescribeAccountSettingsResponse>(settings);
}

Task<absl::StatusOr<v1::UpdateAccountSettingsResponse>> OnUpdateAccountSettings(
    Broker& broker, const v1::UpdateAccountSettingsRequest& message,
    RequestContext context) {
  const Commitment::Status status =
      message.minimum_throughput_billing_commitment().status();
  if (status != Commitment::ENABLED && status != Commitment::DISABLED) {
    co_return BadEnum("minimumThroughputBillingCommitment.status", status,
                      {"ENABLED", "DISABLED"});
  }
  const UpdateAccountRequest request{status == Commitment::ENABLED};
  CO_ASSIGN_OR_RETURN(
      const AccountSettings settings,
      co_await broker.account_settings().Update(request, context));
  co_return ToAccount<v1::UpdateAccountSettingsResponse>(settings);
}

Task<absl::Status> OnUpdateStreamRetention(
    Broker& broker, const v1::UpdateStreamRetentionRequest& message,
    RequestContext context) {
  UpdateRetentionRequest request{AddressOf(message)};
  if (message.has_period_seconds())
    request.period = absl::Seconds(message.period_seconds());
  if (message.has_size_limit_bytes())
    request.size_limit_bytes = message.size_limit_bytes();
  if (!v1::SizeLimitAction_IsValid(message.when_full()))
    co_return BadEnum("whenFull", message.when_full(),
                      {"DROP_OLDEST", "REJECT_PUTS"});
  if (message.when_full() != v1::SIZE_LIMIT_ACTION_UNSPECIFIED)
    request.rejects_when_full = message.when_full() == v1::REJECT_PUTS;
  co_return co_await broker.retention().Update(request, context);
}

Task<absl::StatusOr<v1::TrimStreamResponse>> OnTrimStream(
    Broker& broker, const v1::TrimStreamRequest& message,
    RequestContext context) {
  const TrimStreamRequest request{AddressOf(message), TimeOf(message.before())};
  CO_ASSIGN_OR_RETURN(const absl::Time before,
                      co_await broker.retention().Trim(request, context));
  v1::TrimStreamResponse response;
  ToTimestamp(before, response.mutable_trimmed_before());
  co_return response;
}

}  // namespace

void StreamsService::ServeSettings() {
  Serve("UpdateStreamRetention", OnUpdateStreamRetention);
  Serve("TrimStream", OnTrimStream);
  Serve("EnableEnhancedMonitoring",
        OnMonitoring<v1::EnableEnhancedMonitoringRequest,
                     v1::EnableEnhancedMonitoringResponse>);
  Serve("DisableEnhancedMonitoring",
        OnMonitoring<v1::DisableEnhancedMonitoringRequest,
                     v1::DisableEnhancedMonitoringResponse>);
  Serve("StartStreamEncryption", OnStartStreamEncryption);
  Serve("StopStreamEncryption", OnStopStreamEncryption);
  Serve("UpdateStreamMode", OnUpdateStreamMode);
  Serve("UpdateStreamWarmThroughput", OnUpdateStreamWarmThroughput);
  Serve("UpdateStreamRecordDistributionStrategy",
        OnUpdateStreamRecordDistributionStrategy);
  Serve("PutResourcePolicy", OnPutResourcePolicy);
  Serve("GetResourcePolicy", OnGetResourcePolicy);
  Serve("DeleteResourcePolicy", OnDeleteResourcePolicy);
  Serve("DescribeAccountSettings", OnDescribeAccountSettings);
  Serve("UpdateAccountSettings", OnUpdateAccountSettings);
}

}  // namespace trireme
