#include "replication/cell_handover.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "replication/group_table.h"
#include "storage/base/logging.h"
#include "storage/state/replicated_state.h"

namespace trireme {
namespace {

// Who follows a group that is written to all the time never has all of it:
// commits wait for the rest. But something it has: until then it was not heard
// of, and may be recovering.
constexpr LogIndex kEntriesBehindMax = 64;

}  // namespace

void CellHandover::InviteLearners(RaftGroup& meta) const {
  raft::Raft& core = meta.core();
  const std::vector<NodeId> joined = groups_->cells().Joined();
  if (core.role() != raft::Role::kLeader || core.membership().joint() ||
      core.membership().learners == joined) {
    return;
  }
  const absl::StatusOr<LogIndex> invited =
      core.ProposeMembership(first_cell_, joined);
  if (invited.ok()) return;
  LogDebug(
      absl::StrCat("cannot add the nodes of other cells as followers yet: ",
                   invited.status().ToString()));
}

void CellHandover::HandOver(RaftGroup& group) const {
  raft::Raft& core = group.core();
  if (core.role() != raft::Role::kLeader ||
      !groups_->cells().IsLeaving(group.id()) || core.membership().joint() ||
      core.membership().voters == first_cell_) {
    return;
  }
  const std::vector<NodeId>& heirs = first_cell_;
  absl::StatusOr<LogIndex> changed = LogIndex{0};
  if (core.membership().learners != heirs) {
    changed = core.ProposeMembership(core.membership().voters, heirs);
  } else if (std::all_of(heirs.begin(), heirs.end(), [&](NodeId heir) {
               const LogIndex held = group.HeldBy(heir).value_or(0);
               return held > 0 &&
                      held + kEntriesBehindMax >= core.commit_index();
             })) {
    changed = core.ProposeMembership(heirs, {});
  }
  if (changed.ok()) return;
  LogDebug(
      absl::StrCat("group ", group.id().value(),
                   " is not handed over yet: ", changed.status().ToString()));
}

bool CellHandover::IsHandedOver(const RaftGroup& group) const {
  const raft::Raft& core = group.core();
  return groups_->cells().IsLeaving(group.id()) &&
         core.membership().voters == first_cell_ &&
         !core.membership().joint() && core.membership_is_committed();
}

bool CellHandover::CompleteTakeovers() {
  if (!groups_->HasFormed()) return false;
  bool has_completed = false;
  for (const auto& [id, group] : groups_->replicas()) {
    if (groups_->HasGroup(id) || !HasTakenOver(group)) continue;
    LogInfo(absl::StrCat(
        "group ", id.value(),
        ": this node has taken over a replica from the leaving cell"));
    groups_->OnTakenOver(id);
    has_completed = true;
  }
  return has_completed;
}

bool CellHandover::HasTakenOver(const RaftGroup& group) {
  const raft::Raft& core = group.core();
  if (core.recovering() || group.installing) return false;
  // Its log has all that was committed, and readers go by what is applied.
  const LogIndex end =
      recovered_to_.try_emplace(group.id(), core.last_index()).first->second;
  return state_->Applied(group.id()).index >= std::min(end, core.last_index());
}

}  // namespace trireme
