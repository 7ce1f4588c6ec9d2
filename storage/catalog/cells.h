// A cell is three nodes, one a zone, that share replication groups. A cluster
// is formed as one and grows by more (docs/internals/decisions/0014).
#ifndef TRIREME_STORAGE_CATALOG_CELLS_H_
#define TRIREME_STORAGE_CATALOG_CELLS_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "storage/base/ids.h"
#include "storage/catalog/account_settings.h"

namespace trireme {

// Which nodes have which groups. A value.
class Cells {
 public:
  // `founders` formed the cluster, with so many groups, the meta group
  // included.
  Cells(std::vector<NodeId> founders, uint32_t formed_groups,
        const std::vector<AddedGroups>& added);

  uint32_t group_count() const {
    return static_cast<uint32_t>(cell_of_group_.size());
  }
  // Each cell's nodes, ascending; the first are those that formed the cluster.
  // One that was removed has none.
  const std::vector<std::vector<NodeId>>& all() const { return cells_; }
  // Those that have replicas of the group, or are to have some; none: there is
  // no such group. Of the meta group all others follow what is committed.
  const std::vector<NodeId>& NodesOf(GroupId group) const;
  // From 0 on.
  std::optional<size_t> CellOf(NodeId node) const;
  // Of a group that there is.
  size_t CellOf(GroupId group) const { return cell_of_group_[group.value()]; }
  // The cell's nodes have it, as all of theirs; nothing: it has no nodes.
  std::optional<GroupId> AnyGroupOf(size_t cell) const;
  // The first cell's nodes take it over from the others.
  bool IsLeaving(GroupId group) const;
  // No shards are placed there: its cell is drained, or was removed.
  bool IsDrained(GroupId group) const;
  // Its cell was removed without a hand-over: nobody has it.
  bool IsRemoved(GroupId group) const;
  size_t ServingCount() const;  // Of cells that get shards.
  // All nodes but the first cell's, by cell.
  std::vector<NodeId> Joined() const;

 private:
  std::vector<std::vector<NodeId>> cells_;
  std::vector<std::vector<NodeId>> holders_;  // Of the cells' groups.
  std::vector<CellState> states_;             // Of the cells.
  std::vector<size_t> cell_of_group_;
};

}  // namespace trireme

#endif  // TRIREME_STORAGE_CATALOG_CELLS_H_
