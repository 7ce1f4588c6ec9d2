#include "server/cluster/group_growth.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "replication/cell_handover.h"
#include "server/cluster/node_operations.h"
#include "storage/base/clock.h"
#include "storage/base/errors.h"
#include "storage/base/machine.h"
#include "storage/base/status_macros.h"
#include "storage/catalog/cell_use.h"
#include "trireme/internal/command.pb.h"

namespace trireme {
namespace {

// Calls `run` with the remaining time and `done` after a read barrier on the
// meta group, or `done` with the barrier's error.
template <typename Callback, typename Run>
void WithCurrentCatalog(Router* router, absl::Duration timeout, Callback done,
                        Run run) {
  Clock* const clock = Machine::Current().clock();
  router->Refresh(timeout,
                  [clock, deadline = clock->MonotonicNow() + timeout, run,
                   done = std::move(done)](absl::Status fresh) mutable {
                    if (!fresh.ok()) return done(std::move(fresh));
                    run(deadline - clock->MonotonicNow(), std::move(done));
                  });
}

}  // namespace

void GroupGrowth::Add(uint32_t count, absl::Duration timeout,
                      Done<uint32_t> done) {
  Propose(count, &GroupGrowth::FindFirstCell, timeout, std::move(done));
}

void GroupGrowth::AddCell(uint32_t count, absl::Duration timeout,
                          Done<uint32_t> done) {
  Propose(count, &GroupGrowth::FindWaiting, timeout, std::move(done));
}

std::vector<NodeId> GroupGrowth::FindNewCell() const {
  v1::AddGroupsCommand found;
  std::vector<NodeId> nodes;
  if (!FindWaiting(&found).ok()) return nodes;
  for (const v1::GroupFounder& founder : found.founders())
    nodes.emplace_back(founder.node());
  return nodes;
}

void GroupGrowth::Propose(uint32_t count, FindFounders find,
                          absl::Duration timeout, Done<uint32_t> done) {
  if (count == 0 || count >= kGroupCountMax) {
    return done(MakeError(
        ErrorReason::kInvalidArgument,
        absl::StrCat("cannot add ", count,
                     " replication groups: the number must be from 1 to ",
                     kGroupCountMax - 1)));
  }
  WithCurrentCatalog(
      router_, timeout, std::move(done),
      [this, count, find](absl::Duration left, Done<uint32_t> reply) {
        v1::Command command;
        v1::AddGroupsCommand& add = *command.mutable_add_groups();
        absl::Status found = (this->*find)(&add);
        if (!found.ok()) return reply(std::move(found));
        add.set_before(router_->catalog().group_count());
        add.set_after(add.before() + count);
        replicas_->Propose(ProposalOfCommand(
            kMetaGroup, command.SerializeAsString(), left,
            [done = std::move(reply),
             after = add.after()](const ProposalOutcome& outcome) mutable {
              if (!outcome.status.ok()) return done(outcome.status);
              done(after - 1);
            }));
      });
}

void GroupGrowth::SetCellState(uint32_t cell, CellState state,
                               absl::Duration timeout,
                               absl::AnyInvocable<void(absl::Status)> done) {
  WithCurrentCatalog(router_, timeout, std::move(done),
                     [this, cell, state](absl::Duration left, auto reply) {
                       ProposeCellState(cell, state, left, std::move(reply));
                     });
}

void GroupGrowth::ProposeCellState(
    uint32_t cell, CellState state, absl::Duration timeout,
    absl::AnyInvocable<void(absl::Status)> done) {
  if (state == CellState::kRemoved) {
    absl::Status may = CheckHasNoQueue(cell);
    if (!may.ok()) return done(std::move(may));
  }
  v1::Command command;
  v1::SetCellStateCommand& set = *command.mutable_set_cell_state();
  set.set_cell(cell);
  set.set_state(static_cast<uint32_t>(state));
  replicas_->Propose(ProposalOfCommand(
      kMetaGroup, command.SerializeAsString(), timeout,
      [done = std::move(done)](const ProposalOutcome& outcome) mutable {
        done(outcome.status);
      }));
}

absl::Status GroupGrowth::CheckHasNoQueue(uint32_t cell) const {
  const Cells cells = router_->catalog().cells();
  for (const Queue& queue : queues_->List()) {
    for (const v1::QueueJournalPlace& journal : queue.row.journals()) {
      const GroupId group(journal.group());
      if (cells.CellOf(group) + 1 != cell) continue;
      const bool is_drained = cells.IsDrained(group);
      if (!is_drained)
        RETURN_IF_ERROR(CheckUnused(router_->catalog(), cell - 1));
      return MakeError(
          ErrorReason::kResourceInUse,
          absl::StrCat(
              "cannot remove cell ", cell, ": queue '", queue.row.name(),
              is_drained
                  ? "' is still moving to another cell; try again in a moment"
                  : "' keeps its progress there; drain the cell first"));
    }
  }
  return absl::OkStatus();
}

void GroupGrowth::HandOverCell(uint32_t cell, absl::Duration timeout,
                               Done<uint32_t> done) {
  WithCurrentCatalog(router_, timeout, std::move(done),
                     [this, cell](absl::Duration left, Done<uint32_t> reply) {
                       ContinueHandOver(cell, left, std::move(reply));
                     });
}

void GroupGrowth::ContinueHandOver(uint32_t cell, absl::Duration timeout,
                                   Done<uint32_t> done) {
  const Cells cells = router_->catalog().cells();
  const bool is_known = cell > 1 && cell <= cells.all().size();
  const std::optional<GroupId> group =
      is_known ? cells.AnyGroupOf(cell - 1) : std::nullopt;
  const uint32_t left =
      is_known ? GroupsToHandOver(cells, cell - 1, replicas_->KnownNodes()) : 0;
  const bool is_leaving = group.has_value() && cells.IsLeaving(*group);
  if (is_leaving && left > 0) return done(left);
  if (group.has_value() && !is_leaving) {
    absl::Status has_room = CheckRoomFor(cell);
    if (!has_room.ok()) return done(std::move(has_room));
  }
  // Only kGone may report 0, even if the cell was added after the barrier.
  const uint32_t reported = is_leaving ? 0 : std::max(left, 1u);
  ProposeCellState(
      cell, is_leaving ? CellState::kGone : CellState::kLeaves, timeout,
      [done = std::move(done), reported](const absl::Status& changed) mutable {
        if (!changed.ok()) return done(changed);
        done(reported);
      });
}

absl::Status GroupGrowth::CheckRoomFor(uint32_t cell) const {
  const ClusterStatus cluster = SummarizeCluster(
      replicas_->self(), members_->All(), replicas_->KnownNodes());
  uint64_t held = 0;
  for (const NodeStatus& node : cluster.nodes) {
    if (node.cell == cell) held = std::max(held, node.report.disk_used_bytes);
  }
  for (const NodeStatus& node : cluster.nodes) {
    const uint64_t free = node.report.disk_free_bytes;
    if (node.cell != 1 || free > held) continue;
    return MakeError(
        ErrorReason::kResourceInUse,
        absl::StrCat("cannot move the data of cell ", cell, ": it needs ",
                     held >> 20, " MiB, but node ", node.report.node.value(),
                     " has only ", free >> 20,
                     " MiB of free disk space; free some space, or drain the "
                     "cell and wait for its records to expire"));
  }
  return absl::OkStatus();
}

absl::Status GroupGrowth::FindFirstCell(v1::AddGroupsCommand* command) const {
  const std::vector<KnownNode> nodes = replicas_->KnownNodes();
  for (const ClusterMember& member : members_->founders()) {
    const auto node =
        std::find_if(nodes.begin(), nodes.end(), [&](const KnownNode& known) {
          return known.report.node == member.node;
        });
    if (node == nodes.end() || node->age > kSilenceMax ||
        HasLost(replicas_->self(), nodes, member.node)) {
      return MakeError(ErrorReason::kResourceInUse,
                       absl::StrCat("cannot create replication groups: node ",
                                    member.node.value(),
                                    " is unreachable, and all three nodes of "
                                    "the first cell must be up"));
    }
    v1::GroupFounder& founder = *command->add_founders();
    founder.set_node(member.node.value());
    founder.set_incarnation(node->report.incarnation);
  }
  return absl::OkStatus();
}

absl::Status GroupGrowth::FindWaiting(v1::AddGroupsCommand* command) const {
  std::vector<WaitingNode> waiting = WaitingNodesOf(replicas_->KnownNodes());
  const std::vector<ClusterMember> members = members_->All();
  std::erase_if(waiting, [&](const WaitingNode& node) {
    return std::any_of(
        members.begin(), members.end(),
        [&](const ClusterMember& member) { return member.node == node.node; });
  });
  std::string refused;  // Ids that are not used again.
  for (const AddedGroups& added : router_->catalog().account().added_groups) {
    std::erase_if(waiting, [&](const WaitingNode& node) {
      if (!added.joined.contains(node.node)) return false;
      absl::StrAppend(
          &refused, "; node ", node.node.value(),
          " was removed with its cell and needs an ID that was never used");
      return true;
    });
  }
  for (const ClusterMember& first : members_->founders()) {
    const auto found = std::find_if(
        waiting.begin(), waiting.end(),
        [&](const WaitingNode& node) { return node.zone == first.zone; });
    if (found == waiting.end()) {
      const auto describe = [](std::string* out, const WaitingNode& node) {
        absl::StrAppend(out, "node ", node.node.value(), " in ", node.zone);
      };
      return MakeError(
          ErrorReason::kResourceInUse,
          absl::StrCat(
              "cannot add a cell: no new node in zone ", first.zone,
              " is waiting to join, and a cell needs one in each zone; ",
              waiting.empty() ? "start three new nodes with `join`"
                              : "waiting so far: ",
              absl::StrJoin(waiting, ", ", describe), refused));
    }
    v1::GroupFounder& founder = *command->add_founders();
    founder.set_node(found->node.value());
    founder.set_incarnation(found->incarnation);
    founder.set_zone(found->zone);
    founder.set_peer_address(found->peer_address);
  }
  return absl::OkStatus();
}

}  // namespace trireme
