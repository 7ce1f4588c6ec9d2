// RepairTurn lets only one node of a cell at a time discard its corrupt store
// (docs/internals/replication.md#one-repair-at-a-time). A node puts a request
// into its report, and needs the consent of both peers in theirs. No node
// consents while it has a request of its own, and no request is used twice.
//
// Owned by the StoreRepair. Nothing needs to survive a crash.
#ifndef TRIREME_REPLICATION_REPAIR_TURN_H_
#define TRIREME_REPLICATION_REPAIR_TURN_H_

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "replication/node_report.h"
#include "storage/base/ids.h"

namespace trireme {

class RepairTurn {
 public:
  // `cell` includes `self`. `seed` is random, and differs with each start.
  RepairTurn(NodeId self, std::vector<NodeId> cell, uint64_t seed)
      : self_(self), cell_(std::move(cell)), next_request_(seed | 1) {}

  // Call one of these two periodically, and then send report() to the peers.
  void StepIntact(const std::vector<KnownNode>& known);
  // True if the node may discard its store now. `own_obstacle` is OK, or a
  // reason of the node's own not to do that.
  bool StepCorrupt(const std::vector<KnownNode>& known,
                   const absl::Status& own_obstacle);

  const RepairReport& report() const { return report_; }

 private:
  // The other nodes of the cell that have reported lately, by ID.
  std::vector<const KnownNode*> Peers(
      const std::vector<KnownNode>& known) const;
  // Empty if the cell can do without this node's store.
  std::string FindObstacle(const std::vector<KnownNode>& known) const;

  // Set at construction.
  const NodeId self_;
  const std::vector<NodeId> cell_;

  uint64_t next_request_;  // It is odd, and so never 0.
  RepairReport report_;
};

}  // namespace trireme

#endif  // TRIREME_REPLICATION_REPAIR_TURN_H_
