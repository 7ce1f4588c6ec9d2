#include "replication/cluster_clock.h"

#include <algorithm>

#include "absl/container/inlined_vector.h"

namespace trireme {

void ClusterClock::OnPeerTime(NodeId peer, absl::Time time) {
  const absl::Time epoch = time - own_->MonotonicNow();
  absl::MutexLock lock(&mu_);
  peer_epochs_[peer] = epoch;
}

void ClusterClock::KeepOnly(const std::set<NodeId>& peers) {
  absl::MutexLock lock(&mu_);
  absl::erase_if(peer_epochs_,
                 [&](const auto& peer) { return !peers.contains(peer.first); });
}

absl::Time ClusterClock::WallNow() const { return MiddleClocks().first; }

std::optional<absl::Time> ClusterClock::ArrivalNow() const {
  // A data key outlives its records by a week, which must cover this.
  constexpr absl::Duration kDisagreementMax = absl::Hours(4 * 24);
  const auto [earlier, later] = MiddleClocks();
  if (later - earlier > kDisagreementMax) return std::nullopt;
  return later;
}

std::optional<absl::Duration> ClusterClock::OffsetOf(NodeId peer) const {
  const absl::Time epoch = WallNow() - own_->MonotonicNow();
  absl::MutexLock lock(&mu_);
  const auto found = peer_epochs_.find(peer);
  if (found == peer_epochs_.end()) return std::nullopt;
  return found->second - epoch;
}

std::pair<absl::Time, absl::Time> ClusterClock::MiddleClocks() const {
  constexpr size_t kUsualNodes = 12;
  const absl::Duration now = own_->MonotonicNow();
  absl::InlinedVector<absl::Time, kUsualNodes> clocks = {own_->WallNow()};
  {
    absl::MutexLock lock(&mu_);
    for (const auto& [peer, epoch] : peer_epochs_) {
      clocks.push_back(epoch + now);
    }
  }
  std::sort(clocks.begin(), clocks.end());
  return {clocks[(clocks.size() - 1) / 2], clocks[clocks.size() / 2]};
}

}  // namespace trireme
