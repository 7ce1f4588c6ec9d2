#include "server/streams/admin/retention_operations.h"

#include <algorithm>
#include <map>
#include <memory>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "server/base/api/barriers.h"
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

void RetentionOperations::Increase(const RetentionPeriodRequest& request,
                                   absl::Duration timeout, StatusDone done) {
  meter_->Run(Operation::kIncreaseStreamRetentionPeriod,
              meter_->NameOf(request.stream), this,
              &RetentionOperations::IncreaseNow, request, timeout,
              std::move(done));
}

void RetentionOperations::IncreaseNow(const RetentionPeriodRequest& request,
                                      absl::Duration timeout, StatusDone done) {
  Change(
      request, timeout,
      [](const Stream& stream, absl::Duration period) {
        if (period >= stream.retention) return absl::OkStatus();
        return WrongDirection(stream, period, "shorter",
                              "DecreaseRetentionPeriod");
      },
      std::move(done));
}

void RetentionOperations::Decrease(const RetentionPeriodRequest& request,
                                   absl::Duration timeout, StatusDone done) {
  meter_->Run(Operation::kDecreaseStreamRetentionPeriod,
              meter_->NameOf(request.stream), this,
              &RetentionOperations::DecreaseNow, request, timeout,
              std::move(done));
}

void RetentionOperations::DecreaseNow(const RetentionPeriodRequest& request,
                                      absl::Duration timeout, StatusDone done) {
  Change(
      request, timeout,
      [](const Stream& stream, absl::Duration period) {
        if (period <= stream.retention) return absl::OkStatus();
        return WrongDirection(stream, period, "longer",
                              "IncreaseRetentionPeriod");
      },
      std::move(done));
}

void RetentionOperations::Change(const RetentionPeriodRequest& request,
                                 absl::Duration timeout,
                                 CheckDirection check_direction,
                                 StatusDone done) {
  absl::Status checked = CheckRetentionHours(request.retention_period_hours);
  if (!checked.ok()) return done(std::move(checked));
  changes_->Apply(
      request.stream, timeout,
      [hours = static_cast<uint32_t>(request.retention_period_hours),
       check_direction](const Stream& stream) -> absl::StatusOr<v1::Command> {
        RETURN_IF_ERROR(check_direction(stream, absl::Hours(hours)));
        v1::Command command;
        v1::UpdateRetentionCommand& update =
            *command.mutable_update_retention();
        update.set_stream_id(stream.id.value());
        update.set_retention_hours(hours);
        return command;
      },
      std::move(done));
}

void RetentionOperations::Update(const UpdateRetentionRequest& request,
                                 absl::Duration timeout, StatusDone done) {
  absl::Status checked = CheckUpdate(request);
  if (!checked.ok()) return done(std::move(checked));
  v1::Command command;
  v1::UpdateRetentionCommand& update = *command.mutable_update_retention();
  if (request.period) WriteRetention(*request.period, &update);
  if (request.size_limit_bytes)
    update.set_size_limit_bytes(*request.size_limit_bytes);
  if (request.rejects_when_full)
    update.set_rejects_when_full(*request.rejects_when_full);
  changes_->Apply(
      request.stream, timeout,
      [command](const Stream& stream) mutable -> absl::StatusOr<v1::Command> {
        command.mutable_update_retention()->set_stream_id(stream.id.value());
        return command;
      },
      std::move(done));
}

void RetentionOperations::Trim(const TrimStreamRequest& request,
                               absl::Duration timeout, Done<absl::Time> done) {
  const absl::Time now = clock_->WallNow();
  const absl::StatusOr<StreamRef> ref =
      ResolveStream(request.stream, router_->account());
  absl::Status checked = ref.status();
  checked.Update(CheckTrimTime(request.before, now));
  if (!checked.ok()) return done(std::move(checked));
  const absl::Duration deadline = clock_->MonotonicNow() + timeout;
  router_->FindFresh(
      *ref, timeout,
      [this, deadline, before = std::min(request.before, now),
       limit = request.size_limit_bytes,
       done = std::move(done)](absl::StatusOr<StreamPtr> stream) mutable {
        if (!stream.ok()) return done(stream.status());
        FenceGroups(before, deadline - clock_->MonotonicNow(),
                    [this, deadline, limit, stream = *std::move(stream),
                     done = std::move(done)](
                        const absl::StatusOr<absl::Time>& fenced) mutable {
                      if (!fenced.ok()) return done(fenced.status());
                      CommitTrim(stream, *fenced, limit, deadline,
                                 std::move(done));
                    });
      });
}

// Stamps never decrease within a group, so one entry in each sets a floor. All
// groups get one, because a shard can move to any of them.
void RetentionOperations::FenceGroups(absl::Time time, absl::Duration timeout,
                                      Done<absl::Time> done) {
  const Cells cells = router_->catalog().cells();
  std::vector<GroupId> groups;
  for (uint32_t number = 1; number < cells.group_count(); ++number) {
    if (!cells.IsRemoved(GroupId(number))) groups.emplace_back(number);
  }
  // Each callback has an element of its own.
  const auto stamps_ms = std::make_shared<std::vector<int64_t>>(groups.size());
  const auto count =
      AfterAll(groups.size(), [time, stamps_ms, done = std::move(done)](
                                  const absl::Status& status) mutable {
        if (!status.ok()) return done(status);
        done(absl::FromUnixMillis(
            std::min(absl::ToUnixMillis(time), std::ranges::min(*stamps_ms))));
      });
  v1::Command changes_nothing;
  changes_nothing.mutable_set_retention();
  for (size_t i = 0; i < groups.size(); ++i) {
    replicas_->Propose(ProposalOfCommand(
        groups[i], changes_nothing.SerializeAsString(), timeout,
        [stamps_ms, i, count](const ProposalOutcome& outcome) {
          (*stamps_ms)[i] = outcome.stamp_ms;
          count(outcome.status);
        }));
  }
}

void RetentionOperations::CommitTrim(const StreamPtr& stream, absl::Time before,
                                     uint64_t size_limit_bytes,
                                     absl::Duration deadline,
                                     Done<absl::Time> done) {
  v1::Command command;
  command.mutable_trim_stream()->set_stream_id(stream->id.value());
  command.mutable_trim_stream()->set_before_ms(absl::ToUnixMillis(before));
  command.mutable_trim_stream()->set_size_limit_bytes(size_limit_bytes);
  replicas_->Propose(ProposalOfCommand(
      kMetaGroup, command.SerializeAsString(),
      deadline - clock_->MonotonicNow(),
      [this, stream, before, deadline,
       done = std::move(done)](const ProposalOutcome& outcome) mutable {
        if (ReasonOf(outcome.status) == ErrorReason::kResourceNotFound)
          return done(StreamNotFound(stream->name, router_->account()));
        if (!outcome.status.ok()) return done(outcome.status);
        router_->FindFresh(
            stream->id, deadline - clock_->MonotonicNow(),
            [this, before, deadline, done = std::move(done)](
                const absl::StatusOr<StreamPtr>& trimmed) mutable {
              if (!trimmed.ok()) return done(trimmed.status());
              TrimLogs(**trimmed, deadline - clock_->MonotonicNow(),
                       [before, done = std::move(done)](
                           const absl::Status& status) mutable {
                         status.ok() ? done(before) : done(status);
                       });
            });
      }));
}

void RetentionOperations::TrimLogs(const Stream& stream, absl::Duration timeout,
                                   StatusDone done) {
  if (!gate_->HasReached(kHorizonFormatLevel)) return done(absl::OkStatus());
  std::map<GroupId, v1::Command> commands;
  for (const LogPlace& place : LogsOf(stream)) {
    v1::TrimLogsCommand& trim = *commands[place.group].mutable_trim_logs();
    trim.set_stream_id(stream.id.value());
    trim.set_before_ms(stream.trimmed_until_ms);
    trim.add_logs(place.log.shard.value());
  }
  const auto count = AfterAll(commands.size(), std::move(done));
  for (const auto& [group, command] : commands) {
    replicas_->Propose(ProposalOfCommand(
        group, command.SerializeAsString(), timeout,
        [count](const ProposalOutcome& outcome) { count(outcome.status); }));
  }
}

}  // namespace trireme
