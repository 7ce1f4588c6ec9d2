// Replicas is what the rest of a node sees of replication: propose, read
// barrier, who leads. GroupLoop implements it; tests of the server use one
// that commits at once.
#ifndef TRIREME_REPLICATION_REPLICAS_H_
#define TRIREME_REPLICATION_REPLICAS_H_

#include <atomic>
#include <memory>
#include <vector>

#include "replication/node_report.h"
#include "replication/proposal.h"
#include "storage/base/ids.h"

namespace trireme {

// Thread-safe; never blocks.
class Replicas {
 public:
  virtual ~Replicas() = default;
  virtual NodeId self() const = 0;
  // Proposes to a group wherever its leader is; see ProposalOutcome.
  virtual void Propose(Proposal proposal) = 0;
  // See Barrier in proposal.h.
  virtual void ReadBarrier(Barrier barrier) = 0;
  // The leader this node knows of; value 0: none.
  virtual NodeId LeaderOf(GroupId group) const = 0;
  // This node has a replica of the group's state. What others have is read
  // there.
  virtual bool HasGroup(GroupId /*group*/) const { return true; }
  // This node and what its peers reported; by node id.
  virtual std::vector<KnownNode> KnownNodes() const = 0;
  // Changes whenever HasGroup does for some group. A read barrier says nothing
  // about a replica that this node took over after the barrier began.
  virtual uint64_t placement_version() const { return 0; }
  // True while this node leads the group and rejects puts because disks are
  // full.
  virtual bool IsOutOfSpace(GroupId /*group*/) const { return false; }
  // How long ago this node last had all that the group had acknowledged, or a
  // node of the group's cell if that is another. Infinite if this node has not
  // caught up since it started.
  virtual absl::Duration StalenessOf(GroupId /*group*/) const {
    return absl::ZeroDuration();
  }
  bool IsStale(GroupId group) const {
    return StalenessOf(group) > kStalenessMax;
  }
  // True from when this node takes over a replica from another cell until that
  // replica has caught up. StalenessOf does not describe it before then.
  virtual bool IsUnconfirmed(GroupId /*group*/) const { return false; }

  // For Following: how many follow the group. Null where all is applied at
  // once.
  virtual std::shared_ptr<std::atomic<uint32_t>> FollowersOf(
      GroupId /*group*/) {
    return nullptr;
  }
};

// While it lives, this node hears at once what is committed in the group. Else
// it hears of it with the entries that follow, or within some heartbeats:
// enough for whoever reads behind a barrier. It may outlive `replicas`.
class Following {
 public:
  Following(Replicas* replicas, GroupId group)
      : followers_(replicas->FollowersOf(group)) {
    if (followers_ != nullptr) ++*followers_;
  }
  ~Following() {
    if (followers_ != nullptr) --*followers_;
  }
  Following(const Following&) = delete;
  Following& operator=(const Following&) = delete;

 private:
  const std::shared_ptr<std::atomic<uint32_t>> followers_;
};

}  // namespace trireme

#endif  // TRIREME_REPLICATION_REPLICAS_H_
