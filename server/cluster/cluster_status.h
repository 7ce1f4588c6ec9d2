// What a node can say of the whole cluster: its peers' reports put together,
// the leader's word taken for each group.
#ifndef TRIREME_SERVER_CLUSTER_CLUSTER_STATUS_H_
#define TRIREME_SERVER_CLUSTER_CLUSTER_STATUS_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/time/time.h"
#include "replication/node_report.h"
#include "server/base/api/cluster_members.h"
#include "storage/base/ids.h"
#include "storage/catalog/cell_use.h"
#include "storage/catalog/recent_moves.h"

namespace trireme {

enum class NodeHealth { kHealthy, kCatchingUp, kUnreachable };

struct NodeStatus {
  NodeReport report;  // Only node and zone are set when it never reported.
  NodeHealth health = NodeHealth::kUnreachable;
  absl::Duration age;    // Of the report.
  bool has_room = true;  // On its disk, to lead groups.
  int groups_led = 0;
  bool is_drained = false;  // Somebody wants it to lead nothing.
  uint32_t cell = 1;        // The first.
  std::optional<absl::Duration> clock_offset;  // See KnownNode.
  uint32_t stale_replicas = 0;                 // In groups that have a leader.
};

struct GroupStatus {
  struct Replica {
    NodeId node;
    LogIndex match = 0;  // Known to be on its disk.
    bool recovering = false;
  };
  GroupId group;
  NodeId leader;  // Value 0: not known.
  Term term = 0;
  LogIndex commit_index = 0;
  std::vector<Replica> replicas;  // By node id.
};

struct CellStatus {
  uint32_t cell = 1;  // The first.
  bool is_drained = false;
  bool is_leaving = false;  // The first one takes over what it has.
  CellUse use;
};

// Where the shards are.
struct PlacementStatus {
  std::vector<CellStatus> cells;  // That have nodes.
  std::vector<RecentMove> moves;  // The newest.
};

class LeaseTable;

struct RecordedBackup {
  std::string run_name;
  absl::Time finished;
};

struct StalledWorker {
  std::string stream;
  std::string group;
  std::string worker;
  ShardIndex shard;
  int64_t stalled_ms = 0;
};

struct ClusterStatus {
  std::string name;
  std::string id;  // Another one of each cluster that was formed.
  NodeId answered_by;
  std::vector<NodeStatus> nodes;    // By id.
  std::vector<GroupStatus> groups;  // By id.
  // That ask to be taken into the cluster.
  std::vector<WaitingNode> waiting_nodes;
  size_t stream_count = 0;
  uint64_t open_shard_count = 0;
  bool lets_strangers_in = false;  // The asked node, from other machines.
  std::optional<RecordedBackup> last_backup;
  std::vector<std::string> unprotected_streams;  // See DataKeyWrapping.
  std::vector<StalledWorker> stalled_workers;    // Longest first.
};

// Those that any node was asked by; by node id.
std::vector<WaitingNode> WaitingNodesOf(const std::vector<KnownNode>& known);

// The workers that have been stalled longest, up to 100.
std::vector<StalledWorker> FindStalledWorkers(const Catalog& catalog,
                                              const LeaseTable& leases);

// Looks at all shards there are.
PlacementStatus DescribePlacement(const Catalog& catalog);

// What `self` knows of the nodes and groups; not how many streams there are.
ClusterStatus SummarizeCluster(NodeId self,
                               const std::vector<ClusterMember>& members,
                               const std::vector<KnownNode>& known);

}  // namespace trireme

#endif  // TRIREME_SERVER_CLUSTER_CLUSTER_STATUS_H_
