#include "server/streams/admin/capacity_operations.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "server/base/limits/limits.h"
#include "storage/base/errors.h"
#include "storage/base/status_macros.h"
#include "trireme/internal/command.pb.h"

namespace trireme {
namespace {

absl::Status OnlyOnDemand(absl::string_view stream_name, absl::string_view what,
                          const Account& account) {
  return MakeError(ErrorReason::kInvalidArgument,
                   absl::StrCat("stream '", stream_name, "' under account ",
                                account.id, " cannot use ", what,
                                " in provisioned mode; use on-demand mode"));
}

}  // namespace

void CheckWarmThroughput(std::optional<int32_t> mibps, Violations* violations) {
  if (!mibps.has_value()) return;
  violations->CheckRange("warmThroughputMiBps", *mibps, 0, kWarmMibpsMax);
}

absl::Status CheckCommitment(const Catalog& catalog, absl::Time now) {
  if (IsOn(catalog.account().commitment, now)) return absl::OkStatus();
  return MakeError(
      ErrorReason::kInvalidArgument,
      "WarmThroughputMiBps requires the account's minimum throughput billing "
      "commitment; enable it with UpdateAccountSettings");
}

absl::Status CheckMode(const Stream& stream, StreamMode mode,
                       const Account& account) {
  if (stream.mode == mode) return absl::OkStatus();
  return MakeError(
      ErrorReason::kValidation,
      absl::StrCat(
          "Request is invalid. Stream ", stream.name, " under account ",
          account.id, " is in ",
          stream.mode == StreamMode::kOnDemand ? "On-Demand" : "Provisioned",
          " mode."));
}

Task<absl::Status> CapacityOperations::UpdateStreamMode(
    UpdateStreamModeRequest request, RequestContext context) {
  const absl::string_view name =
      ResolveStreamName(request.stream, parts_.router->account()).value_or("");
  if (request.mode != StreamMode::kOnDemand &&
      parts_.rates->LimitsStream(name)) {
    CO_RETURN_IF_ERROR(
        co_await parts_.outlets->CheckIsUnread(request.stream, context));
  }
  Violations violations;
  CheckWarmThroughput(request.warm_mibps, &violations);
  CO_RETURN_IF_ERROR(violations.ToStatus());
  const auto plan = [&](const Stream& stream) {
    return PlanMode(stream, request.mode, request.warm_mibps);
  };
  co_return co_await parts_.changes->Apply(request.stream, plan, context);
}

absl::StatusOr<v1::Command> CapacityOperations::PlanMode(
    const Stream& stream, StreamMode mode, std::optional<int32_t> warm) const {
  const Account& account = parts_.router->account();
  if (mode == StreamMode::kProvisioned) {
    if (warm.has_value()) {
      return OnlyOnDemand(stream.name, "warm throughput", account);
    }
    if (stream.distribution == RecordDistribution::kAuto) {
      return MakeError(
          ErrorReason::kInvalidArgument,
          absl::StrCat(
              "cannot switch stream '", stream.name,
              "' to provisioned mode: its record distribution strategy is "
              "AUTO; change that to USER_PARTITION_KEY first"));
    }
  }
  if (warm.has_value()) {
    RETURN_IF_ERROR(
        CheckCommitment(parts_.router->catalog(), parts_.clock->WallNow()));
  }
  v1::Command command;
  v1::ChangeCapacityCommand& change = *command.mutable_change_capacity();
  change.set_stream_id(stream.id.value());
  change.set_mode(static_cast<uint32_t>(mode));
  if (warm.has_value()) change.set_warm_mibps(static_cast<uint32_t>(*warm));
  change.set_on_demand_streams_max(kOnDemandStreamsMax);
  change.set_times_a_day_max(
      parts_.rates->DailyMax(stream, DailyChange::kMode));
  return command;
}

Task<absl::StatusOr<UpdateWarmThroughputResponse>>
CapacityOperations::UpdateWarmThroughput(UpdateWarmThroughputRequest request,
                                         RequestContext context) {
  CO_RETURN_IF_ERROR(co_await parts_.meter->Enter(
      Operation::kUpdateStreamWarmThroughput, request.stream, context));
  Violations violations;
  CheckWarmThroughput(request.warm_mibps, &violations);
  CO_RETURN_IF_ERROR(violations.ToStatus());
  const auto plan = [&](const Stream& stream) {
    return PlanWarm(stream, request.warm_mibps);
  };
  CO_ASSIGN_OR_RETURN(
      ChangedStream changed,
      co_await parts_.changes->Change(request.stream, plan, context));
  const WarmThroughput before = changed.before->warm.value_or(WarmThroughput());
  co_return UpdateWarmThroughputResponse{
      std::move(changed.before),
      {static_cast<uint32_t>(request.warm_mibps), before.current_mibps}};
}

absl::StatusOr<v1::Command> CapacityOperations::PlanWarm(const Stream& stream,
                                                         int32_t warm) const {
  RETURN_IF_ERROR(
      CheckMode(stream, StreamMode::kOnDemand, parts_.router->account()));
  RETURN_IF_ERROR(
      CheckCommitment(parts_.router->catalog(), parts_.clock->WallNow()));
  v1::Command command;
  v1::ChangeCapacityCommand& change = *command.mutable_change_capacity();
  change.set_stream_id(stream.id.value());
  change.set_warm_mibps(static_cast<uint32_t>(warm));
  return command;
}

Task<absl::Status> CapacityOperations::UpdateRecordDistribution(
    UpdateRecordDistributionRequest request, RequestContext context) {
  const auto plan = [&](const Stream& stream) -> absl::StatusOr<v1::Command> {
    if (request.distribution == RecordDistribution::kAuto &&
        stream.mode != StreamMode::kOnDemand) {
      return OnlyOnDemand(stream.name, "the record distribution strategy AUTO",
                          parts_.router->account());
    }
    v1::Command command;
    v1::UpdateStreamSettingsCommand& update =
        *command.mutable_update_stream_settings();
    update.set_stream_id(stream.id.value());
    update.set_distribution(static_cast<uint32_t>(request.distribution));
    return command;
  };
  co_return co_await parts_.changes->Apply(request.stream, plan, context);
}

}  // namespace trireme
