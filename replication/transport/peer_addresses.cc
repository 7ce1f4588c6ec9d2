#include "replication/transport/peer_addresses.h"

#include "absl/strings/str_cat.h"
#include "storage/base/logging.h"

namespace trireme {

void PeerAddresses::Move(const MovedNode& moved) {
  absl::ReleasableMutexLock lock(&mu_);
  const auto known = moves_.find(moved.node);
  if (moved.address.empty() ||
      (known != moves_.end() && known->second.version >= moved.version))
    return;
  const std::string before = AddressOf(moved.node);
  moves_[moved.node] = moved;
  lock.Release();
  if (before.empty() || before == moved.address) return;
  LogInfo(absl::StrCat("the peer address of node ", moved.node.value(),
                       " changed from ", before, " to ", moved.address));
}

std::string PeerAddresses::Of(NodeId peer) const {
  const absl::ReaderMutexLock lock(&mu_);
  return AddressOf(peer);
}

std::map<NodeId, std::string> PeerAddresses::All() const {
  const absl::ReaderMutexLock lock(&mu_);
  std::map<NodeId, std::string> all = addresses_;
  for (auto& [peer, address] : all) address = AddressOf(peer);
  return all;
}

std::vector<MovedNode> PeerAddresses::Moves() const {
  const absl::ReaderMutexLock lock(&mu_);
  std::vector<MovedNode> moves;
  moves.reserve(moves_.size());
  for (const auto& [node, moved] : moves_) moves.push_back(moved);
  return moves;
}

std::string PeerAddresses::AddressOf(NodeId peer) const {
  const auto configured = addresses_.find(peer);
  if (configured == addresses_.end()) return "";
  const auto moved = moves_.find(peer);
  return moved == moves_.end() ? configured->second : moved->second.address;
}

}  // namespace trireme
