// GroupTable holds this node's replicas, and knows which nodes have and lead
// each group. It knows the groups of other cells from the reports of their
// nodes (docs/internals/replication.md#cells).
//
// Owned by the GroupLoop. The replicas are restored from the log and the state.
#ifndef TRIREME_REPLICATION_GROUP_TABLE_H_
#define TRIREME_REPLICATION_GROUP_TABLE_H_

#include <array>
#include <atomic>
#include <map>
#include <set>

#include "absl/synchronization/mutex.h"
#include "replication/forwarding.h"
#include "replication/freshness.h"
#include "replication/group_loop_options.h"
#include "replication/raft_group.h"
#include "storage/base/clock.h"
#include "storage/catalog/cells.h"

namespace trireme {

class GroupTable {
 public:
  struct Parts {
    const Clock* clock;
    SegmentLog* log;
    const ReplicatedState* state;
    Freshness* freshness;
    LogBatch* next_batch;  // It receives the cuts of obsolete logs.
    std::function<void(absl::Status)> fail;
  };
  GroupTable(const GroupLoopOptions& options, Parts parts)
      : options_(options), parts_(std::move(parts)) {}

  // These are thread-safe. Replicas describes most of them.
  bool Exists(GroupId id) const { return id.value() < group_count_; }
  bool HasGroup(GroupId id) const {
    return id.value() < has_group_.size() && has_group_[id.value()];
  }
  uint64_t placement_version() const { return placement_version_; }
  NodeId LeaderOf(GroupId id) const;
  absl::Duration StalenessOf(GroupId id) const;
  std::optional<absl::Duration> ReplicaStaleness(GroupId id) const;
  // The nodes of all cells, except this one.
  std::set<NodeId> OtherNodes() const;

  void Start(const Replay& replay, absl::Duration now);
  void OnGroupsAdded(const std::vector<AddedGroups>& added);
  void OnReport(NodeId from, const NodeReport& report);
  // `node` was taken for the leader of the group.
  void OnNotLeading(GroupId id, NodeId node);
  void OnTakenOver(GroupId id);
  // These two update LeaderOf.
  void PublishLeader(const RaftGroup& group);
  void PublishRemoteLeaders();

  // They include those that this node is still taking over.
  std::map<GroupId, RaftGroup>& replicas() { return replicas_; }
  RaftGroup* Find(GroupId id);
  ForwardTarget TargetOf(GroupId id) const;
  ForwardTarget RemoteTargetOf(GroupId id) const;
  const Cells& cells() const { return cells_; }
  bool HasFormed() const;  // The cluster, with others.
  bool IsOfOwnCell(NodeId node) const;

 private:
  struct RemoteLeader {
    ForwardTarget target;
    absl::Duration heard_at;
    // Has just said that it does not lead, whatever its last report says.
    ForwardTarget deposed;
    absl::Duration deposed_until;
  };

  void AddGroups(const std::vector<AddedGroups>& added, const Replay& replay);
  // `founders` voted in it at first. `must_recover`: this disk is not one that
  // they founded it with.
  void Restore(GroupId id, const Replay& replay,
               const std::vector<NodeId>& founders, bool must_recover);
  void ReadMemberships(GroupId id, std::vector<raft::Entry>* entries);
  void SetHasGroup(GroupId id, bool has);

  // Set at construction.
  const GroupLoopOptions& options_;
  const Parts parts_;
  const std::vector<NodeId>& own_cell_ =
      options_.cell.empty() ? options_.nodes : options_.cell;

  // Thread-safe.
  std::atomic<uint32_t> group_count_ = 0;
  std::array<std::atomic<bool>, kGroupCountMax> has_group_ = {};
  std::array<std::atomic<uint32_t>, kGroupCountMax> leaders_ = {};
  std::atomic<uint64_t> placement_version_ = 0;

  // Owned by the loop's turns.
  std::map<GroupId, RaftGroup> replicas_;
  Cells cells_{options_.nodes, options_.group_count, {}};
  std::array<RemoteLeader, kGroupCountMax> remote_leaders_;

  mutable absl::Mutex mu_;
  std::set<NodeId> other_nodes_ ABSL_GUARDED_BY(mu_);
};

}  // namespace trireme

#endif  // TRIREME_REPLICATION_GROUP_TABLE_H_
