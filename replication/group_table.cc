#include "replication/group_table.h"

#include <algorithm>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "replication/restore.h"
#include "storage/base/logging.h"

namespace trireme {
namespace {

// By then its next report has come, or the leader it named leads after all.
constexpr absl::Duration kDeposedFor = absl::Milliseconds(200);

raft::Config CoreConfig(const GroupLoopOptions& options, GroupId group,
                        const std::vector<NodeId>& voters) {
  raft::Config config;
  config.self = options.self;
  config.voters = voters;
  config.incarnation = options.incarnation;
  config.seed = options.seed * 1000003 + uint64_t{group.value()} * 101 +
                options.self.value();
  config.election_ticks = options.election_ticks;
  config.heartbeat_ticks = options.heartbeat_ticks;
  config.uncommitted_bytes_max = options.uncommitted_bytes_max;
  config.inflight_bytes_max = options.inflight_bytes_max;
  return config;
}

}  // namespace

void GroupTable::Start(const Replay& replay, absl::Duration now) {
  // Who did not form the cluster follows the meta group, and never votes there.
  const uint32_t formed = HasFormed() ? options_.group_count : 1;
  for (uint32_t i = 0; i < formed; ++i)
    Restore(GroupId(i), replay, options_.nodes,
            HasFormed() && options_.recovering);
  AddGroups(options_.added_groups, replay);
  // The state that is on the disk may be older than the log: what it does not
  // know of, this cell has founded (SetAddedGroups).
  for (uint32_t i = options_.group_count; i < kGroupCountMax; ++i) {
    if (replay.groups.contains(GroupId(i)) && Find(GroupId(i)) == nullptr)
      Restore(GroupId(i), replay, own_cell_, /*must_recover=*/false);
  }
  // Other cells get the time to send their first reports.
  for (uint32_t i = 0; i < group_count_; ++i) {
    const GroupId id(i);
    if (HasGroup(id)) continue;
    parts_.freshness->Confirm(id, now);
    if (Find(id) != nullptr) parts_.freshness->RequireProbe(id);
  }
}

void GroupTable::OnGroupsAdded(const std::vector<AddedGroups>& added) {
  // New groups get the time to elect their first leaders.
  const uint32_t count = added.empty() ? 0 : added.back().until;
  for (uint32_t i = group_count_; i < count; ++i)
    parts_.freshness->Confirm(GroupId(i), parts_.clock->MonotonicNow());
  AddGroups(added, Replay());
}

void GroupTable::AddGroups(const std::vector<AddedGroups>& added,
                           const Replay& replay) {
  cells_ = Cells(options_.nodes, options_.group_count, added);
  {
    absl::MutexLock lock(&mu_);
    // Its own, before it has heard who has come.
    other_nodes_ = {own_cell_.begin(), own_cell_.end()};
    for (const std::vector<NodeId>& cell : cells_.all())
      other_nodes_.insert(cell.begin(), cell.end());
    other_nodes_.erase(options_.self);
  }
  uint32_t next = options_.group_count;
  for (const AddedGroups& groups : added) {
    const auto founder = groups.founders.find(options_.self);
    bool must_recover = founder == groups.founders.end() ||
                        founder->second != options_.incarnation;
    std::vector<NodeId> founders;
    founders.reserve(groups.founders.size());
    for (const auto& [node, incarnation] : groups.founders)
      founders.push_back(node);
    if (founders.empty()) {  // They came from a backup.
      founders = options_.nodes;
      must_recover = options_.recovering;
    }
    for (; next < groups.until; ++next) {
      const GroupId id(next);
      if (absl::c_linear_search(cells_.NodesOf(id), options_.self) &&
          Find(id) == nullptr)
        Restore(id, replay, founders, must_recover);
    }
  }
  group_count_ = std::max<uint32_t>(group_count_, cells_.group_count());
}

void GroupTable::Restore(GroupId id, const Replay& replay,
                         const std::vector<NodeId>& founders,
                         bool must_recover) {
  const AppliedPosition applied = parts_.state->Applied(id);
  const auto found = replay.groups.find(id);
  const bool is_new = found == replay.groups.end();
  ReplayedGroup replayed = is_new ? ReplayedGroup{} : found->second;
  // Without the state that it built, and with peers that must be asked anyway,
  // a log is good for nothing.
  const bool state_is_lost = !replay.damage.ok() && applied.index == 0;
  if (state_is_lost) replayed.entries.clear();
  RestoredGroup restored = RestoreGroup(replayed, applied);
  if (restored.obsolete || state_is_lost)
    parts_.next_batch->cuts.push_back({id, 0});
  // Where the log lags behind an installed state, or was lost, it goes on from
  // the state.
  if (restored.core.base_index > 0)
    parts_.log->Trim(id, restored.core.base_index);
  ReadMemberships(id, &restored.core.entries);
  // All hard states go into the first batch after damage (segment_log.h).
  if (!replay.damage.ok()) restored.core.hard_state.recovering = false;
  // A group that never wrote its hard state here knows nothing of its past
  // votes, unless this disk is a founding member's.
  const bool recover =
      restored.damaged || !replay.damage.ok() || (is_new && must_recover);
  replicas_.try_emplace(id, id, CoreConfig(options_, id, founders),
                        std::move(restored.core), parts_.log, applied.stamp_ms);
  if (recover) {
    LogWarning(absl::StrCat("group ", id.value(),
                            ": recovering from the other replicas; this node "
                            "does not vote until it has caught up"));
    Find(id)->core().StartRecovering();
  }
  group_count_ = std::max<uint32_t>(group_count_, id.value() + 1);
  // Joined nodes follow the meta group from the start.
  if (absl::c_linear_search(founders, options_.self) || id == kMetaGroup)
    SetHasGroup(id, true);
}

// The core itself looks into these.
void GroupTable::ReadMemberships(GroupId id,
                                 std::vector<raft::Entry>* entries) {
  for (raft::Entry& entry : *entries) {
    if (entry.type != raft::EntryType::kConfig) continue;
    absl::StatusOr<Payload> payload = parts_.log->Read(id, entry.index);
    if (payload.ok()) {
      entry.payload = *std::move(payload);
    } else {
      parts_.fail(payload.status());
      // This only lets the core be constructed. A failed loop starts no new
      // batch and sends nothing.
      entry.type = raft::EntryType::kNoop;
    }
  }
}

void GroupTable::SetHasGroup(GroupId id, bool has) {
  if (HasGroup(id) == has) return;
  // Before and after: a reader that sees the new value, and one that began
  // with the old value, both find the version changed.
  ++placement_version_;
  has_group_[id.value()] = has;
  ++placement_version_;
}

void GroupTable::OnTakenOver(GroupId id) {
  parts_.freshness->RequireProbe(id);
  SetHasGroup(id, true);
}

void GroupTable::OnReport(NodeId from, const NodeReport& report) {
  for (const GroupReport& group : report.groups) {
    // Whoever had it hears no more of it from those who have it now.
    if (group.is_handed_over && !HasFormed()) SetHasGroup(group.group, false);
    if (HasGroup(group.group)) continue;
    if (group.staleness.has_value() || group.leads) {
      parts_.freshness->Confirm(
          group.group, parts_.clock->MonotonicNow() -
                           group.staleness.value_or(absl::ZeroDuration()));
    }
    RemoteLeader& known = remote_leaders_[group.group.value()];
    if (group.leads && group.term >= known.target.term) {
      known.target = {from, group.term};
      known.heard_at = parts_.clock->MonotonicNow();
    } else if (known.target.leader == from) {
      known.target = {};
    }
  }
}

void GroupTable::OnNotLeading(GroupId id, NodeId node) {
  if (HasGroup(id)) return;
  const ForwardTarget target = RemoteTargetOf(id);
  if (target.leader != node) return;
  RemoteLeader& known = remote_leaders_[id.value()];
  known.deposed = target;
  known.deposed_until = parts_.clock->MonotonicNow() + kDeposedFor;
}

ForwardTarget GroupTable::TargetOf(GroupId id) const {
  if (!HasGroup(id)) return RemoteTargetOf(id);
  const raft::Raft& core = replicas_.at(id).core();
  if (core.role() == raft::Role::kLeader) return {options_.self, core.term()};
  // One that stepped down does not know its successor yet.
  if (core.leader() == options_.self) return {};
  return {core.leader(), core.term()};
}

ForwardTarget GroupTable::RemoteTargetOf(GroupId id) const {
  const absl::Duration now = parts_.clock->MonotonicNow();
  const RemoteLeader& known = remote_leaders_[id.value()];
  const bool is_known =
      now - known.heard_at <= kSilenceMax &&
      absl::c_linear_search(cells_.NodesOf(id), known.target.leader);
  const bool is_deposed =
      known.deposed == known.target && now < known.deposed_until;
  return is_known && !is_deposed ? known.target : ForwardTarget();
}

void GroupTable::PublishLeader(const RaftGroup& group) {
  if (!HasGroup(group.id())) return;
  leaders_[group.id().value()].store(group.core().leader().value(),
                                     std::memory_order_relaxed);
}

void GroupTable::PublishRemoteLeaders() {
  for (uint32_t i = 0; i < cells_.group_count(); ++i) {
    const GroupId id(i);
    if (HasGroup(id)) continue;
    leaders_[i].store(RemoteTargetOf(id).leader.value(),
                      std::memory_order_relaxed);
  }
}

NodeId GroupTable::LeaderOf(GroupId id) const {
  if (id.value() >= leaders_.size()) return NodeId();
  return NodeId(leaders_[id.value()].load(std::memory_order_relaxed));
}

absl::Duration GroupTable::StalenessOf(GroupId id) const {
  // The catalog learns of a new group just before the loop does.
  if (!Exists(id)) return absl::ZeroDuration();
  return parts_.freshness->StalenessOf(id, parts_.clock->MonotonicNow());
}

std::optional<absl::Duration> GroupTable::ReplicaStaleness(GroupId id) const {
  if (parts_.freshness->NeedsProbe(id)) return absl::InfiniteDuration();
  if (!HasGroup(id)) return std::nullopt;
  return StalenessOf(id);
}

std::set<NodeId> GroupTable::OtherNodes() const {
  absl::MutexLock lock(&mu_);
  return other_nodes_;
}

RaftGroup* GroupTable::Find(GroupId id) {
  const auto found = replicas_.find(id);
  return found == replicas_.end() ? nullptr : &found->second;
}

bool GroupTable::HasFormed() const {
  return absl::c_linear_search(options_.nodes, options_.self);
}

bool GroupTable::IsOfOwnCell(NodeId node) const {
  return absl::c_linear_search(own_cell_, node);
}

}  // namespace trireme
