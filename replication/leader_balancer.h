// LeaderBalancer moves the leaders of this node's groups to where they belong:
// spread over the zones, and away from nodes that are full, slow or draining.
//
// Owned by the GroupLoop, for its turns. Nothing survives a crash.
#ifndef TRIREME_REPLICATION_LEADER_BALANCER_H_
#define TRIREME_REPLICATION_LEADER_BALANCER_H_

#include "absl/time/time.h"
#include "replication/disk_policy.h"
#include "replication/inbox.h"
#include "replication/known_reports.h"
#include "replication/raft_group.h"
#include "storage/base/ids.h"

namespace trireme {

class LeaderBalancer {
 public:
  // Both pointers must outlive it. Times are monotonic.
  LeaderBalancer(NodeId self, absl::Duration period, absl::Duration now,
                 const KnownReports* reports, const DiskPolicy* disks)
      : self_(self),
        period_(period),
        reports_(reports),
        disks_(disks),
        next_round_(now + period) {}

  void OnDrainRequested(const DrainRequested& drain);
  // Whether this node hands over all that it leads.
  bool IsDraining() const { return stops_ || is_drained_; }

  // True once a period, and always while this node drains or is full. Then
  // call Balance for every group.
  bool BeginRound(absl::Duration now);
  void Balance(RaftGroup& group) const;
  // Whether this node leads the group, and is meant to keep it.
  bool LeadsAtHome(const RaftGroup& group) const;

 private:
  NodeId BetterLeaderOf(const RaftGroup& group) const;
  bool MayLead(NodeId node) const;
  bool IsSlow(NodeId node) const;
  bool IsDraining(NodeId node) const;

  // Set at construction.
  const NodeId self_;
  const absl::Duration period_;
  const KnownReports* const reports_;
  const DiskPolicy* const disks_;

  absl::Duration next_round_;
  bool stops_ = false;       // The process is about to stop.
  bool is_drained_ = false;  // An operator has drained the node.
};

}  // namespace trireme

#endif  // TRIREME_REPLICATION_LEADER_BALANCER_H_
