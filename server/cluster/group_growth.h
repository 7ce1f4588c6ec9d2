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

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/time/time.h"
#include "replication/replicas.h"
#include "server/base/api/api.h"
#include "server/base/api/cluster_members.h"
#include "server/base/api/router.h"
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
  GroupGrowth(const ClusterMembers* members, Router* router, Replicas* replicas,
              const QueueTable* queues)
      : members_(members),
        router_(router),
        replicas_(replicas),
        queues_(queues) {}

  // Answers with how many groups there are for shards then. Errors:
  // InvalidArgument for none; ResourceInUse while a node is away;
  // LimitExceeded.
  void Add(uint32_t count, absl::Duration timeout, Done<uint32_t> done);
  // The same with three of the nodes that ask to be taken in, one a zone, which
  // found the groups among themselves. ResourceInUse also while there are none.
  void AddCell(uint32_t count, absl::Duration timeout, Done<uint32_t> done);
  // Who such nodes are now; none: there are none.
  std::vector<NodeId> FindNewCell() const;
  // Drains the cell, 1 being the first, has it serve again, or removes it.
  // Errors: ResourceNotFound; ResourceInUse for what is still needed.
  void SetCellState(uint32_t cell, CellState state, absl::Duration timeout,
                    absl::AnyInvocable<void(absl::Status)> done);
  // The cell goes, and the nodes of the first one take over what it has, if
  // they have room: else ResourceInUse. Goes on when it is called again;
  // answers how many groups are still to be handed over, none once it is gone.
  void HandOverCell(uint32_t cell, absl::Duration timeout, Done<uint32_t> done);

 private:
  using FindFounders =
      absl::Status (GroupGrowth::*)(v1::AddGroupsCommand* command) const;

  void Propose(uint32_t count, FindFounders find, absl::Duration timeout,
               Done<uint32_t> done);
  // These two decide by the local catalog, so they follow a read barrier.
  void ProposeCellState(uint32_t cell, CellState state, absl::Duration timeout,
                        absl::AnyInvocable<void(absl::Status)> done);
  void ContinueHandOver(uint32_t cell, absl::Duration timeout,
                        Done<uint32_t> done);
  absl::Status FindFirstCell(v1::AddGroupsCommand* command) const;
  absl::Status FindWaiting(v1::AddGroupsCommand* command) const;
  absl::Status CheckRoomFor(uint32_t cell) const;
  // Queues leave a cell that is drained, a moment later.
  absl::Status CheckHasNoQueue(uint32_t cell) const;

  // Set at construction.
  const ClusterMembers* const members_;
  Router* const router_;
  Replicas* const replicas_;
  const QueueTable* const queues_;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_CLUSTER_GROUP_GROWTH_H_
