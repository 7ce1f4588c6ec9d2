// NodeReporter reports the status of this node and its groups: to the other
// nodes, to callers of KnownNodes, and in the process's log.
//
// Owned by the GroupLoop, for its turns. Nothing survives a crash.
#ifndef TRIREME_REPLICATION_NODE_REPORTER_H_
#define TRIREME_REPLICATION_NODE_REPORTER_H_

#include <map>
#include <vector>

#include "replication/cell_handover.h"
#include "replication/cluster_clock.h"
#include "replication/group_table.h"
#include "replication/leader_balancer.h"

namespace trireme {

class NodeReporter {
 public:
  struct Parts {
    const ClusterClock* clock;
    const ReplicatedState* state;
    const Transport* transport;
    GroupTable* groups;
    KnownReports* reports;
    const DiskPolicy* disks;
    const LeaderBalancer* balancer;
    const CellHandover* handover;
    Outbox* outbox;
  };
  NodeReporter(const GroupLoopOptions& options, absl::Duration now, Parts parts)
      : options_(options), parts_(parts), started_(now), next_report_(now) {}

  // These two are thread-safe.
  void DescribeSelf(NodeReport about);
  std::vector<KnownNode> KnownNodes() const;

  // Updates this node's report, and sends it if it is due.
  void Refresh(absl::Duration now, absl::Duration log_write_time,
               absl::Duration log_write_pending);
  void SendAtNextRefresh() { next_report_ = started_; }
  void MaybeLogLeader(const RaftGroup& group, absl::Duration now);

 private:
  struct LoggedLeader {
    ForwardTarget target;
    absl::Duration at = -absl::InfiniteDuration();
  };

  std::vector<GroupReport> DescribeGroups() const;
  void MaybeSend(NodeReport report, absl::Duration now);
  std::vector<LostPeer> LostPeers() const;

  // Set at construction.
  const GroupLoopOptions& options_;
  const Parts parts_;
  const absl::Duration started_;

  // Owned by the loop's turns.
  absl::Duration next_report_;
  int reported_staleness_ = 0;   // The StalenessLevel of the last report.
  bool reported_room_ = true;    // What the last report said of the disk.
  uint64_t reported_terms_ = 0;  // The same: those that it leads in, summed up.
  std::map<GroupId, LoggedLeader> logged_leaders_;
};

}  // namespace trireme

#endif  // TRIREME_REPLICATION_NODE_REPORTER_H_
