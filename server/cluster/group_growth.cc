#include "server/cluster/group_growth.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "replication/cell_handover.h"
#include "server/base/api/replica_tasks.h"
#include "server/cluster/node_operations.h"
#include "storage/base/errors.h"
#include "storage/base/status_macros.h"
#include "storage/catalog/cell_use.h"
#include "trireme/internal/command.pb.h"

namespace trireme {

Task<absl::StatusOr<uint32_t>> GroupGrowth::Add(uint32_t count,
                                                RequestContext context) {
  co_return co_await AddGroups(count, &GroupGrowth::FindFirstCell, context);
}

Task<absl::StatusOr<uint32_t>> GroupGrowth::AddCell(uint32_t count,
                                                    RequestContext context) {
  co_return co_await AddGroups(count, &GroupGrowth::FindWaiting, context);
}

std::vector<NodeId> GroupGrowth::FindNewCell() const {
  v1::AddGroupsCommand found;
  std::vector<NodeId> nodes;
  if (!FindWaiting(&found).ok()) return nodes;
  for (const v1::GroupFounder& founder : found.founders())
    nodes.emplace_back(founder.node());
  return nodes;
}

Task<absl::StatusOr<uint32_t>> GroupGrowth::AddGroups(uint32_t count,
                                                      FindFounders find,
                                                      RequestContext context) {
  if (count == 0 || count >= kGroupCountMax) {
    co_return MakeError(
        ErrorReason::kInvalidArgument,
        absl::StrCat("cannot add ", count,
                     " replication groups: the number must be from 1 to ",
                     kGroupCountMax - 1));
  }
  CO_RETURN_IF_ERROR(co_await parts_.router->Refresh(context));
  v1::Command command;
  v1::AddGroupsCommand& add = *command.mutable_add_groups();
  CO_RETURN_IF_ERROR((this->*find)(&add));
  add.set_before(parts_.router->catalog().group_count());
  add.set_after(add.before() + count);
  const ProposalOutcome outcome =
      co_await ProposeCommand(parts_.replicas, kMetaGroup, command, context);
  CO_RETURN_IF_ERROR(outcome.status);
  co_return add.after() - 1;
}

Task<absl::Status> GroupGrowth::SetCellState(uint32_t cell, CellState state,
                                             RequestContext context) {
  CO_RETURN_IF_ERROR(co_await parts_.router->Refresh(context));
  co_return co_await ProposeCellState(cell, state, context);
}

Task<absl::Status> GroupGrowth::ProposeCellState(uint32_t cell, CellState state,
                                                 RequestContext context) {
  if (state == CellState::kRemoved) CO_RETURN_IF_ERROR(CheckHasNoQueue(cell));
  v1::Command command;
  v1::SetCellStateCommand& set = *command.mutable_set_cell_state();
  set.set_cell(cell);
  set.set_state(static_cast<uint32_t>(state));
  const ProposalOutcome outcome = co_await ProposeCommand(
      parts_.replicas, kMetaGroup, std::move(command), context);
  co_return outcome.status;
}

absl::Status GroupGrowth::CheckHasNoQueue(uint32_t cell) const {
  const Cells cells = parts_.router->catalog().cells();
  for (const Queue& queue : parts_.queues->List()) {
    for (const v1::QueueJournalPlace& journal : queue.row.journals()) {
      const GroupId group(journal.group());
      if (cells.CellOf(group) + 1 != cell) continue;
      const bool is_drained = cells.IsDrained(group);
      if (!is_drained)
        RETURN_IF_ERROR(CheckUnused(parts_.router->catalog(), cell - 1));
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

Task<absl::StatusOr<uint32_t>> GroupGrowth::HandOverCell(
    uint32_t cell, RequestContext context) {
  CO_RETURN_IF_ERROR(co_await parts_.router->Refresh(context));
  const Cells cells = parts_.router->catalog().cells();
  const bool is_known = cell > 1 && cell <= cells.all().size();
  const std::optional<GroupId> group =
      is_known ? cells.AnyGroupOf(cell - 1) : std::nullopt;
  const uint32_t left =
      is_known
          ? GroupsToHandOver(cells, cell - 1, parts_.replicas->KnownNodes())
          : 0;
  const bool is_leaving = group.has_value() && cells.IsLeaving(*group);
  if (is_leaving && left > 0) co_return left;
  if (group.has_value() && !is_leaving) CO_RETURN_IF_ERROR(CheckRoomFor(cell));
  const CellState state = is_leaving ? CellState::kGone : CellState::kLeaves;
  CO_RETURN_IF_ERROR(co_await ProposeCellState(cell, state, context));
  // Only kGone may report 0, even if the cell was added after the barrier.
  co_return is_leaving ? 0 : std::max(left, 1u);
}

absl::Status GroupGrowth::CheckRoomFor(uint32_t cell) const {
  const ClusterStatus cluster =
      SummarizeCluster(parts_.replicas->self(), parts_.members->All(),
                       parts_.replicas->KnownNodes());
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
  const std::vector<KnownNode> nodes = parts_.replicas->KnownNodes();
  for (const ClusterMember& member : parts_.members->founders()) {
    const auto node =
        std::find_if(nodes.begin(), nodes.end(), [&](const KnownNode& known) {
          return known.report.node == member.node;
        });
    if (node == nodes.end() || node->age > kSilenceMax ||
        HasLost(parts_.replicas->self(), nodes, member.node)) {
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
  std::vector<WaitingNode> waiting =
      WaitingNodesOf(parts_.replicas->KnownNodes());
  const std::vector<ClusterMember> members = parts_.members->All();
  std::erase_if(waiting, [&](const WaitingNode& node) {
    return std::any_of(
        members.begin(), members.end(),
        [&](const ClusterMember& member) { return member.node == node.node; });
  });
  std::string refused;  // Ids that are not used again.
  for (const AddedGroups& added :
       parts_.router->catalog().account().added_groups) {
    std::erase_if(waiting, [&](const WaitingNode& node) {
      if (!added.joined.contains(node.node)) return false;
      absl::StrAppend(
          &refused, "; node ", node.node.value(),
          " was removed with its cell and needs an ID that was never used");
      return true;
    });
  }
  for (const ClusterMember& first : parts_.members->founders()) {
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
