#include "server/streams/consuming/consume_access.h"

#include "absl/strings/str_cat.h"
#include "server/base/api/consumer_names.h"
#include "server/streams/consumers/consumer_group_operations.h"
#include "storage/base/errors.h"

namespace trireme {
namespace {

const ApiOperation& Writing() {
  static const ApiOperation& operation =
      DeclaredOperation("kinesis:PutRecords");
  return operation;
}

AccessTarget TargetOfStream(absl::string_view name) {
  AccessTarget target;
  target.stream.name = name;
  return target;
}

}  // namespace

std::optional<GroupUser> ConsumeAccess::user() const {
  const auto user = parts_.authorizer->UserOf(caller_);
  if (user == nullptr) return std::nullopt;
  return user->AsGroupUser();
}

const ApiOperation& ConsumeAccess::reading() const {
  static const ApiOperation& subscribing =
      DeclaredOperation("kinesis:SubscribeToShard");
  static const ApiOperation kPolling = [] {
    ApiOperation operation = DeclaredOperation("kinesis:GetRecords");
    operation.acts_on = ActsOn::kStream;
    return operation;
  }();
  const bool polls =
      open_.poll_interval_ms() > 0 && open_.consumer_arn().empty();
  return polls ? kPolling : subscribing;
}

AccessTarget ConsumeAccess::InputTarget() const {
  AccessTarget target = TargetOfStream(open_.stream_name());
  target.consumer_arn = open_.consumer_arn();
  return target;
}

Task<absl::Status> ConsumeAccess::CheckOpen(RequestContext context) const {
  if (!open_.consumer_arn().empty()) {
    // Permission for a consumer must not open another stream.
    const ConsumerAddress address{
        {open_.stream_name(), ""}, "", open_.consumer_arn()};
    CO_RETURN_IF_ERROR(
        ResolveConsumer(address, parts_.router->account()).status());
  }
  CO_RETURN_IF_ERROR(co_await CheckFirst(reading(), InputTarget(), context));
  for (const std::string* const name :
       {&open_.output_stream_name(), &open_.dead_letter_stream_name()}) {
    if (name->empty()) continue;
    CO_RETURN_IF_ERROR(
        co_await CheckFirst(Writing(), TargetOfStream(*name), context));
  }
  co_return absl::OkStatus();
}

Task<absl::StatusOr<JoinedGroup>> ConsumeAccess::Join(
    JoinGroupRequest request, RequestContext context) const {
  AccessTarget target = TargetOfStream(open_.stream_name());
  target.group_name = open_.group_name();
  CO_RETURN_IF_ERROR(co_await CheckFirst(
      DeclaredOperation("trireme:JoinConsumerGroup"), target, context));
  const GroupJoin join = parts_.authorizer->BeginJoin(caller_, target);
  request.user = join.user;
  request.owners_only = join.owners_only;
  absl::StatusOr<JoinedGroup> joined =
      co_await parts_.groups->Join(std::move(request), context);
  if (joined.ok()) {
    parts_.authorizer->EndJoin(caller_, join, joined->worker.group);
  } else {
    parts_.authorizer->EndJoin(caller_, join, joined.status());
  }
  co_return joined;
}

absl::Status ConsumeAccess::CheckReading() const {
  return CheckAgain(reading(), InputTarget());
}

absl::Status ConsumeAccess::CheckWriting(absl::string_view stream_name) const {
  return CheckAgain(Writing(), TargetOfStream(stream_name));
}

absl::Status ConsumeAccess::CheckWorker(absl::string_view action,
                                        const WorkerHandle& worker) const {
  AccessTarget target;
  target.worker_group = worker.group;
  target.worker = worker.worker;
  return CheckAgain(DeclaredOperation(action), target);
}

Task<absl::Status> ConsumeAccess::CheckFirst(const ApiOperation& operation,
                                             AccessTarget target,
                                             RequestContext context) const {
  Authorizer& authorizer = *parts_.authorizer;
  if (authorizer.IsOpenToAll()) co_return absl::OkStatus();
  const auto local = [&] {
    return authorizer.TryCheck(caller_, operation, target);
  };
  const auto fresh = [&] {
    return authorizer.Check(caller_, operation, target);
  };
  co_return co_await parts_.router->LocalOrFresh(local, fresh, context);
}

absl::Status ConsumeAccess::CheckAgain(const ApiOperation& operation,
                                       const AccessTarget& target) const {
  if (parts_.authorizer->IsOpenToAll()) return absl::OkStatus();
  absl::Status allowed = parts_.authorizer->Check(caller_, operation, target);
  const ErrorReason reason = ReasonOf(allowed);
  if (reason != ErrorReason::kUnauthenticated &&
      reason != ErrorReason::kExpiredToken)
    return allowed;
  return absl::UnavailableError(
      absl::StrCat(allowed.message(), "; open a new call"));
}

}  // namespace trireme
