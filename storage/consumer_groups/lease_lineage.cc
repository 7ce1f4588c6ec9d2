#include "storage/consumer_groups/lease_lineage.h"

#include <algorithm>
#include <optional>
#include <vector>

#include "absl/container/flat_hash_set.h"
#include "absl/strings/str_cat.h"
#include "storage/base/errors.h"
#include "storage/base/shard_id.h"
#include "storage/base/status_macros.h"
#include "storage/consumer_groups/consumer_group_rows.h"
#include "storage/shards/retention.h"
#include "trireme/internal/group_commands.pb.h"

namespace trireme {
namespace {

template <typename Predicate>
bool AnyParent(const Shard& shard, const Predicate& is) {
  return (shard.parent.has_value() && is(*shard.parent)) ||
         (shard.adjacent_parent.has_value() && is(*shard.adjacent_parent));
}

Lease LeaseAt(const LeasePosition& position, LogIndex index) {
  Lease lease;
  lease.counter = index;
  lease.checkpoint = position;
  return lease;
}

// Whether the shard may hold records that lie behind the position. Its own log
// and the meta group's, which tells when it was closed, are stamped by clocks
// that differ by kExpirySlackMs at most.
bool Reaches(const Shard& shard, const LeasePosition& from) {
  if (!shard.end.has_value()) return true;
  switch (from.kind) {
    case LeasePositionKind::kLatest:
      return false;
    case LeasePositionKind::kAtTimestamp:
      return static_cast<int64_t>(shard.closed_s + 1) * 1000 + kExpirySlackMs >
             from.timestamp_ms;
    default:
      return true;
  }
}

absl::Status CannotResetLease(const Shard& shard, const ConsumerGroup& group,
                              absl::string_view why) {
  return MakeError(
      ErrorReason::kInvalidArgument,
      absl::StrCat("cannot reset ", ShardIdToString(shard.index),
                   " of consumer group '", group.name, "': ", why));
}

absl::StatusOr<LeasePosition> ParseResetPosition(
    const v1::LeasePosition& message, const Shard& shard,
    const ConsumerGroup& group) {
  const std::optional<LeasePosition> position = ParsePosition(message);
  // The proposer resolves LATEST. A lease at kLatest would also skip whatever
  // arrives until a worker takes it.
  if (!position.has_value() || position->kind == LeasePositionKind::kLatest) {
    return CannotResetLease(
        shard, group,
        absl::StrCat("position kind ", message.kind(), " is not allowed"));
  }
  if (position->at_end() && !shard.end.has_value()) {
    return CannotResetLease(shard, group,
                            "the shard is open, so it has no end yet");
  }
  if (Reaches(shard, *position)) return *position;
  return LeasePosition{LeasePositionKind::kShardEnd};
}

std::vector<ShardIndex> LeasedDescendants(const Stream& stream,
                                          const ConsumerGroup& group,
                                          ShardIndex ancestor) {
  absl::flat_hash_set<ShardIndex> lineage = {ancestor};
  std::vector<ShardIndex> leased;
  for (const Shard& shard : stream.shards) {  // Parents before children.
    const bool descends = AnyParent(
        shard, [&](ShardIndex parent) { return lineage.contains(parent); });
    if (!descends) continue;
    lineage.insert(shard.index);
    if (group.leases.contains(shard.index)) leased.push_back(shard.index);
  }
  return leased;
}

// In a group that starts at a time, children start at that time too. If they
// may have older records, those would be a gap after the rewound parent, so the
// group starts at the trim horizon from now on.
void StartChildrenAtFirstRecord(const Shard& parent, Found* found) {
  const LeasePosition& from = found->group.settings.from;
  const int64_t closed_ms = static_cast<int64_t>(parent.closed_s) * 1000;
  if (!parent.end.has_value() || from.kind != LeasePositionKind::kAtTimestamp ||
      closed_ms - kExpirySlackMs >= from.timestamp_ms) {
    return;
  }
  // Settings change only by making the group again, with all of its leases.
  ConsumerGroup& made = found->change.made.emplace();
  made.name = found->group.name;
  made.settings = found->group.settings;
  made.settings.from = LeasePosition();
  for (const auto& [shard, lease] : found->group.leases) {
    found->change.leases.try_emplace(shard, lease);
  }
}

// Whether the shard has no lease, and all of its parents are read to their ends
// or have left the stream.
bool IsDue(const Stream& stream, const Shard& shard, const Found& found) {
  const bool waits = AnyParent(shard, [&](ShardIndex parent) {
    if (stream.FindShard(parent) == nullptr) return false;
    const Lease* const lease = FindLease(found, parent);
    return lease == nullptr || !lease->checkpoint.at_end();
  });
  return !waits && FindLease(found, shard.index) == nullptr;
}

LeasePosition StartOfChild(const Found& found, Counter expected) {
  LeasePosition start = found.group.settings.from;
  if (start.kind == LeasePositionKind::kLatest)
    start.kind = LeasePositionKind::kTrimHorizon;
  // A log can still have entries from before the level was raised. They must
  // have the same effect as on the replicas that applied them at the time.
  if (found.format_level >= kExpectedStartFormatLevel) start.counter = expected;
  return start;
}

void MakeLeaseIfDue(const Stream& stream, const Shard& shard, LogIndex index,
                    Found* found) {
  if (!IsDue(stream, shard, *found)) return;
  found->change.leases[shard.index] =
      LeaseAt(StartOfChild(*found, kFirstPosition), index);
}

// Whether the group expects records of a closed shard, or of a parent that it
// has lost. Without a lease, the group has not begun the shard.
bool HasUnread(const Shard& shard, const Lease* lease) {
  if (lease == nullptr) return shard.records_end > 0;
  const LeasePosition& position = lease->checkpoint;
  // Only a group from before level 4 is at kLatest, which expects no record.
  if (position.at_end() || position.kind == LeasePositionKind::kLatest)
    return false;
  if (position.kind == LeasePositionKind::kSequenceNumber)
    return position.counter + 1 < shard.records_end;
  return position.counter == kAfterLostParent ||
         position.counter < shard.records_end;
}

LeasePosition StartAt(LeasePosition from, Counter next) {
  if (from.kind == LeasePositionKind::kLatest) return CheckpointBefore(next);
  from.counter = next;
  return from;
}

}  // namespace

int64_t EarliestArrivalMs(const Shard& shard) {
  return static_cast<int64_t>(shard.created_s) * 1000 - kExpirySlackMs;
}

LeasePosition CheckpointToResume(const Stream& stream, const Shard& shard,
                                 const LeasePosition& checkpoint,
                                 const ExpiryTime& now) {
  const bool is_fixed_start =
      (checkpoint.kind == LeasePositionKind::kTrimHorizon ||
       checkpoint.kind == LeasePositionKind::kAtTimestamp) &&
      checkpoint.counter != 0;
  // The records before the expected ones have then expired too, so a worker
  // neither passes over any nor gets any from before the group's start.
  const bool may_have_missed =
      stream.TrimHorizonMs(now) >
      std::max({checkpoint.timestamp_ms, checkpoint.expected_from_ms,
                EarliestArrivalMs(shard)});
  return is_fixed_start && may_have_missed
             ? CheckpointBefore(checkpoint.counter)
             : checkpoint;
}

void MakeFirstLeases(const Stream& stream, const LeasePosition& from,
                     const ShardStarts& starts, LogIndex index,
                     ConsumerGroupChange* change) {
  const LeasePosition end{LeasePositionKind::kShardEnd};
  absl::flat_hash_set<ShardIndex> unread;
  for (const Shard& shard : stream.shards) {  // Parents before children.
    const bool waits = AnyParent(
        shard, [&](ShardIndex parent) { return unread.contains(parent); });
    const auto start = starts.find(shard.index);
    // A shard that has a start may have been closed since it was found.
    const LeasePosition position = start != starts.end()
                                       ? StartAt(from, start->second)
                                   : Reaches(shard, from) ? from
                                                          : end;
    if (waits || !position.at_end()) unread.insert(shard.index);
    if (!waits) change->leases[shard.index] = LeaseAt(position, index);
  }
}

const Lease* FindLease(const Found& found, ShardIndex shard) {
  const auto changed = found.change.leases.find(shard);
  if (changed != found.change.leases.end()) {
    return changed->second.has_value() ? &*changed->second : nullptr;
  }
  const auto lease = found.group.leases.find(shard);
  return lease == found.group.leases.end() ? nullptr : &lease->second;
}

void ForgetRemovedShards(const Stream& before, const Stream& after,
                         LogIndex index, Found* found) {
  absl::flat_hash_set<ShardIndex> lost;  // Those with records that were missed.
  for (const Shard& shard : before.shards) {  // Parents before children.
    const bool follows_loss = AnyParent(
        shard, [&](ShardIndex parent) { return lost.contains(parent); });
    const Lease* const lease = FindLease(*found, shard.index);
    if (after.FindShard(shard.index) == nullptr) {
      if (follows_loss || HasUnread(shard, lease)) lost.insert(shard.index);
      if (lease != nullptr) found->change.leases[shard.index] = std::nullopt;
    } else if (follows_loss && IsDue(after, shard, *found)) {
      found->change.leases[shard.index] =
          LeaseAt(StartOfChild(*found, kAfterLostParent), index);
    } else {
      MakeLeaseIfDue(after, shard, index, found);
    }
  }
}

void MakeLeasesOfChildren(const Stream& stream, ShardIndex parent,
                          LogIndex index, Found* found) {
  for (const Shard& shard : stream.shards) {
    const bool is_child = AnyParent(
        shard, [parent](ShardIndex other) { return other == parent; });
    if (is_child) MakeLeaseIfDue(stream, shard, index, found);
  }
}

absl::StatusOr<v1::ResetLeaseReply> ResetLease(
    const Stream& stream, const v1::ResetLeaseCommand& command, LogIndex index,
    Found* found) {
  const ConsumerGroup& group = found->group;
  const Shard* const shard = stream.FindShard(ShardIndex(command.shard()));
  if (shard == nullptr) {
    return MakeError(
        ErrorReason::kResourceNotFound,
        absl::StrCat("stream '", stream.name, "' has no shard ",
                     ShardIdToString(ShardIndex(command.shard()))));
  }
  ASSIGN_OR_RETURN(const LeasePosition position,
                   ParseResetPosition(command.checkpoint(), *shard, group));
  const auto previous = group.leases.find(shard->index);
  if (previous == group.leases.end()) {
    return CannotResetLease(
        *shard, group,
        "the group has not finished the shard's parents; process them first, "
        "or skip them by resetting them to LATEST");
  }
  v1::ResetLeaseReply reply;
  EncodePosition(position, reply.mutable_checkpoint());
  EncodePosition(previous->second.checkpoint, reply.mutable_previous());
  found->change.leases[shard->index] = LeaseAt(position, index);
  if (position.at_end()) {
    MakeLeasesOfChildren(stream, shard->index, index, found);
    return reply;
  }
  for (const ShardIndex child :
       LeasedDescendants(stream, group, shard->index)) {
    if (!command.include_children()) {
      return CannotResetLease(
          *shard, group,
          absl::StrCat("the group has moved on to its child ",
                       ShardIdToString(child),
                       "; to read the children again too, which keeps each "
                       "partition key in order, use --include-children "
                       "(include_children in the API)"));
    }
    found->change.leases[child] = std::nullopt;
    reply.add_children(child.value());
  }
  StartChildrenAtFirstRecord(*shard, found);
  return reply;
}

}  // namespace trireme
