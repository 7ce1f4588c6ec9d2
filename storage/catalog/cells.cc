#include "storage/catalog/cells.h"

#include <algorithm>
#include <utility>

namespace trireme {

Cells::Cells(std::vector<NodeId> founders, uint32_t formed_groups,
             const std::vector<AddedGroups>& added)
    : cells_({std::move(founders)}),
      states_({CellState::kServes}),
      cell_of_group_(formed_groups, 0) {
  for (const AddedGroups& groups : added) {
    // A cluster that was made from a backup is formed with all there were.
    if (groups.until <= group_count()) continue;
    size_t cell = 0;
    if (!groups.joined.empty()) {
      cell = cells_.size();
      std::vector<NodeId>& nodes = cells_.emplace_back();
      states_.push_back(groups.state);
      for (const auto& [node, about] : groups.joined) {
        if (HasNodes(groups.state)) nodes.push_back(node);
      }
    }
    cell_of_group_.resize(groups.until,
                          groups.state == CellState::kGone ? 0 : cell);
  }
  holders_ = cells_;
  for (size_t i = 1; i < cells_.size(); ++i) {
    if (states_[i] != CellState::kLeaves) continue;
    holders_[i].insert(holders_[i].end(), cells_[0].begin(), cells_[0].end());
    std::sort(holders_[i].begin(), holders_[i].end());
  }
}

const std::vector<NodeId>& Cells::NodesOf(GroupId group) const {
  static const auto* const none = new std::vector<NodeId>();
  return group.value() < cell_of_group_.size()
             ? holders_[cell_of_group_[group.value()]]
             : *none;
}

std::optional<size_t> Cells::CellOf(NodeId node) const {
  for (size_t i = 0; i < cells_.size(); ++i) {
    if (std::find(cells_[i].begin(), cells_[i].end(), node) != cells_[i].end())
      return i;
  }
  return std::nullopt;
}

std::optional<GroupId> Cells::AnyGroupOf(size_t cell) const {
  // The newest: the meta group is the first cell's too, and has no shards.
  const auto found =
      std::find(cell_of_group_.rbegin(), cell_of_group_.rend(), cell);
  if (found == cell_of_group_.rend() || cells_[cell].empty())
    return std::nullopt;
  return GroupId(static_cast<uint32_t>(cell_of_group_.rend() - found) - 1);
}

bool Cells::IsLeaving(GroupId group) const {
  return group.value() < cell_of_group_.size() &&
         states_[CellOf(group)] == CellState::kLeaves;
}

bool Cells::IsDrained(GroupId group) const {
  if (group.value() >= cell_of_group_.size()) return false;
  const CellState state = states_[CellOf(group)];
  return state == CellState::kDrained || state == CellState::kRemoved;
}

bool Cells::IsRemoved(GroupId group) const {
  return group.value() < cell_of_group_.size() &&
         states_[CellOf(group)] == CellState::kRemoved;
}

size_t Cells::ServingCount() const {
  return static_cast<size_t>(
      std::count(states_.begin(), states_.end(), CellState::kServes));
}

std::vector<NodeId> Cells::Joined() const {
  std::vector<NodeId> joined;
  for (auto cell = cells_.begin() + 1; cell != cells_.end(); ++cell)
    joined.insert(joined.end(), cell->begin(), cell->end());
  return joined;
}

}  // namespace trireme
