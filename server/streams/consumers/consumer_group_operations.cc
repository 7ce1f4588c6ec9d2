#include "server/streams/consumers/consumer_group_operations.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "server/base/api/feature_gate.h"
#include "server/base/api/replica_tasks.h"
#include "server/base/limits/limits.h"
#include "server/streams/consumers/consumer_group_reset.h"
#include "server/streams/consumers/consumer_group_starts.h"
#include "server/streams/reading/read_checks.h"
#include "storage/base/errors.h"
#include "storage/base/sequence_number.h"
#include "storage/base/shard_id.h"
#include "storage/base/status_macros.h"
#include "storage/base/validation.h"
#include "storage/consumer_groups/consumer_group_commands.h"
#include "storage/consumer_groups/consumer_group_rows.h"
#include "trireme/internal/command.pb.h"

namespace trireme {
namespace {

constexpr PositionNames kCheckpointNames = {"Checkpoint", "checkpoint.kind",
                                            "checkpoint.sequenceNumber",
                                            "SequenceNumber"};

absl::Status CheckCount(absl::string_view member, size_t count) {
  Violations violations;
  violations.CheckRange(member, static_cast<int64_t>(count), 1,
                        static_cast<int64_t>(kLeasesPerCallMax));
  return violations.ToStatus();
}

absl::StatusOr<LeasePosition> PositionOf(const CheckpointPosition& position,
                                         const Stream& stream,
                                         const Shard& shard,
                                         const Account& account) {
  if (position.at_end) return LeasePosition{LeasePositionKind::kShardEnd};
  const StartingPosition named{ShardIteratorType::kAtSequenceNumber,
                               position.sequence_number, std::nullopt};
  ASSIGN_OR_RETURN(
      const Counter counter,
      PositionOfNumber(named, stream, shard, account, kCheckpointNames));
  ASSIGN_OR_RETURN(const SequenceNumber number,
                   SequenceNumber::Parse(position.sequence_number));
  return LeasePosition{LeasePositionKind::kSequenceNumber, 0, counter,
                       position.sub_sequence, number.record_s};
}

absl::Status ResultOf(v1::LeaseOutcomes::Outcome outcome,
                      absl::string_view shard_id) {
  switch (outcome) {
    case v1::LeaseOutcomes::OUTCOME_DONE:
      return absl::OkStatus();
    case v1::LeaseOutcomes::OUTCOME_BEHIND:
      // Taken, it would have records processed again that are done.
      return MakeError(
          ErrorReason::kInvalidArgument,
          absl::StrCat("cannot checkpoint ", shard_id,
                       ": the position is before the current checkpoint; only "
                       "a reset moves a checkpoint backward"));
    case v1::LeaseOutcomes::OUTCOME_NOT_CLOSED:
      return MakeError(ErrorReason::kInvalidArgument,
                       absl::StrCat("cannot checkpoint ", shard_id,
                                    " at SHARD_END: the shard is still open"));
    case v1::LeaseOutcomes::OUTCOME_NO_ROOM:
      return MakeError(
          ErrorReason::kLimitExceeded,
          absl::StrCat(
              "cannot store the pending state of ", shard_id,
              ": the group's pending states would exceed the limit of ",
              kPendingStatesBytesMax, " bytes"));
    default:
      return MakeError(
          ErrorReason::kLeaseLost,
          absl::StrCat("this worker does not hold the lease on ", shard_id,
                       " with that lease counter; stop processing the shard"));
  }
}

// A shard of the stream by its id; null when it left it.
absl::StatusOr<const Shard*> LivingShard(const Stream& stream,
                                         absl::string_view shard_id,
                                         const Account& account) {
  absl::StatusOr<const Shard*> shard = FindShard(stream, shard_id, account);
  if (ReasonOf(shard.status()) == ErrorReason::kResourceNotFound) {
    return nullptr;
  }
  return shard;
}

// Without the stream.
v1::GroupCommand JoinCommandOf(const JoinGroupRequest& request,
                               const LeasePosition& from) {
  v1::GroupCommand command;
  v1::JoinGroupCommand& join = *command.mutable_join_group();
  join.set_group_name(std::string(request.group_name));
  join.set_worker_name(std::string(request.worker_id));
  ConsumerGroupSettings settings;
  if (request.lease_ms != 0) settings.lease_ms = request.lease_ms;
  settings.hand_off_ms = request.hand_off_ms.value_or(settings.hand_off_ms);
  settings.from = from;
  EncodeSettings(settings, join.mutable_settings());
  // In the command, so that replicas of two versions decide alike.
  join.set_groups_max(kConsumerGroupsMax);
  join.set_workers_max(kConsumerGroupWorkersMax);
  join.set_existing_only(request.existing_only);
  if (request.user.has_value()) EncodeUser(*request.user, join.mutable_user());
  join.set_owners_only(request.owners_only);
  join.set_instance(request.instance);
  return command;
}

absl::StatusOr<JoinedGroup> ParseJoinReply(StreamId stream,
                                           const std::string& reply) {
  v1::JoinGroupReply joined;
  std::optional<ConsumerGroupSettings> settings;
  if (joined.ParseFromString(reply))
    settings = ParseSettings(joined.settings());
  if (!settings.has_value()) {
    return absl::DataLossError(
        "the meta group returned a malformed reply to a join");
  }
  return JoinedGroup{{{stream, joined.group()}, joined.worker()}, *settings};
}

absl::StatusOr<v1::GroupCommand> AssignCommandOf(
    const Stream& stream, const ConsumerGroupId& id, const ConsumerGroup& group,
    const std::vector<LeaseAssignment>& assignments, const Account& account) {
  v1::GroupCommand command;
  *command.mutable_assign()->mutable_group() = RefTo(id);
  for (const LeaseAssignment& one : assignments) {
    ASSIGN_OR_RETURN(const Shard* const shard,
                     FindShard(stream, one.shard_id, account));
    const auto lease = group.leases.find(shard->index);
    if (lease == group.leases.end() || lease->second.checkpoint.at_end()) {
      return MakeError(
          ErrorReason::kInvalidArgument,
          absl::StrCat("cannot assign ", one.shard_id, ": consumer group '",
                       group.name,
                       "' has finished it, or has not finished its parents"));
    }
    const auto worker = std::find_if(
        group.workers.begin(), group.workers.end(),
        [&one](const auto& row) { return row.second.name == one.worker_id; });
    if (worker == group.workers.end()) {
      return MakeError(ErrorReason::kResourceNotFound,
                       absl::StrCat("consumer group '", group.name,
                                    "' has no worker '", one.worker_id, "'"));
    }
    v1::Assignment& assignment = *command.mutable_assign()->add_assignments();
    assignment.set_shard(shard->index.value());
    // As it was seen here: a lease that has moved meanwhile stays where it
    // is.
    assignment.set_counter(lease->second.counter);
    assignment.set_next_owner(lease->second.next_owner);
    assignment.set_worker(worker->first);
  }
  return command;
}

}  // namespace

// Which of a call's leases its command is about, and what became of the others.
struct ConsumerGroupOperations::Selection {
  std::vector<absl::Status> results;
  std::vector<size_t> asked;  // Places in `results`.
  std::vector<std::string> shard_ids;

  void Ask(absl::string_view shard_id) {
    asked.push_back(results.size());
    results.push_back(absl::OkStatus());
    shard_ids.push_back(std::string(shard_id));
  }
  // The shard is none of the stream's any more.
  void Lose(absl::string_view shard_id) {
    results.push_back(
        ResultOf(v1::LeaseOutcomes::OUTCOME_LEASE_LOST, shard_id));
    shard_ids.push_back(std::string(shard_id));
  }
  absl::StatusOr<std::vector<absl::Status>> With(const std::string& reply) && {
    v1::LeaseOutcomes outcomes;
    if (!outcomes.ParseFromString(reply) ||
        outcomes.outcomes_size() != static_cast<int>(asked.size())) {
      return absl::DataLossError(
          "the meta group returned a malformed reply about leases");
    }
    for (size_t i = 0; i < asked.size(); ++i) {
      const size_t place = asked[i];
      results[place] =
          ResultOf(outcomes.outcomes(static_cast<int>(i)), shard_ids[place]);
    }
    return std::move(results);
  }
};

struct ConsumerGroupOperations::PlannedCheckpoints {
  v1::GroupCommand command;
  Selection selection;
};

Task<absl::StatusOr<JoinedGroup>> ConsumerGroupOperations::Join(
    JoinGroupRequest request, RequestContext context) {
  Violations violations;
  violations.CheckResourceName("groupName", request.group_name);
  violations.CheckLength("workerId", request.worker_id,
                         request.worker_id.size(), 1, kWorkerNameBytesMax);
  if (!violations.empty()) co_return violations.ToStatus();
  CO_ASSIGN_OR_RETURN(const LeasePosition from,
                      GroupStartOf(request.from, parts_.clock->WallNow()));
  const Account& account = parts_.router->account();
  CO_ASSIGN_OR_RETURN(const StreamRef ref,
                      ResolveStream(request.stream, account));

  CO_ASSIGN_OR_RETURN(const StreamPtr stream,
                      co_await parts_.router->FindFresh(ref, context));
  if (stream->status == StreamStatus::kCreating ||
      stream->status == StreamStatus::kDeleting) {
    co_return StreamNotActive(stream->name, StreamStatusName(stream->status),
                              account);
  }
  v1::GroupCommand command = JoinCommandOf(request, from);
  command.mutable_join_group()->set_stream_id(stream->id.value());
  bool is_new = !request.existing_only;
  parts_.leases->Read([&](const ConsumerGroups& groups) {
    is_new &= FindGroup(groups, stream->id, request.group_name) == nullptr;
  });
  if (is_new) {
    CO_RETURN_IF_ERROR(co_await FixGroupStart(
        parts_.reads, parts_.clock, *stream, from, &command, context));
  }
  CO_ASSIGN_OR_RETURN(const std::string reply,
                      co_await Propose(std::move(command), context));
  co_return ParseJoinReply(stream->id, reply);
}

Task<absl::StatusOr<WorkerLeases>> ConsumerGroupOperations::Heartbeat(
    HeartbeatRequest request, RequestContext context) {
  if (request.leases.size() > kLeasesPerHeartbeatMax) {
    co_return MakeError(
        ErrorReason::kInvalidArgument,
        absl::StrCat("the heartbeat lists ", request.leases.size(),
                     " leases; the limit is ", kLeasesPerHeartbeatMax));
  }
  co_return co_await heartbeats_.Send(request, context);
}

Task<absl::StatusOr<ConsumerGroupOperations::Results>>
ConsumerGroupOperations::Checkpoint(WorkerHandle worker,
                                    std::vector<ShardCheckpoint> checkpoints,
                                    RequestContext context) {
  CO_RETURN_IF_ERROR(CheckCount("checkpoints", checkpoints.size()));
  const auto plan = [&] { return PlanCheckpoints(worker, checkpoints); };
  const auto local =
      [&]() -> std::optional<absl::StatusOr<PlannedCheckpoints>> {
    absl::StatusOr<PlannedCheckpoints> here = plan();
    // Shards that are not known here: this replica may lag.
    if (here.ok() && here->selection.asked.size() < checkpoints.size())
      return std::nullopt;
    return here;
  };
  CO_ASSIGN_OR_RETURN(
      PlannedCheckpoints planned,
      co_await parts_.router->LocalOrFresh(local, plan, context));
  if (planned.selection.asked.empty())
    co_return std::move(planned.selection.results);
  CO_ASSIGN_OR_RETURN(const std::string reply,
                      co_await Propose(std::move(planned.command), context));
  co_return std::move(planned.selection).With(reply);
}

absl::StatusOr<ConsumerGroupOperations::PlannedCheckpoints>
ConsumerGroupOperations::PlanCheckpoints(
    const WorkerHandle& worker,
    const std::vector<ShardCheckpoint>& checkpoints) const {
  const StreamPtr stream = parts_.router->catalog().Find(worker.group.stream);
  PlannedCheckpoints planned;
  v1::CheckpointCommand& command = *planned.command.mutable_checkpoint();
  *command.mutable_group() = RefTo(worker.group);
  command.set_worker(worker.worker);
  command.set_call(worker.call);
  for (const ShardCheckpoint& one : checkpoints) {
    if (one.pending_state.size() > kPendingStateBytesMax) {
      return MakeError(
          ErrorReason::kInvalidArgument,
          absl::StrCat("the pending state of ", one.lease.shard_id, " is ",
                       one.pending_state.size(), " bytes; the limit is ",
                       kPendingStateBytesMax));
    }
    const Shard* shard = nullptr;
    if (stream != nullptr) {
      ASSIGN_OR_RETURN(shard, LivingShard(*stream, one.lease.shard_id,
                                          parts_.router->account()));
    }
    if (shard == nullptr) {
      planned.selection.Lose(one.lease.shard_id);
      continue;
    }
    ASSIGN_OR_RETURN(
        const LeasePosition position,
        PositionOf(one.position, *stream, *shard, parts_.router->account()));
    v1::LeaseCheckpoint& message = *command.add_checkpoints();
    message.mutable_lease()->set_shard(shard->index.value());
    message.mutable_lease()->set_counter(one.lease.counter);
    EncodePosition(position, message.mutable_position());
    message.set_pending(one.pending);
    message.set_state(std::string(one.pending_state));
    planned.selection.Ask(one.lease.shard_id);
  }
  return planned;
}

Task<absl::StatusOr<ConsumerGroupOperations::Results>>
ConsumerGroupOperations::Release(WorkerHandle worker,
                                 std::vector<LeaseRef> leases,
                                 RequestContext context) {
  CO_RETURN_IF_ERROR(CheckCount("leases", leases.size()));
  v1::GroupCommand command;
  *command.mutable_release()->mutable_group() = RefTo(worker.group);
  command.mutable_release()->set_worker(worker.worker);
  command.mutable_release()->set_call(worker.call);
  // The catalogue is not asked: a lease can be given up whose shard has left
  // the stream, and the state machine knows it by its number.
  Selection selection;
  for (const LeaseRef& lease : leases) {
    CO_ASSIGN_OR_RETURN(const ShardIndex shard, ParseShardId(lease.shard_id));
    v1::HeldLease& held = *command.mutable_release()->add_leases();
    held.set_shard(shard.value());
    held.set_counter(lease.counter);
    selection.Ask(lease.shard_id);
  }
  CO_ASSIGN_OR_RETURN(const std::string reply,
                      co_await Propose(std::move(command), context));
  co_return std::move(selection).With(reply);
}

Task<absl::Status> ConsumerGroupOperations::Leave(WorkerHandle worker,
                                                  RequestContext context) {
  v1::GroupCommand command;
  *command.mutable_remove_worker()->mutable_group() = RefTo(worker.group);
  command.mutable_remove_worker()->set_worker(worker.worker);
  command.mutable_remove_worker()->set_call(worker.call);
  const absl::StatusOr<std::string> reply =
      co_await Propose(std::move(command), context);
  co_return reply.status();
}

Task<absl::Status> ConsumerGroupOperations::Assign(
    ConsumerGroupAddress address, std::vector<LeaseAssignment> assignments,
    RequestContext context) {
  CO_RETURN_IF_ERROR(CheckCount("assignments", assignments.size()));
  CO_ASSIGN_OR_RETURN(const Found found, co_await Find(address, context));
  CO_ASSIGN_OR_RETURN(v1::GroupCommand command,
                      AssignCommandOf(*found.stream, found.id, found.group,
                                      assignments, parts_.router->account()));
  co_return co_await Change(found, std::move(command), context);
}

Task<absl::StatusOr<std::vector<ConsumerGroupSummary>>>
ConsumerGroupOperations::List(StreamAddress stream, RequestContext context) {
  CO_ASSIGN_OR_RETURN(const StreamRef ref,
                      ResolveStream(stream, parts_.router->account()));
  CO_ASSIGN_OR_RETURN(const StreamPtr found,
                      co_await parts_.router->FindFresh(ref, context));
  std::vector<ConsumerGroupSummary> summaries;
  parts_.leases->Read([&](const ConsumerGroups& groups) {
    ForConsumerGroupsOf(
        found->id, groups,
        [&summaries](const ConsumerGroupId&, const ConsumerGroup& group) {
          summaries.push_back(SummaryOf(group));
        });
  });
  std::sort(summaries.begin(), summaries.end(),
            [](const auto& a, const auto& b) { return a.name < b.name; });
  co_return summaries;
}

Task<absl::StatusOr<DescribeGroupResponse>> ConsumerGroupOperations::Describe(
    DescribeGroupRequest request, RequestContext context) {
  co_return co_await description_.Describe(request, context);
}

Task<absl::Status> ConsumerGroupOperations::Reset(ConsumerGroupAddress address,
                                                  StartingPosition from,
                                                  RequestContext context) {
  CO_ASSIGN_OR_RETURN(const LeasePosition start,
                      GroupStartOf(from, parts_.clock->WallNow()));
  CO_ASSIGN_OR_RETURN(const Found found, co_await Find(address, context));
  const Stream& stream = *found.stream;
  if (stream.status == StreamStatus::kCreating)
    co_return StreamNotActive(stream.name, "CREATING",
                              parts_.router->account());
  v1::GroupCommand command;
  *command.mutable_reset_group()->mutable_group() = RefTo(found.id);
  EncodePosition(start, command.mutable_reset_group()->mutable_from());
  CO_RETURN_IF_ERROR(co_await FixGroupStart(parts_.reads, parts_.clock, stream,
                                            start, &command, context));
  co_return co_await Change(found, std::move(command), context);
}

Task<absl::StatusOr<ResetShardResponse>> ConsumerGroupOperations::ResetShard(
    ResetShardRequest request, RequestContext context) {
  CO_ASSIGN_OR_RETURN(const std::string shard_id,
                      ShardIdToReset(request, parts_.clock->WallNow()));
  CO_ASSIGN_OR_RETURN(const Found found, co_await Find(request.group, context));
  const GetShardIteratorRequest latest{
      request.group.stream, shard_id, {ShardIteratorType::kLatest}};
  CO_ASSIGN_OR_RETURN(const ShardPosition tip,
                      co_await parts_.reads->FindPosition(
                          latest, kGetShardIteratorNames, context));
  CO_ASSIGN_OR_RETURN(const LeasePosition checkpoint,
                      CheckpointOfReset(request, tip, parts_.router->account(),
                                        parts_.clock->ExpiryNow()));

  v1::GroupCommand command;
  v1::ResetLeaseCommand& lease = *command.mutable_reset_lease();
  *lease.mutable_group() = RefTo(found.id);
  lease.set_shard(tip.shard->index.value());
  EncodePosition(checkpoint, lease.mutable_checkpoint());
  lease.set_include_children(request.include_children);
  if (checkpoint.kind < LeasePositionKind::kSequenceNumber) {
    CO_RETURN_IF_ERROR(co_await FixGroupStart(parts_.reads, parts_.clock,
                                              *tip.stream, checkpoint, &command,
                                              context));
  }
  CO_ASSIGN_OR_RETURN(const std::string reply,
                      co_await Propose(std::move(command), context));
  co_return ParseResetReply(*tip.shard, reply);
}

Task<absl::StatusOr<ShardIndex>> ConsumerGroupOperations::SkipRecord(
    SkipRecordRequest request, RequestContext context) {
  CO_RETURN_IF_ERROR(parts_.gate->Check("skip records", kConsumeFormatLevel));
  CO_ASSIGN_OR_RETURN(const SequenceNumber number,
                      SequenceNumber::Parse(request.sequence_number));
  CO_ASSIGN_OR_RETURN(const Found found, co_await Find(request.group, context));
  const std::string shard_id = ShardIdToString(number.shard);
  const GetShardIteratorRequest latest{
      request.group.stream, shard_id, {ShardIteratorType::kLatest}};
  CO_ASSIGN_OR_RETURN(const ShardPosition tip,
                      co_await parts_.reads->FindPosition(
                          latest, kGetShardIteratorNames, context));
  CO_ASSIGN_OR_RETURN(const LeasePosition record,
                      RecordToSkip(request, tip, parts_.router->account()));
  v1::GroupCommand command;
  v1::SkipRecordCommand& skip = *command.mutable_skip_record();
  *skip.mutable_group() = RefTo(found.id);
  skip.set_shard(number.shard.value());
  EncodePosition(record, skip.mutable_record());
  CO_RETURN_IF_ERROR(co_await Change(found, std::move(command), context));
  co_return number.shard;
}

Task<absl::Status> ConsumerGroupOperations::Delete(ConsumerGroupAddress address,
                                                   RequestContext context) {
  CO_ASSIGN_OR_RETURN(const Found found, co_await Find(address, context));
  v1::GroupCommand command;
  *command.mutable_delete_group()->mutable_group() = RefTo(found.id);
  co_return co_await Change(found, std::move(command), context);
}

Task<absl::StatusOr<ConsumerGroupOperations::Found>>
ConsumerGroupOperations::Find(ConsumerGroupAddress address,
                              RequestContext context) {
  Violations violations;
  violations.CheckResourceName("groupName", address.name);
  if (!violations.empty()) co_return violations.ToStatus();
  const Account& account = parts_.router->account();
  CO_ASSIGN_OR_RETURN(const StreamRef ref,
                      ResolveStream(address.stream, account));
  Found found;
  CO_ASSIGN_OR_RETURN(found.stream,
                      co_await parts_.router->FindFresh(ref, context));
  bool is_there = false;
  parts_.leases->Read([&](const ConsumerGroups& groups) {
    const auto* const row = FindGroup(groups, found.stream->id, address.name);
    is_there = row != nullptr;
    if (!is_there) return;
    found.id = row->first;
    found.group = row->second.WithoutPending();
  });
  if (is_there) co_return found;
  co_return ConsumerGroupNotFound(address.name, found.stream->name, account);
}

Task<absl::Status> ConsumerGroupOperations::Change(const Found& found,
                                                   v1::GroupCommand command,
                                                   RequestContext context) {
  const absl::StatusOr<std::string> reply =
      co_await Propose(std::move(command), context);
  // It was there a moment ago.
  if (ReasonOf(reply.status()) == ErrorReason::kResourceNotFound) {
    co_return ConsumerGroupNotFound(found.group.name, found.stream->name,
                                    parts_.router->account());
  }
  co_return reply.status();
}

Task<absl::StatusOr<std::string>> ConsumerGroupOperations::Propose(
    v1::GroupCommand command, RequestContext context) {
  v1::Command wrapped;
  *wrapped.mutable_consumer_groups() = std::move(command);
  ProposalOutcome outcome = co_await ProposeCommand(
      parts_.replicas, kMetaGroup, std::move(wrapped), context);
  CO_RETURN_IF_ERROR(outcome.status);
  co_return std::move(outcome.reply);
}

}  // namespace trireme
