// GroupGrowth adds replication groups to a cluster that serves: to its first
// cell, or with three nodes that come with them
// (docs/internals/decisions/0014); and has such a cell go. Busy shards go where
// there is room when the cluster is balanced, new ones by themselves.
//
// Owned by the Broker; thread-safe.
#ifndef TRIREME_SERVER_CLUSTER_GROUP_GROWTH_H_
#define TRIREME_SERVER_CLUSTER_GROUP_GROWTH_H_

#include <cstdint>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "replication/replicas.h"
#include "server/base/api/cluster_members.h"
#include "server/base/api/request_context.h"
#include "server/base/api/router.h"
#include "server/base/api/task.h"
#include "server/cluster/cluster_status.h"
#include "server/streams/tables/outlet_table.h"

namespace trireme {

namespace v1 {
class AddGroupsCommand;
}

class GroupGrowth {
 public:
  static constexpr uint32_t kGroupsOfCell = 8;  // If nobody says.

  // All pointers must outlive it.
  struct Parts {
    const ClusterMembers* members = nullptr;
    Router* router = nullptr;
    Replicas* replicas = nullptr;
    const QueueTable* queues = nullptr;
  };

  explicit GroupGrowth(const Parts& parts) : parts_(parts) {}

  // Answers with how many groups there are for shards then. Errors:
  // InvalidArgument for none; ResourceInUse while a node is away;
  // LimitExceeded.
  Task<absl::StatusOr<uint32_t>> Add(uint32_t count, RequestContext context);
  // The same with three of the nodes that ask to be taken in, one a zone, which
  // found the groups among themselves. ResourceInUse also while there are none.
  Task<absl::StatusOr<uint32_t>> AddCell(uint32_t count,
                                         RequestContext context);
  // Who such nodes are now; none: there are none.
  std::vector<NodeId> FindNewCell() const;
  // Drains the cell, 1 being the first, has it serve again, or removes it.
  // Errors: ResourceNotFound; ResourceInUse for what is still needed.
  Task<absl::Status> SetCellState(uint32_t cell, CellState state,
                                  RequestContext context);
  // The cell goes, and the nodes of the first one take over what it has, if
  // they have room: else ResourceInUse. Goes on when it is called again;
  // answers how many groups are still to be handed over, none once it is gone.
  Task<absl::StatusOr<uint32_t>> HandOverCell(uint32_t cell,
                                              RequestContext context);

 private:
  using FindFounders =
      absl::Status (GroupGrowth::*)(v1::AddGroupsCommand* command) const;

  Task<absl::StatusOr<uint32_t>> AddGroups(uint32_t count, FindFounders find,
                                           RequestContext context);
  // It decides by the local catalog, so it follows a read barrier.
  Task<absl::Status> ProposeCellState(uint32_t cell, CellState state,
                                      RequestContext context);
  absl::Status FindFirstCell(v1::AddGroupsCommand* command) const;
  absl::Status FindWaiting(v1::AddGroupsCommand* command) const;
  absl::Status CheckRoomFor(uint32_t cell) const;
  // Queues leave a cell that is drained, a moment later.
  absl::Status CheckHasNoQueue(uint32_t cell) const;

  const Parts parts_;  // Set at construction.
};

}  // namespace trireme

#endif  // TRIREME_SERVER_CLUSTER_GROUP_GROWTH_H_
