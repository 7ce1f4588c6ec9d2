// PeerAddresses says where the other nodes are. An address may change while
// they are called: it counts from the next connection on.
//
// Thread-safe. Shared by all that call the nodes or check who calls.
#ifndef TRIREME_REPLICATION_TRANSPORT_PEER_ADDRESSES_H_
#define TRIREME_REPLICATION_TRANSPORT_PEER_ADDRESSES_H_

#include <map>
#include <string>
#include <utility>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"
#include "replication/node_report.h"
#include "storage/base/ids.h"

namespace trireme {

class PeerAddresses {
 public:
  // HOST:PORT. The one from before; empty: there was none.
  std::string Set(NodeId peer, std::string address) {
    absl::MutexLock lock(&mu_);
    return std::exchange(addresses_[peer], std::move(address));
  }
  // Whether it was there.
  bool Remove(NodeId peer) {
    absl::MutexLock lock(&mu_);
    return addresses_.erase(peer) > 0;
  }
  // Overrides the address of Set, unless a later move is known. The node may be
  // this one, or one that is Set later.
  void Move(const MovedNode& moved);

  // Empty if the node is not a peer.
  std::string Of(NodeId peer) const;
  std::map<NodeId, std::string> All() const;
  std::vector<MovedNode> Moves() const;

 private:
  std::string AddressOf(NodeId peer) const ABSL_SHARED_LOCKS_REQUIRED(mu_);

  mutable absl::Mutex mu_;
  std::map<NodeId, std::string> addresses_ ABSL_GUARDED_BY(mu_);
  std::map<NodeId, MovedNode> moves_ ABSL_GUARDED_BY(mu_);
};

}  // namespace trireme

#endif  // TRIREME_REPLICATION_TRANSPORT_PEER_ADDRESSES_H_
