// GroupLoop: groups that other cells have. What this node knows of them is what
// their nodes report; proposals and questions go to their leaders as they do to
// those of its own cell.
#include <algorithm>
#include <limits>
#include <utility>

#include "absl/strings/str_cat.h"
#include "replication/group_loop.h"
#include "storage/base/logging.h"

namespace trireme {
namespace {

// By then its next report has come, or the leader it named leads after all.
constexpr absl::Duration kDeposedFor = absl::Milliseconds(200);

}  // namespace

void GroupLoop::HearElsewhere(NodeId from, const NodeReport& report) {
  for (const GroupReport& group : report.groups) {
    // Whoever had it hears no more of it from those who have it now.
    if (group.is_handed_over && !HasFormed()) SetHasGroup(group.group, false);
    if (HasGroup(group.group)) continue;
    if (group.staleness.has_value() || group.leads) {
      freshness_.Confirm(group.group,
                         clock_->MonotonicNow() -
                             group.staleness.value_or(absl::ZeroDuration()));
    }
    LeadingElsewhere& known = leading_elsewhere_[group.group.value()];
    if (group.leads && group.term >= known.target.term) {
      known = {{from, group.term}, clock_->MonotonicNow()};
    } else if (known.target.leader == from) {
      known = {};
    }
  }
}

ForwardTarget GroupLoop::TargetElsewhere(GroupId id) const {
  const absl::Duration now = clock_->MonotonicNow();
  const LeadingElsewhere& leading = leading_elsewhere_[id.value()];
  const std::vector<NodeId>& nodes = cells_.NodesOf(id);
  const bool is_known = now - leading.at <= kSilenceMax &&
                        std::find(nodes.begin(), nodes.end(),
                                  leading.target.leader) != nodes.end();
  const ForwardTarget target = is_known ? leading.target : ForwardTarget();
  const auto deposed = deposed_.find(id);
  const bool is_deposed = deposed != deposed_.end() &&
                          deposed->second.target == target &&
                          now < deposed->second.until;
  return is_deposed ? ForwardTarget() : target;
}

void GroupLoop::OnNotLeading(GroupId id, NodeId node) {
  if (HasGroup(id)) return;
  const ForwardTarget target = TargetElsewhere(id);
  if (target.leader != node) return;
  deposed_[id] = {target, clock_->MonotonicNow() + kDeposedFor};
}

void GroupLoop::SetHasGroup(GroupId id, bool has) {
  if (HasGroup(id) == has) return;
  // Before and after: a reader that sees the new value, and one that began
  // with the old value, both find the version changed.
  ++placement_version_;
  has_group_[id.value()] = has;
  ++placement_version_;
}

void GroupLoop::AddBarrier(PendingBarrier barrier) {
  const GroupId id = barrier.group;
  if (!HasGroup(id)) return AwaitElsewhere(std::move(barrier));
  FindGroup(id)->barriers->Add(std::move(barrier));
}

void GroupLoop::AwaitElsewhere(PendingBarrier barrier) {
  const GroupId id = barrier.group;
  barriers_elsewhere_
      .try_emplace(id, id, options_.tick * options_.election_ticks)
      .first->second.Add(std::move(barrier));
}

void GroupLoop::AskElsewhere() {
  for (auto at = barriers_elsewhere_.begin();
       at != barriers_elsewhere_.end();) {
    auto& [id, barriers] = *at;
    // Nothing of it is applied here.
    for (PendingBarrier& barrier :
         barriers.TakeReleased(std::numeric_limits<LogIndex>::max())) {
      // This node has taken the group over meanwhile, so the caller is about
      // to read the local replica.
      if (HasGroup(id)) {
        AddBarrier(std::move(barrier));
      } else {
        barrier.done(absl::OkStatus());
      }
    }
    const NodeId leader = TargetElsewhere(id).leader;
    if (leader != NodeId()) {
      const std::optional<uint64_t> question =
          barriers.TakeQuestion(clock_->MonotonicNow(), next_read_);
      if (question.has_value()) {
        ++next_read_;
        OutboxFor(leader).reads.push_back({*question, id});
      }
    }
    at = barriers.empty() ? barriers_elsewhere_.erase(at) : std::next(at);
  }
}

void GroupLoop::LookElsewhere() {
  for (uint32_t i = 0; i < cells_.group_count(); ++i) {
    const GroupId id(i);
    if (HasGroup(id)) continue;
    leaders_[i].store(TargetElsewhere(id).leader.value(),
                      std::memory_order_relaxed);
  }
}

void GroupLoop::ShowTakenOver() {
  if (!HasFormed()) return;
  for (Group& group : groups_) {
    const GroupId id = group.raft->id();
    if (HasGroup(id) || !handover_.HasTakenOver(*group.raft)) continue;
    LogInfo(absl::StrCat(
        "group ", id.value(),
        ": this node has taken over a replica from the leaving cell"));
    freshness_.RequireProbe(id);
    next_probe_ = clock_->MonotonicNow();
    SetHasGroup(id, true);
  }
}

std::set<NodeId> GroupLoop::OtherNodes() const {
  // Its own, before it has heard who has come.
  std::set<NodeId> all(OwnCell().begin(), OwnCell().end());
  for (const std::vector<NodeId>& cell : cells_.all())
    all.insert(cell.begin(), cell.end());
  all.erase(options_.self);
  return all;
}

}  // namespace trireme
