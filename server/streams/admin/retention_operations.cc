#include "server/streams/admin/retention_operations.h"

#include <algorithm>
#include <map>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "server/base/api/replica_tasks.h"
#include "server/base/api/when_all.h"
#include "server/streams/reading/shard_extents.h"
#include "storage/base/errors.h"
#include "storage/base/status_macros.h"
#include "storage/shards/retention.h"
#include "trireme/internal/command.pb.h"

namespace trireme {
namespace {

absl::Status WrongDirection(const Stream& stream, absl::Duration period,
                            absl::string_view comparison,
                            absl::string_view other) {
  return MakeError(
      ErrorReason::kInvalidArgument,
      absl::StrCat("Requested retention period (", absl::ToInt64Hours(period),
                   " hours) for stream ", stream.name, " can not be ",
                   comparison, " than existing retention period (",
                   absl::ToDoubleHours(stream.retention), " hours). Use ",
                   other, " API."));
}

absl::Status CheckIncrease(const Stream& stream, absl::Duration period) {
  if (period >= stream.retention) return absl::OkStatus();
  return WrongDirection(stream, period, "shorter", "DecreaseRetentionPeriod");
}

absl::Status CheckDecrease(const Stream& stream, absl::Duration period) {
  if (period <= stream.retention) return absl::OkStatus();
  return WrongDirection(stream, period, "longer", "IncreaseRetentionPeriod");
}

absl::Status CheckUpdate(const UpdateRetentionRequest& request) {
  constexpr uint64_t kSizeLimitBytesMin = 1u << 20;
  constexpr uint64_t kSizeLimitBytesMax = uint64_t{1} << 60;
  if (!request.period && !request.size_limit_bytes &&
      !request.rejects_when_full) {
    return MakeError(ErrorReason::kInvalidArgument,
                     "the request changes nothing; give a retention period, a "
                     "size limit, or what to do at the limit");
  }
  const absl::Duration period = request.period.value_or(kRetentionMin);
  if (period < kRetentionMin || period > kRetentionMax) {
    return MakeError(
        ErrorReason::kInvalidArgument,
        absl::StrCat("the retention period is ", absl::ToInt64Seconds(period),
                     " seconds; it must be from ",
                     absl::ToInt64Seconds(kRetentionMin), " to ",
                     absl::ToInt64Seconds(kRetentionMax), " (365 days)"));
  }
  const uint64_t bytes = request.size_limit_bytes.value_or(0);
  if (bytes != 0 &&
      (bytes < kSizeLimitBytesMin || bytes > kSizeLimitBytesMax)) {
    return MakeError(
        ErrorReason::kInvalidArgument,
        absl::StrCat(
            "the size limit is ", bytes,
            " bytes; it must be from 1 MiB to 1 EiB, or 0 for no limit"));
  }
  return absl::OkStatus();
}

// The caller's clock may be slightly ahead of the cluster's.
absl::Status CheckTrimTime(absl::Time before, absl::Time now) {
  if (before > absl::UnixEpoch() &&
      before <= now + absl::Milliseconds(kExpirySlackMs))
    return absl::OkStatus();
  const auto text = [](absl::Time time) {
    return absl::FormatTime(absl::RFC3339_sec, time, absl::UTCTimeZone());
  };
  return MakeError(ErrorReason::kInvalidArgument,
                   absl::StrCat("cannot trim before ", text(before),
                                ": the time must be after 1970, and no later "
                                "than the cluster's time, ",
                                text(now)));
}

}  // namespace

absl::Status CheckRetentionHours(int32_t hours) {
  if (hours < static_cast<int32_t>(kRetentionHoursMin)) {
    return MakeError(
        ErrorReason::kInvalidArgument,
        absl::StrCat("Minimum allowed retention period is ", kRetentionHoursMin,
                     " hours. Requested retention period (", hours,
                     " hours) is too short."));
  }
  if (hours > static_cast<int32_t>(kRetentionHoursMax)) {
    return MakeError(
        ErrorReason::kInvalidArgument,
        absl::StrCat("Maximum allowed retention period is ", kRetentionHoursMax,
                     " hours. Requested retention period (", hours,
                     " hours) is too long."));
  }
  return absl::OkStatus();
}

Task<absl::Status> RetentionOperations::Increase(RetentionPeriodRequest request,
                                                 RequestContext context) {
  CO_RETURN_IF_ERROR(co_await parts_.meter->Enter(
      Operation::kIncreaseStreamRetentionPeriod, request.stream, context));
  co_return co_await Change(request, CheckIncrease, context);
}

Task<absl::Status> RetentionOperations::Decrease(RetentionPeriodRequest request,
                                                 RequestContext context) {
  CO_RETURN_IF_ERROR(co_await parts_.meter->Enter(
      Operation::kDecreaseStreamRetentionPeriod, request.stream, context));
  co_return co_await Change(request, CheckDecrease, context);
}

Task<absl::Status> RetentionOperations::Change(RetentionPeriodRequest request,
                                               CheckDirection check_direction,
                                               RequestContext context) {
  CO_RETURN_IF_ERROR(CheckRetentionHours(request.retention_period_hours));
  const auto hours = static_cast<uint32_t>(request.retention_period_hours);
  const auto plan = [&](const Stream& stream) -> absl::StatusOr<v1::Command> {
    RETURN_IF_ERROR(check_direction(stream, absl::Hours(hours)));
    v1::Command command;
    v1::UpdateRetentionCommand& update = *command.mutable_update_retention();
    update.set_stream_id(stream.id.value());
    update.set_retention_hours(hours);
    return command;
  };
  co_return co_await parts_.changes->Apply(request.stream, plan, context);
}

Task<absl::Status> RetentionOperations::Update(UpdateRetentionRequest request,
                                               RequestContext context) {
  CO_RETURN_IF_ERROR(CheckUpdate(request));
  const auto plan = [&](const Stream& stream) {
    v1::Command command;
    v1::UpdateRetentionCommand& update = *command.mutable_update_retention();
    update.set_stream_id(stream.id.value());
    if (request.period) WriteRetention(*request.period, &update);
    if (request.size_limit_bytes)
      update.set_size_limit_bytes(*request.size_limit_bytes);
    if (request.rejects_when_full)
      update.set_rejects_when_full(*request.rejects_when_full);
    return command;
  };
  co_return co_await parts_.changes->Apply(request.stream, plan, context);
}

Task<absl::StatusOr<absl::Time>> RetentionOperations::Trim(
    TrimStreamRequest request, RequestContext context) {
  const absl::Time now = parts_.clock->WallNow();
  CO_ASSIGN_OR_RETURN(const StreamRef ref,
                      ResolveStream(request.stream, parts_.router->account()));
  CO_RETURN_IF_ERROR(CheckTrimTime(request.before, now));
  CO_ASSIGN_OR_RETURN(const StreamPtr stream,
                      co_await parts_.router->FindFresh(ref, context));
  CO_ASSIGN_OR_RETURN(
      const absl::Time before,
      co_await FenceGroups(std::min(request.before, now), context));

  v1::Command command;
  v1::TrimStreamCommand& trim = *command.mutable_trim_stream();
  trim.set_stream_id(stream->id.value());
  trim.set_before_ms(absl::ToUnixMillis(before));
  trim.set_size_limit_bytes(request.size_limit_bytes);
  const ProposalOutcome outcome = co_await ProposeCommand(
      parts_.replicas, kMetaGroup, std::move(command), context);
  if (ReasonOf(outcome.status) == ErrorReason::kResourceNotFound)
    co_return StreamNotFound(stream->name, parts_.router->account());
  CO_RETURN_IF_ERROR(outcome.status);

  CO_ASSIGN_OR_RETURN(const StreamPtr trimmed,
                      co_await parts_.router->FindFresh(stream->id, context));
  CO_RETURN_IF_ERROR(co_await TrimLogs(*trimmed, context));
  co_return before;
}

// Stamps never decrease within a group, so one entry in each sets a floor. All
// groups get one, because a shard can move to any of them.
Task<absl::StatusOr<absl::Time>> RetentionOperations::FenceGroups(
    absl::Time time, RequestContext context) {
  v1::Command changes_nothing;
  changes_nothing.mutable_set_retention();
  const Cells cells = parts_.router->catalog().cells();
  std::vector<Task<ProposalOutcome>> fences;
  for (uint32_t number = 1; number < cells.group_count(); ++number) {
    const GroupId group(number);
    if (cells.IsRemoved(group)) continue;
    fences.push_back(
        ProposeCommand(parts_.replicas, group, changes_nothing, context));
  }
  const std::vector<ProposalOutcome> outcomes =
      co_await WhenAll(std::move(fences));
  int64_t time_ms = absl::ToUnixMillis(time);
  for (const ProposalOutcome& outcome : outcomes) {
    CO_RETURN_IF_ERROR(outcome.status);
    time_ms = std::min(time_ms, outcome.stamp_ms);
  }
  co_return absl::FromUnixMillis(time_ms);
}

Task<absl::Status> RetentionOperations::TrimLogs(const Stream& stream,
                                                 RequestContext context) {
  if (!parts_.gate->HasReached(kHorizonFormatLevel)) co_return absl::OkStatus();
  std::map<GroupId, v1::Command> commands;
  for (const LogPlace& place : LogsOf(stream)) {
    v1::TrimLogsCommand& trim = *commands[place.group].mutable_trim_logs();
    trim.set_stream_id(stream.id.value());
    trim.set_before_ms(stream.trimmed_until_ms);
    trim.add_logs(place.log.shard.value());
  }
  std::vector<Task<ProposalOutcome>> trims;
  trims.reserve(commands.size());
  for (const auto& [group, command] : commands)
    trims.push_back(ProposeCommand(parts_.replicas, group, command, context));
  const std::vector<ProposalOutcome> outcomes =
      co_await WhenAll(std::move(trims));
  for (const ProposalOutcome& outcome : outcomes)
    CO_RETURN_IF_ERROR(outcome.status);
  co_return absl::OkStatus();
}

}  // namespace trireme
