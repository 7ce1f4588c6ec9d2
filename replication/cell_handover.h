// CellHandover changes the members of groups as cells come and go. The nodes of
// a new cell follow the meta group. A cell that leaves hands its groups to the
// first cell, whose nodes follow them and then vote instead.
//
// Owned by the GroupLoop, for its turns. Nothing survives a crash.
#ifndef TRIREME_REPLICATION_CELL_HANDOVER_H_
#define TRIREME_REPLICATION_CELL_HANDOVER_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <utility>
#include <vector>

#include "replication/node_report.h"
#include "storage/catalog/cells.h"

namespace trireme {

class GroupTable;
class RaftGroup;
class ReplicatedState;

class CellHandover {
 public:
  // Both pointers must outlive it.
  CellHandover(std::vector<NodeId> first_cell, GroupTable* groups,
               const ReplicatedState* state)
      : first_cell_(std::move(first_cell)), groups_(groups), state_(state) {}

  // Each takes the next step, if this node leads the group.
  void InviteLearners(RaftGroup& meta) const;
  void HandOver(RaftGroup& group) const;

  // For the leader: whether the group's cell may leave.
  bool IsHandedOver(const RaftGroup& group) const;
  // What this node takes over is others' until it has all that was committed.
  // True if a group has become its own.
  bool CompleteTakeovers();

 private:
  // For a node of the first cell: whether it has applied all that the group had
  // committed when the node had caught up.
  bool HasTakenOver(const RaftGroup& group);

  // Set at construction.
  const std::vector<NodeId> first_cell_;
  GroupTable* const groups_;
  const ReplicatedState* const state_;

  // The end of each group's log when this node first had all of it.
  std::map<GroupId, LogIndex> recovered_to_;
};

// Of the cell, from 0 on: groups that nodes of it are still needed for, by what
// all nodes have reported.
inline uint32_t GroupsToHandOver(const Cells& cells, size_t cell,
                                 const std::vector<KnownNode>& nodes) {
  uint32_t left = 0;
  for (uint32_t i = 1; i < cells.group_count(); ++i) {
    const GroupId id(i);
    if (cells.CellOf(id) != cell) continue;
    // Who led before may not have heard of it.
    Term term = 0;
    bool is_handed_over = false;
    for (const KnownNode& node : nodes) {
      for (const GroupReport& group : node.report.groups) {
        if (group.group != id || !group.leads || group.term < term) continue;
        term = group.term;
        is_handed_over = group.is_handed_over;
      }
    }
    left += is_handed_over ? 0 : 1;
  }
  return left;
}

}  // namespace trireme

#endif  // TRIREME_REPLICATION_CELL_HANDOVER_H_
