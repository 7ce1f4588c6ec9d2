#include "server/streams/consuming/worker_join.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "storage/base/errors.h"

namespace trireme {
namespace {

// The worker that has the call's ID, in this node's lease table.
struct NamedWorker {
  WorkerHandle handle;
  uint64_t instance = 0;
  ConsumerGroupSettings settings;
  WorkerStall stall = {};
};

std::optional<NamedWorker> FindNamedWorker(const ConsumeScope& scope,
                                           StreamId stream) {
  const v1::ConsumeOpen& open = scope.open();
  std::optional<NamedWorker> found;
  scope.parts().leases->Read([&](const ConsumerGroups& groups) {
    const auto* const group = FindGroup(groups, stream, open.group_name());
    if (group == nullptr) return;
    for (const auto& [number, worker] : group->second.workers) {
      if (worker.name != open.worker_id()) continue;
      found = NamedWorker{{group->first, number, worker.call + 1},
                          worker.instance,
                          group->second.settings,
                          worker.stall};
    }
  });
  return found;
}

bool IsCaller(const NamedWorker& worker, const v1::ConsumeOpen& open) {
  const v1::WorkerHandle& given = open.state().worker();
  const WorkerHandle& handle = worker.handle;
  return (worker.instance != 0 && worker.instance == open.instance()) ||
         (handle.worker == given.worker_number() &&
          handle.group == ConsumerGroupId{StreamId(given.stream_number()),
                                          given.group_number()});
}

JoinGroupRequest JoinRequestOf(const v1::ConsumeOpen& open) {
  JoinGroupRequest request;
  request.stream.name = open.stream_name();
  request.group_name = open.group_name();
  request.worker_id = open.worker_id();
  request.lease_ms = open.settings().lease_duration_ms();
  if (open.settings().has_hand_off_timeout_ms())
    request.hand_off_ms = open.settings().hand_off_timeout_ms();
  request.from = StartOf(open);
  // A group that has been deleted must not begin again.
  request.existing_only = open.state().has_worker();
  request.instance = open.instance();
  return request;
}

absl::Status WorkerIsReplaced(const v1::ConsumeOpen& open) {
  return MakeError(
      ErrorReason::kWorkerReplaced,
      absl::StrCat("another process joined consumer group '", open.group_name(),
                   "' as worker '", open.worker_id(),
                   "' and replaced this one; give each process its own worker "
                   "ID"));
}

}  // namespace

Task<absl::Status> FindOrJoin(Membership* member) {
  ConsumeScope& scope = *member->scope;
  const v1::ConsumeOpen& open = scope.open();
  Router& router = *scope.parts().router;
  const RequestContext context = scope.Context();
  const absl::string_view name = open.stream_name();
  CO_ASSIGN_OR_RETURN(member->stream,
                      co_await scope.Wait(router.FindFresh(name, context)));
  if (member->stream->status == StreamStatus::kDeleting)
    co_return StreamNotFound(name, scope.account());
  std::optional<NamedWorker> worker =
      FindNamedWorker(scope, member->stream->id);
  if (worker.has_value() && !IsCaller(*worker, open)) {
    if (open.state().has_worker()) {
      CO_RETURN_IF_ERROR(
          scope.access().CheckWorker("trireme:Heartbeat", worker->handle));
      co_return WorkerIsReplaced(open);
    }
    worker.reset();
  }
  if (!worker.has_value()) {
    if (scope.has_ended()) co_return absl::OkStatus();
    CO_ASSIGN_OR_RETURN(
        const JoinedGroup joined,
        co_await scope.Wait(scope.access().Join(JoinRequestOf(open), context)));
    CO_ASSIGN_OR_RETURN(member->stream,
                        co_await scope.Wait(router.FindFresh(
                            joined.worker.group.stream, context)));
    worker = FindNamedWorker(scope, member->stream->id);
    // The first heartbeat finds out why it is gone already.
    if (!worker.has_value() || worker->handle.worker != joined.worker.worker)
      worker = NamedWorker{joined.worker, 0, joined.settings};
  }
  member->worker = worker->handle;
  member->settings = worker->settings;
  co_return scope.access().CheckWorker("trireme:Heartbeat", member->worker);
}

WorkerStall StoredStall(const Membership& member) {
  const std::optional<NamedWorker> worker =
      FindNamedWorker(*member.scope, member.stream->id);
  return worker.has_value() ? worker->stall : WorkerStall();
}

absl::Status ErrorOfHeartbeat(const Membership& member, absl::Status error) {
  if (ReasonOf(error) != ErrorReason::kWorkerReplaced)
    return Membership::ErrorOfCommand(std::move(error));
  const std::optional<NamedWorker> worker =
      FindNamedWorker(*member.scope, member.stream->id);
  if (worker.has_value() && !IsCaller(*worker, member.scope->open()))
    return error;
  return absl::UnavailableError(
      "the worker has expired, and another of its calls has joined the group "
      "again; open a new call");
}

}  // namespace trireme
