#include "storage/consumer_groups/consumer_group_commands.h"

#include <algorithm>
#include <map>
#include <optional>
#include <utility>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "storage/base/errors.h"
#include "storage/base/shard_id.h"
#include "storage/base/status_macros.h"
#include "storage/base/validation.h"
#include "storage/consumer_groups/consumer_group_rows.h"
#include "storage/consumer_groups/group_workers.h"
#include "storage/consumer_groups/lease_lineage.h"
#include "trireme/internal/group_commands.pb.h"

namespace trireme {
namespace {

using Outcomes = v1::LeaseOutcomes;

ConsumerGroupsDecision RefuseConsumerGroups(absl::Status status) {
  return {std::move(status)};
}
ConsumerGroupsDecision Decide(ConsumerGroupChange change) {
  return {absl::OkStatus(), "", {std::move(change)}};
}

absl::StatusOr<Found> Find(const ConsumerGroupsState& state,
                           const v1::GroupRef& ref) {
  const ConsumerGroupId id{StreamId(ref.stream_id()), ref.group()};
  const auto found = state.groups.find(id);
  if (found != state.groups.end())
    return Found{found->second, {id}, state.catalog.format_level()};
  return MakeError(
      ErrorReason::kResourceNotFound,
      absl::StrCat("consumer group not found (group number ", ref.group(),
                   ", stream number ", ref.stream_id(),
                   "); the group or its stream may have been deleted"));
}

// Null when the stream is gone, or about to be.
std::shared_ptr<const Stream> LivingStream(const Catalog& catalog,
                                           StreamId id) {
  const auto stream = catalog.Find(id);
  if (stream == nullptr || stream->status == StreamStatus::kDeleting) {
    return nullptr;
  }
  return stream;
}

absl::Status StreamOfGroupIsDeleted(const ConsumerGroup& group) {
  return MakeError(ErrorReason::kResourceNotFound,
                   absl::StrCat("cannot reset consumer group '", group.name,
                                "': its stream is being deleted"));
}

// Where a group may begin.
absl::StatusOr<LeasePosition> ParseStart(const v1::LeasePosition& message) {
  const auto position = ParsePosition(message);
  if (position.has_value() &&
      position->kind < LeasePositionKind::kSequenceNumber) {
    return *position;
  }
  return MakeError(
      ErrorReason::kInvalidArgument,
      absl::StrCat("a consumer group cannot start at position kind ",
                   message.kind(),
                   "; use TRIM_HORIZON, LATEST or AT_TIMESTAMP"));
}

template <typename Command>
ShardStarts StartsOf(const Command& command) {
  ShardStarts starts;
  for (const v1::ShardStart& start : command.starts())
    starts[ShardIndex(start.shard())] = start.counter();
  return starts;
}

absl::Status CheckRange(absl::string_view what, int64_t value, int64_t min,
                        int64_t max) {
  if (value >= min && value <= max) return absl::OkStatus();
  return MakeError(
      ErrorReason::kInvalidArgument,
      absl::StrCat(what, " is ", value, "; it must be ", min, " to ", max));
}

absl::StatusOr<ConsumerGroupSettings> SettingsOf(
    const v1::GroupSettings& message) {
  RETURN_IF_ERROR(ParseStart(message.from()).status());
  RETURN_IF_ERROR(CheckRange("leaseDurationMs", message.lease_ms(), kLeaseMsMin,
                             kLeaseMsMax));
  RETURN_IF_ERROR(
      CheckRange("handOffTimeoutMs", message.hand_off_ms(), 0, kHandOffMsMax));
  return *ParseSettings(message);
}

// --- leases ---

// The owner, maybe none, has the lease from this entry on.
void Give(WorkerNumber owner, LogIndex index, Lease* lease) {
  lease->owner_switches += owner != 0;
  lease->owner = owner;
  lease->counter = index;
  lease->next_owner = 0;
  lease->bytes_per_second = 0;  // The former owner's word.
}

// Null unless the worker holds it.
const Lease* FindHeld(const Found& found, WorkerNumber worker,
                      const v1::HeldLease& held) {
  const Lease* const lease = FindLease(found, ShardIndex(held.shard()));
  const bool holds = lease != nullptr && worker != 0 &&
                     lease->owner == worker && lease->counter == held.counter();
  return holds ? lease : nullptr;
}

// Find for a command that a worker's call has sent.
template <typename Command>
absl::StatusOr<Found> FindForCall(const ConsumerGroupsState& state,
                                  const Command& command) {
  ASSIGN_OR_RETURN(Found found, Find(state, command.group()));
  const auto worker = found.group.workers.find(command.worker());
  if (KnowsCalls(state) && command.call() != 0 &&
      worker != found.group.workers.end() &&
      worker->second.call > command.call())
    return CallIsSuperseded();
  return found;
}

// --- commands ---

absl::Status CheckJoin(const ConsumerGroupsState& state,
                       const v1::JoinGroupCommand& command) {
  RETURN_IF_ERROR(CheckResourceName("groupName", command.group_name()));
  const size_t bytes = command.worker_name().size();
  if (bytes < 1 || bytes > kWorkerNameBytesMax) {
    return MakeError(
        ErrorReason::kInvalidArgument,
        absl::StrCat("workerId is ", bytes, " bytes long; it must be 1 to ",
                     kWorkerNameBytesMax, " bytes"));
  }
  if (LivingStream(state.catalog, StreamId(command.stream_id())) == nullptr) {
    return MakeError(
        ErrorReason::kResourceNotFound,
        absl::StrCat("cannot join consumer group '", command.group_name(),
                     "': its stream has been deleted"));
  }
  return absl::OkStatus();
}

// The group of that name, or one that is made now.
absl::StatusOr<ConsumerGroupChange> FindOrMake(
    const ConsumerGroupsState& state, const v1::JoinGroupCommand& command) {
  const StreamId stream(command.stream_id());
  uint32_t count = 0;
  std::optional<ConsumerGroupId> named;
  ForConsumerGroupsOf(
      stream, state.groups,
      [&](const ConsumerGroupId& id, const ConsumerGroup& group) {
        ++count;
        if (group.name == command.group_name()) named = id;
      });
  if (named.has_value()) return ConsumerGroupChange{*named};
  if (command.existing_only()) {
    return MakeError(
        ErrorReason::kResourceNotFound,
        absl::StrCat("cannot rejoin consumer group '", command.group_name(),
                     "': it has been deleted; restart the worker to create a "
                     "new group"));
  }
  if (command.groups_max() > 0 && count >= command.groups_max()) {
    return MakeError(
        ErrorReason::kLimitExceeded,
        absl::StrCat("cannot create consumer group '", command.group_name(),
                     "': the stream has ", count,
                     " consumer groups and the limit is ", command.groups_max(),
                     "; delete an unused group"));
  }
  ConsumerGroupChange change{{stream, state.index}};
  change.made.emplace();
  change.made->name = command.group_name();
  ASSIGN_OR_RETURN(change.made->settings, SettingsOf(command.settings()));
  MakeFirstLeases(*state.catalog.Find(stream), change.made->settings.from,
                  StartsOf(command), state.index, &change);
  return change;
}

// The worker is gone: its leases are the heir's, if there is one (not 0), who
// hands off what was to be; else theirs to whom they were to be handed off.
void RemoveWorker(WorkerNumber worker, WorkerNumber heir, LogIndex index,
                  Found* found) {
  found->change.workers[worker] = std::nullopt;
  for (const auto& [shard, lease] : found->group.leases) {
    if (lease.owner != worker && lease.next_owner != worker) continue;
    Lease left = lease;
    if (left.next_owner == worker) left.next_owner = heir;
    if (left.owner == worker) {
      const WorkerNumber next = left.next_owner;
      Give(heir != 0 ? heir : next, index, &left);
      if (heir != 0 && next != heir) left.next_owner = next;
    }
    found->change.leases[shard] = std::move(left);
  }
}

std::string JoinReplyOf(const Found& found, WorkerNumber worker) {
  v1::JoinGroupReply reply;
  reply.set_group(found.change.id.number);
  reply.set_worker(worker);
  EncodeSettings(found.change.made.has_value() ? found.change.made->settings
                                               : found.group.settings,
                 reply.mutable_settings());
  return reply.SerializeAsString();
}

ConsumerGroupsDecision Join(const ConsumerGroupsState& state,
                            const v1::JoinGroupCommand& command) {
  if (absl::Status checked = CheckJoin(state, command); !checked.ok()) {
    return RefuseConsumerGroups(std::move(checked));
  }
  absl::StatusOr<ConsumerGroupChange> change = FindOrMake(state, command);
  if (!change.ok()) return RefuseConsumerGroups(change.status());
  const WorkerNumber worker = state.index;
  const bool is_new = change->made.has_value();
  static const ConsumerGroup kEmpty;
  Found found{is_new ? kEmpty : state.groups.at(change->id),
              *std::move(change)};
  const absl::StatusOr<bool> has_user = ClaimForJoin(state, command, &found);
  if (!has_user.ok()) return RefuseConsumerGroups(has_user.status());
  const uint64_t instance = KnowsCalls(state) ? command.instance() : 0;
  size_t others = 0;
  for (const auto& [number, other] : found.group.workers) {
    if (other.name != command.worker_name()) {
      ++others;
    } else if (instance != 0 && other.instance == instance) {
      return {absl::OkStatus(), JoinReplyOf(found, number), {}};
    } else {
      RemoveWorker(number, worker, state.index, &found);
    }
  }
  if (command.workers_max() > 0 && others >= command.workers_max()) {
    return RefuseConsumerGroups(MakeError(
        ErrorReason::kLimitExceeded,
        absl::StrCat("cannot join consumer group '", command.group_name(),
                     "': it has reached its worker limit of ",
                     command.workers_max(), "; stop another worker first")));
  }
  found.change.workers[worker] = Worker{.name = command.worker_name(),
                                        .has_user = *has_user,
                                        .instance = instance};
  std::string reply = JoinReplyOf(found, worker);
  return {absl::OkStatus(), std::move(reply), {std::move(found.change)}};
}

ConsumerGroupsDecision Remove(const ConsumerGroupsState& state,
                              const v1::RemoveWorkerCommand& command) {
  absl::StatusOr<Found> found = FindForCall(state, command);
  if (!found.ok()) return RefuseConsumerGroups(found.status());
  const auto worker = found->group.workers.find(command.worker());
  if (worker == found->group.workers.end()) return {};
  if (command.has_heartbeats() &&
      command.heartbeats() != worker->second.heartbeats) {
    return {};
  }
  RemoveWorker(command.worker(), 0, state.index, &*found);
  return Decide(std::move(found->change));
}

ConsumerGroupsDecision Assign(const ConsumerGroupsState& state,
                              const v1::AssignLeasesCommand& command) {
  absl::StatusOr<Found> found = Find(state, command.group());
  if (!found.ok()) return RefuseConsumerGroups(found.status());
  for (const v1::Assignment& assignment : command.assignments()) {
    const ShardIndex shard(assignment.shard());
    const Lease* const lease = FindLease(*found, shard);
    if (lease == nullptr || lease->counter != assignment.counter() ||
        lease->next_owner != assignment.next_owner() ||
        lease->checkpoint.at_end() || lease->owner == assignment.worker() ||
        !found->group.workers.contains(assignment.worker())) {
      continue;
    }
    Lease assigned = *lease;
    if (assigned.owner == 0 || assignment.forced()) {
      Give(assignment.worker(), state.index, &assigned);
    } else {
      assigned.next_owner = assignment.worker();
    }
    found->change.leases[shard] = std::move(assigned);
  }
  return Decide(std::move(found->change));
}

ConsumerGroupsDecision Release(const ConsumerGroupsState& state,
                               const v1::ReleaseLeasesCommand& command) {
  absl::StatusOr<Found> found = FindForCall(state, command);
  if (!found.ok()) return RefuseConsumerGroups(found.status());
  Outcomes reply;
  for (const v1::HeldLease& held : command.leases()) {
    const Lease* const lease = FindHeld(*found, command.worker(), held);
    reply.add_outcomes(lease == nullptr ? Outcomes::OUTCOME_LEASE_LOST
                                        : Outcomes::OUTCOME_DONE);
    if (lease == nullptr) continue;
    Lease released = *lease;
    Give(released.next_owner, state.index, &released);
    found->change.leases[ShardIndex(held.shard())] = std::move(released);
  }
  ConsumerGroupsDecision decision = Decide(std::move(found->change));
  decision.reply = reply.SerializeAsString();
  return decision;
}

size_t PendingBytes(const Lease& lease) {
  return lease.pending.has_value() ? lease.pending->state.size() : 0;
}
size_t PendingBytes(const ConsumerGroup& group) {
  size_t bytes = 0;
  for (const auto& [shard, lease] : group.leases) bytes += PendingBytes(lease);
  return bytes;
}
bool HasPending(const v1::CheckpointCommand& command) {
  return std::any_of(
      command.checkpoints().begin(), command.checkpoints().end(),
      [](const v1::LeaseCheckpoint& one) { return one.pending(); });
}

// `pending_bytes`: of all of the group's leases, if any is to be pending.
Outcomes::Outcome CheckpointOne(const ConsumerGroupsState& state,
                                WorkerNumber worker,
                                const v1::LeaseCheckpoint& checkpoint,
                                Found* found, size_t* pending_bytes) {
  const Lease* const lease = FindHeld(*found, worker, checkpoint.lease());
  const auto position = ParsePosition(checkpoint.position());
  if (lease == nullptr) {
    // Told twice, because the first answer was lost.
    const Lease* const ended =
        FindLease(*found, ShardIndex(checkpoint.lease().shard()));
    const bool again = ended != nullptr && ended->checkpoint.at_end() &&
                       position.has_value() && position->at_end();
    return again ? Outcomes::OUTCOME_DONE : Outcomes::OUTCOME_LEASE_LOST;
  }
  if (!position.has_value() || position->IsBehind(lease->checkpoint) ||
      checkpoint.state().size() > kPendingStateBytesMax) {
    return Outcomes::OUTCOME_BEHIND;
  }
  const ShardIndex shard(checkpoint.lease().shard());
  const auto stream = LivingStream(state.catalog, found->change.id.stream);
  const Shard* const row =
      stream == nullptr ? nullptr : stream->FindShard(shard);
  if (position->at_end() && row != nullptr && !row->end.has_value()) {
    return Outcomes::OUTCOME_NOT_CLOSED;
  }
  Lease moved = *lease;
  if (checkpoint.pending()) {
    const size_t all =
        *pending_bytes - PendingBytes(*lease) + checkpoint.state().size();
    if (all > kPendingStatesBytesMax) return Outcomes::OUTCOME_NO_ROOM;
    *pending_bytes = all;
    moved.pending = PendingCheckpoint{*position, checkpoint.state()};
    found->change.leases[shard] = std::move(moved);
    return Outcomes::OUTCOME_DONE;
  }
  moved.checkpoint = *position;
  moved.pending.reset();
  moved.owner_switches = 0;
  std::erase_if(moved.skips, [&position](const LeasePosition& skip) {
    return HasPassed(*position, skip);
  });
  if (position->at_end()) Give(0, state.index, &moved);
  found->change.leases[shard] = std::move(moved);
  if (position->at_end() && stream != nullptr) {
    MakeLeasesOfChildren(*stream, shard, state.index, found);
  }
  return Outcomes::OUTCOME_DONE;
}

ConsumerGroupsDecision Checkpoint(const ConsumerGroupsState& state,
                                  const v1::CheckpointCommand& command) {
  absl::StatusOr<Found> found = FindForCall(state, command);
  if (!found.ok()) return RefuseConsumerGroups(found.status());
  size_t pending_bytes = HasPending(command) ? PendingBytes(found->group) : 0;
  Outcomes reply;
  for (const v1::LeaseCheckpoint& checkpoint : command.checkpoints()) {
    reply.add_outcomes(CheckpointOne(state, command.worker(), checkpoint,
                                     &*found, &pending_bytes));
  }
  ConsumerGroupsDecision decision = Decide(std::move(found->change));
  decision.reply = reply.SerializeAsString();
  return decision;
}

absl::Status CheckIdle(const ConsumerGroup& group) {
  if (group.workers.empty()) return absl::OkStatus();
  return MakeError(
      ErrorReason::kResourceInUse,
      absl::StrCat(
          "consumer group '", group.name, "' has ", group.workers.size(),
          group.workers.size() == 1 ? " active worker" : " active workers",
          "; stop all workers first (a killed worker counts as active for the "
          "lease duration)"));
}

ConsumerGroupsDecision Reset(const ConsumerGroupsState& state,
                             const v1::ResetGroupCommand& command) {
  absl::StatusOr<Found> found = Find(state, command.group());
  if (!found.ok()) return RefuseConsumerGroups(found.status());
  if (absl::Status idle = CheckIdle(found->group); !idle.ok()) {
    return RefuseConsumerGroups(std::move(idle));
  }
  const absl::StatusOr<LeasePosition> from = ParseStart(command.from());
  if (!from.ok()) return RefuseConsumerGroups(from.status());
  const auto stream = LivingStream(state.catalog, found->change.id.stream);
  if (stream == nullptr) {
    return RefuseConsumerGroups(StreamOfGroupIsDeleted(found->group));
  }
  // Made anew, so that children begin where the group now does.
  found->change.made.emplace();
  found->change.made->name = found->group.name;
  found->change.made->settings = found->group.settings;
  found->change.made->settings.from = *from;
  found->change.made->owners = found->group.owners;
  MakeFirstLeases(*stream, *from, StartsOf(command), state.index,
                  &found->change);
  return Decide(std::move(found->change));
}

ConsumerGroupsDecision ResetOneLease(const ConsumerGroupsState& state,
                                     const v1::ResetLeaseCommand& command) {
  absl::StatusOr<Found> found = Find(state, command.group());
  if (!found.ok()) return RefuseConsumerGroups(found.status());
  if (absl::Status idle = CheckIdle(found->group); !idle.ok()) {
    return RefuseConsumerGroups(std::move(idle));
  }
  const auto stream = LivingStream(state.catalog, found->change.id.stream);
  if (stream == nullptr) {
    return RefuseConsumerGroups(StreamOfGroupIsDeleted(found->group));
  }
  const absl::StatusOr<v1::ResetLeaseReply> reply =
      ResetLease(*stream, command, state.index, &*found);
  if (!reply.ok()) return RefuseConsumerGroups(reply.status());
  ConsumerGroupsDecision decision = Decide(std::move(found->change));
  decision.reply = reply->SerializeAsString();
  return decision;
}

absl::Status AddSkip(const v1::SkipRecordCommand& command, LogIndex index,
                     Found* found) {
  const ShardIndex shard(command.shard());
  const auto reject = [&](ErrorReason reason, absl::string_view why) {
    return MakeError(
        reason,
        absl::StrCat("cannot skip the record in ", ShardIdToString(shard),
                     " for consumer group '", found->group.name, "': ", why));
  };
  const Lease* const lease = FindLease(*found, shard);
  if (lease == nullptr) {
    return reject(ErrorReason::kInvalidArgument,
                  "the group has not finished the shard's parents");
  }
  const std::optional<LeasePosition> record = ParsePosition(command.record());
  if (!record.has_value() || HasPassed(lease->checkpoint, *record)) {
    return reject(ErrorReason::kInvalidArgument,
                  "the group has already processed it");
  }
  if (std::ranges::count(lease->skips, *record) > 0) return absl::OkStatus();
  if (lease->skips.size() >= kLeaseSkipsMax) {
    return reject(ErrorReason::kLimitExceeded,
                  absl::StrCat("the shard has reached its limit of ",
                               kLeaseSkipsMax, " records to skip"));
  }
  Lease changed = *lease;
  changed.skips.push_back(*record);
  // The owner takes that for a new lease, and starts at the checkpoint again.
  changed.counter = index;
  found->change.leases[shard] = std::move(changed);
  return absl::OkStatus();
}

ConsumerGroupsDecision SkipRecord(const ConsumerGroupsState& state,
                                  const v1::SkipRecordCommand& command) {
  absl::StatusOr<Found> found = Find(state, command.group());
  if (!found.ok()) return RefuseConsumerGroups(found.status());
  absl::Status added = AddSkip(command, state.index, &*found);
  if (!added.ok()) return RefuseConsumerGroups(std::move(added));
  return Decide(std::move(found->change));
}

ConsumerGroupsDecision Delete(const ConsumerGroupsState& state,
                              const v1::DeleteGroupCommand& command) {
  absl::StatusOr<Found> found = Find(state, command.group());
  if (!found.ok()) return RefuseConsumerGroups(found.status());
  if (absl::Status idle = CheckIdle(found->group); !idle.ok()) {
    return RefuseConsumerGroups(std::move(idle));
  }
  found->change.removed = true;
  return Decide(std::move(found->change));
}

}  // namespace

absl::Status CallIsSuperseded() {
  return MakeError(
      ErrorReason::kWorkerExpired,
      "the worker has opened a newer call, which replaces this one");
}

std::vector<ConsumerGroupChange> RemoveConsumerGroupsOf(
    const ConsumerGroups& groups, StreamId stream) {
  std::vector<ConsumerGroupChange> changes;
  ForConsumerGroupsOf(stream, groups,
                      [&](const ConsumerGroupId& id, const ConsumerGroup&) {
                        changes.push_back({id, /*removed=*/true});
                      });
  return changes;
}

std::vector<ConsumerGroupChange> ForgetLeases(const ConsumerGroups& groups,
                                              const Catalog& before,
                                              const Stream& stream,
                                              LogIndex index) {
  std::vector<ConsumerGroupChange> changes;
  ForConsumerGroupsOf(
      stream.id, groups,
      [&](const ConsumerGroupId& id, const ConsumerGroup& group) {
        Found found{group, {id}, before.format_level()};
        ForgetRemovedShards(*before.Find(stream.id), stream, index, &found);
        if (!found.change.leases.empty()) {
          changes.push_back(std::move(found.change));
        }
      });
  return changes;
}

std::vector<ConsumerGroupChange> RestoreConsumerGroups(
    const ConsumerGroups& groups, StreamId stream, LogIndex index) {
  std::vector<ConsumerGroupChange> changes;
  for (const auto& [id, group] : groups) {
    ConsumerGroupChange change{{stream, id.number}};
    change.made.emplace();
    change.made->name = group.name;
    change.made->settings = group.settings;
    change.made->owners = group.owners;
    for (const auto& [shard, lease] : group.leases) {
      // A worker that still holds it somewhere finds that it does not.
      Lease& restored = change.leases[shard].emplace();
      restored.counter = index;
      restored.checkpoint = lease.checkpoint;
      restored.skips = lease.skips;
    }
    changes.push_back(std::move(change));
  }
  return changes;
}

ConsumerGroupsDecision DecideConsumerGroups(const ConsumerGroupsState& state,
                                            const v1::GroupCommand& command) {
  switch (command.command_case()) {
    case v1::GroupCommand::kJoinGroup:
      return Join(state, command.join_group());
    case v1::GroupCommand::kHeartbeats:
      return HearWorkers(state, command.heartbeats());
    case v1::GroupCommand::kRemoveWorker:
      return Remove(state, command.remove_worker());
    case v1::GroupCommand::kAssign:
      return Assign(state, command.assign());
    case v1::GroupCommand::kRelease:
      return Release(state, command.release());
    case v1::GroupCommand::kCheckpoint:
      return Checkpoint(state, command.checkpoint());
    case v1::GroupCommand::kResetGroup:
      return Reset(state, command.reset_group());
    case v1::GroupCommand::kResetLease:
      return ResetOneLease(state, command.reset_lease());
    case v1::GroupCommand::kSkipRecord:
      return SkipRecord(state, command.skip_record());
    case v1::GroupCommand::kDeleteGroup:
      return Delete(state, command.delete_group());
    case v1::GroupCommand::COMMAND_NOT_SET:
      break;
  }
  return RefuseConsumerGroups(MakeError(ErrorReason::kInvalidArgument,
                                        "unknown consumer group command"));
}

}  // namespace trireme
