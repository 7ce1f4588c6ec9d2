// The methods of the Streams service that read and change settings: the
// messages of proto/trireme/v1/settings.proto.
#include <string>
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

template <typename Request>
MonitoringRequest MonitoringOf(const Request& message, bool enable) {
  return {AddressOf(message),
          {message.shard_level_metrics().begin(),
           message.shard_level_metrics().end()},
          enable};
}

template <typename Response>
Response ToMonitoring(const MonitoringResponse& changed,
                      const Account& account) {
  Response response;
  response.set_stream_name(changed.stream->name);
  response.set_stream_arn(StreamArn(account, changed.stream->name));
  for (const absl::string_view name : changed.before.Names()) {
    response.add_current_shard_level_metrics(std::string(name));
  }
  for (const absl::string_view name : changed.after.Names()) {
    response.add_desired_shard_level_metrics(std::string(name));
  }
  return response;
}

template <typename Request, typename Response>
void OnMonitoring(UnaryCallPtr<Request, Response> call, absl::Duration timeout,
                  bool enable) {
  const Request& message = call->request();
  call->broker().settings().ChangeEnhancedMonitoring(
      MonitoringOf(message, enable), timeout,
      RespondWith(std::move(call), ToMonitoring<Response>));
}

void OnEnableEnhancedMonitoring(
    UnaryCallPtr<v1::EnableEnhancedMonitoringRequest,
                 v1::EnableEnhancedMonitoringResponse>
        call,
    absl::Duration timeout) {
  OnMonitoring(std::move(call), timeout, /*enable=*/true);
}

void OnDisableEnhancedMonitoring(
    UnaryCallPtr<v1::DisableEnhancedMonitoringRequest,
                 v1::DisableEnhancedMonitoringResponse>
        call,
    absl::Duration timeout) {
  OnMonitoring(std::move(call), timeout, /*enable=*/false);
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

void OnStartStreamEncryption(UnaryCallPtr<v1::StartStreamEncryptionRequest,
                                          v1::StartStreamEncryptionResponse>
                                 call,
                             absl::Duration timeout) {
  auto request = EncryptionOf(call->request());
  if (!request.ok()) return call->Reply(request.status());
  if (call->request().has_compress())
    request->compresses = call->request().compress();
  call->broker().settings().StartStreamEncryption(*request, timeout,
                                                  Acknowledge(std::move(call)));
}

void OnStopStreamEncryption(UnaryCallPtr<v1::StopStreamEncryptionRequest,
                                         v1::StopStreamEncryptionResponse>
                                call,
                            absl::Duration timeout) {
  const auto request = EncryptionOf(call->request());
  if (!request.ok()) return call->Reply(request.status());
  call->broker().settings().StopStreamEncryption(*request, timeout,
                                                 Acknowledge(std::move(call)));
}

void OnUpdateStreamMode(
    UnaryCallPtr<v1::UpdateStreamModeRequest, v1::UpdateStreamModeResponse>
        call,
    absl::Duration timeout) {
  const v1::UpdateStreamModeRequest& message = call->request();
  const absl::StatusOr<StreamMode> mode = ModeOf(message.stream_mode_details());
  if (!mode.ok()) return call->Reply(mode.status());
  UpdateStreamModeRequest request{AddressOf(message), *mode};
  if (message.has_warm_throughput_mibps()) {
    request.warm_mibps = message.warm_throughput_mibps();
  }
  call->broker().capacity().UpdateStreamMode(request, timeout,
                                             Acknowledge(std::move(call)));
}

v1::UpdateStreamWarmThroughputResponse ToWarm(
    const UpdateWarmThroughputResponse& update, const Account& account) {
  v1::UpdateStreamWarmThroughputResponse response;
  response.set_stream_name(update.stream->name);
  response.set_stream_arn(StreamArn(account, update.stream->name));
  trireme::ToMessage(update.warm, response.mutable_warm_throughput());
  return response;
}

void OnUpdateStreamWarmThroughput(
    UnaryCallPtr<v1::UpdateStreamWarmThroughputRequest,
                 v1::UpdateStreamWarmThroughputResponse>
        call,
    absl::Duration timeout) {
  const v1::UpdateStreamWarmThroughputRequest& message = call->request();
  call->broker().capacity().UpdateWarmThroughput(
      {AddressOf(message), message.warm_throughput_mibps()}, timeout,
      RespondWith(std::move(call), ToWarm));
}

void OnUpdateStreamRecordDistributionStrategy(
    UnaryCallPtr<v1::UpdateStreamRecordDistributionStrategyRequest,
                 v1::UpdateStreamRecordDistributionStrategyResponse>
        call,
    absl::Duration timeout) {
  const v1::UpdateStreamRecordDistributionStrategyRequest& message =
      call->request();
  const absl::StatusOr<RecordDistribution> distribution =
      DistributionOf(message.record_distribution_strategy());
  if (!distribution.ok()) return call->Reply(distribution.status());
  call->broker().capacity().UpdateRecordDistribution(
      {AddressOf(message), *distribution}, timeout,
      Acknowledge(std::move(call)));
}

void OnPutResourcePolicy(
    UnaryCallPtr<v1::PutResourcePolicyRequest, v1::PutResourcePolicyResponse>
        call,
    absl::Duration timeout) {
  const v1::PutResourcePolicyRequest& message = call->request();
  Broker& broker = call->broker();
  broker.resources().PutPolicy(
      {AddressOf(message), message.policy()}, timeout,
      [call = std::move(call)](const absl::Status& put) {
        if (!put.ok()) return call->Reply(put);
        v1::PutResourcePolicyResponse response;
        for (std::string& warning :
             call->broker().authorizer().ResourcePolicyWarnings(
                 AddressOf(call->request()), call->request().policy()))
          response.add_warnings(std::move(warning));
        call->Reply(std::move(response));
      });
}

v1::GetResourcePolicyResponse ToPolicy(const std::string& policy,
                                       const Account& /*account*/) {
  v1::GetResourcePolicyResponse response;
  response.set_policy(policy);
  return response;
}

void OnGetResourcePolicy(
    UnaryCallPtr<v1::GetResourcePolicyRequest, v1::GetResourcePolicyResponse>
        call,
    absl::Duration timeout) {
  const v1::GetResourcePolicyRequest& message = call->request();
  call->broker().resources().GetPolicy(AddressOf(message), timeout,
                                       RespondWith(std::move(call), ToPolicy));
}

void OnDeleteResourcePolicy(UnaryCallPtr<v1::DeleteResourcePolicyRequest,
                                         v1::DeleteResourcePolicyResponse>
                                call,
                            absl::Duration timeout) {
  const v1::DeleteResourcePolicyRequest& message = call->request();
  call->broker().resources().DeletePolicy(AddressOf(message), timeout,
                                          Acknowledge(std::move(call)));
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
Response ToAccount(const AccountSettings& settings,
                   const Account& /*account*/) {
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

void OnDescribeAccountSettings(UnaryCallPtr<v1::DescribeAccountSettingsRequest,
                                            v1::DescribeAccountSettingsResponse>
                                   call,
                               absl::Duration timeout) {
  call->broker().account_settings().Describe(
      timeout, RespondWith(std::move(call),
                           ToAccount<v1::DescribeAccountSettingsResponse>));
}

void OnUpdateAccountSettings(UnaryCallPtr<v1::UpdateAccountSettingsRequest,
                                          v1::UpdateAccountSettingsResponse>
                                 call,
                             absl::Duration timeout) {
  const Commitment::Status status =
      call->request().minimum_throughput_billing_commitment().status();
  if (status != Commitment::ENABLED && status != Commitment::DISABLED) {
    return call->Reply(BadEnum("minimumThroughputBillingCommitment.status",
                               status, {"ENABLED", "DISABLED"}));
  }
  call->broker().account_settings().Update(
      {status == Commitment::ENABLED}, timeout,
      RespondWith(std::move(call),
                  ToAccount<v1::UpdateAccountSettingsResponse>));
}

void OnUpdateStreamRetention(UnaryCallPtr<v1::UpdateStreamRetentionRequest,
                                          v1::UpdateStreamRetentionResponse>
                                 call,
                             absl::Duration timeout) {
  const v1::UpdateStreamRetentionRequest& message = call->request();
  UpdateRetentionRequest request{AddressOf(message)};
  if (message.has_period_seconds())
    request.period = absl::Seconds(message.period_seconds());
  if (message.has_size_limit_bytes())
    request.size_limit_bytes = message.size_limit_bytes();
  if (!v1::SizeLimitAction_IsValid(message.when_full()))
    return call->Reply(BadEnum("whenFull", message.when_full(),
                               {"DROP_OLDEST", "REJECT_PUTS"}));
  if (message.when_full() != v1::SIZE_LIMIT_ACTION_UNSPECIFIED)
    request.rejects_when_full = message.when_full() == v1::REJECT_PUTS;
  RetentionOperations& retention = call->broker().retention();
  retention.Update(request, timeout, Acknowledge(std::move(call)));
}

void OnTrimStream(
    UnaryCallPtr<v1::TrimStreamRequest, v1::TrimStreamResponse> call,
    absl::Duration timeout) {
  const TrimStreamRequest request{AddressOf(call->request()),
                                  TimeOf(call->request().before())};
  RetentionOperations& retention = call->broker().retention();
  retention.Trim(
      request, timeout,
      RespondWith(std::move(call), [](absl::Time before, const Account&) {
        v1::TrimStreamResponse response;
        ToTimestamp(before, response.mutable_trimmed_before());
        return response;
      }));
}

}  // namespace

void StreamsService::ServeSettings() {
  Serve("UpdateStreamRetention", OnUpdateStreamRetention);
  Serve("TrimStream", OnTrimStream);
  Serve("EnableEnhancedMonitoring", OnEnableEnhancedMonitoring);
  Serve("DisableEnhancedMonitoring", OnDisableEnhancedMonitoring);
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
