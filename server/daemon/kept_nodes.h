// KeptNodes sees to what the cluster keeps of its nodes, from the moment on
// that this node has applied it: who has come, where the others are, and
// whether this one is to lead. The configuration's `peers` are for those of
// which it keeps nothing.
#ifndef TRIREME_SERVER_DAEMON_KEPT_NODES_H_
#define TRIREME_SERVER_DAEMON_KEPT_NODES_H_

#include <cstdint>

#include "replication/applier.h"
#include "replication/formation.h"
#include "replication/transport/peer_addresses.h"
#include "server/daemon/node.h"
#include "server/daemon/retirement.h"
#include "storage/base/ids.h"

namespace trireme {

class KeptNodes : public AppliedObserver {
 public:
  // All pointers must outlive it.
  KeptNodes(NodeId self, PeerAddresses* peers, Formation* formation,
            Retirement* retirement)
      : self_(self),
        peers_(peers),
        formation_(formation),
        retirement_(retirement) {}

  // Before the node starts, which must outlive it.
  void Attach(Node* node);

  void OnApplied(const CommittedEntry& entry,
                 const ApplyResult& result) override;
  void OnStateReplaced(GroupId group) override;

 private:
  void Look();
  // Those that came with groups of their own.
  void MeetJoined();
  // Its nodes are of the cluster no more.
  void Part(const AddedGroups& removed, uint32_t cell);

  const NodeId self_;
  PeerAddresses* const peers_;
  Formation* const formation_;
  Retirement* const retirement_;
  Node* node_ = nullptr;  // Set by Attach.

  // The applier's.
  uint64_t seen_ = 0;  // Changes of the tables.
  bool is_drained_ = false;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_DAEMON_KEPT_NODES_H_
