#include "storage/consumer_groups/group_workers.h"

#include <algorithm>
#include <map>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "storage/base/errors.h"
#include "storage/base/status_macros.h"
#include "storage/consumer_groups/consumer_group_rows.h"

namespace trireme {
namespace {

// The worker as this entry has left it so far. Null if there is none.
const Worker* FindWorker(const ConsumerGroup& group,
                         const ConsumerGroupChange* change,
                         WorkerNumber number) {
  if (change != nullptr) {
    const auto changed = change->workers.find(number);
    if (changed != change->workers.end() && changed->second.has_value())
      return &*changed->second;
  }
  const auto worker = group.workers.find(number);
  return worker == group.workers.end() ? nullptr : &worker->second;
}

bool IsOfOlderCall(const v1::Heartbeat& heartbeat, const Worker& worker) {
  if (heartbeat.begins_call()) return heartbeat.call() <= worker.call;
  return heartbeat.call() != 0 && heartbeat.call() < worker.call;
}

template <typename Message>
std::optional<GroupUser> UserOf(const ConsumerGroupsState& state,
                                const Message& message) {
  if (!message.has_user() ||
      state.catalog.format_level() < kGroupOwnerFormatLevel)
    return std::nullopt;
  return ParseUser(message.user());
}

// Authorization has checked the owners too, but two users may both have found
// that the group had none.
absl::Status ClaimGroup(const GroupUser& user, bool owners_only, Found* found) {
  const GroupOwners& owners = found->group.owners;
  if (found->change.made.has_value()) {
    found->change.made->owners = {user};
  } else if (owners.empty()) {
    found->change.added_owners = {user};
  } else if (owners_only && !IsOwner(user, owners)) {
    return MakeError(
        ErrorReason::kAccessDenied,
        absl::StrCat("cannot join consumer group '", found->group.name,
                     "': it belongs to another user; use another group, or "
                     "get the built-in policy consume:STREAM/",
                     found->group.name));
  }
  return absl::OkStatus();
}

// A worker that was running before its group had owners keeps its place. False
// if the group can take no more owners.
bool AddOwner(const GroupUser& user, const ConsumerGroup& group,
              ConsumerGroupChange* change) {
  if (IsOwner(user, group.owners) || IsOwner(user, change->added_owners))
    return true;
  if (group.owners.size() + change->added_owners.size() >= kGroupOwnersMax)
    return false;
  change->added_owners.push_back(user);
  return true;
}

}  // namespace

bool KnowsCalls(const ConsumerGroupsState& state) {
  return state.catalog.format_level() >= kConsumeFormatLevel;
}

absl::StatusOr<bool> ClaimForJoin(const ConsumerGroupsState& state,
                                  const v1::JoinGroupCommand& command,
                                  Found* found) {
  const std::optional<GroupUser> user = UserOf(state, command);
  if (!user.has_value()) return false;
  RETURN_IF_ERROR(ClaimGroup(*user, command.owners_only(), found));
  return true;
}

ConsumerGroupsDecision HearWorkers(const ConsumerGroupsState& state,
                                   const v1::HeartbeatsCommand& command) {
  std::map<ConsumerGroupId, ConsumerGroupChange> changes;
  v1::HeartbeatsReply reply;
  for (const v1::Heartbeat& heartbeat : command.heartbeats()) {
    const ConsumerGroupId id{StreamId(heartbeat.group().stream_id()),
                             heartbeat.group().group()};
    const auto group = state.groups.find(id);
    const auto changed = changes.find(id);
    const Worker* const latest =
        group == state.groups.end()
            ? nullptr
            : FindWorker(group->second,
                         changed == changes.end() ? nullptr : &changed->second,
                         heartbeat.worker());
    const bool known =
        latest != nullptr &&
        !(KnowsCalls(state) && IsOfOlderCall(heartbeat, *latest));
    reply.add_known(known);
    if (!known) continue;
    ConsumerGroupChange& change =
        changes.try_emplace(id, ConsumerGroupChange{id}).first->second;
    // Heard twice in one entry is heard once: all that counts is that it is
    // another count than before.
    Worker heard = group->second.workers.at(heartbeat.worker());
    ++heard.heartbeats;
    heard.draining = heartbeat.draining();
    if (KnowsCalls(state)) {
      heard.call = std::max(latest->call, heartbeat.call());
      heard.stall = {heartbeat.stalled_ms(),
                     ShardIndex(heartbeat.stalled_shard())};
    }
    const std::optional<GroupUser> user = UserOf(state, heartbeat);
    if (!heard.has_user && user.has_value())
      heard.has_user = AddOwner(*user, group->second, &change);
    change.workers[heartbeat.worker()] = std::move(heard);
    for (const v1::LeaseLoad& load : heartbeat.loads()) {
      const auto lease = group->second.leases.find(ShardIndex(load.shard()));
      if (lease == group->second.leases.end() ||
          lease->second.owner != heartbeat.worker()) {
        continue;
      }
      Lease loaded = lease->second;
      loaded.bytes_per_second = load.bytes_per_second();
      change.leases[lease->first] = std::move(loaded);
    }
  }
  ConsumerGroupsDecision decision;
  decision.reply = reply.SerializeAsString();
  for (auto& [id, change] : changes) {
    decision.changes.push_back(std::move(change));
  }
  return decision;
}

}  // namespace trireme
