#include "replication/cluster_clock.h"

#include <algorithm>

#include "absl/container/inlined_vector.h"

namespace trireme {

void ClusterClock::OnPeerTime(NodeId peer, absl::Time time) {
  const absl::Time epoch = time - own_->ElapsedNow();
  absl::MutexLock lock(&mu_);
  peer_epochs_[peer] = epoch;
}

void ClusterClock::KeepOnly(const std::set<NodeId>& peers) {
  absl::MutexLock lock(&mu_);
  absl::erase_if(peer_epochs_,
                 [&](const auto& peer) { return !peers.contains(peer.first); });
}

void ClusterClock::Resume(const TimeReport& saved) {
  absl::MutexLock lock(&mu_);
  Step();
  time_.Resume(saved);
}

void ClusterClock::OnPeerReport(const std::optional<TimeReport>& report) {
  absl::MutexLock lock(&mu_);
  time_.Hear(Step(), report);
}

TimeReport ClusterClock::Report() const {
  absl::MutexLock lock(&mu_);
  Step();
  return time_.Report();
}

TimeReport ClusterClock::ReportToSave() const {
  absl::MutexLock lock(&mu_);
  Step();
  return time_.ReportToSave();
}

absl::Time ClusterClock::WallNow() const {
  absl::MutexLock lock(&mu_);
  Step();
  return time_.now();
}

absl::Time ClusterClock::DisplayedNow() const {
  absl::MutexLock lock(&mu_);
  return Step().earlier;
}

ExpiryTime ClusterClock::ExpiryNow() const {
  absl::MutexLock lock(&mu_);
  Step();
  return time_.Expiry();
}

std::optional<absl::Time> ClusterClock::ArrivalNow() const {
  // A data key outlives its records by a week, which must cover this.
  constexpr absl::Duration kDisagreementMax = absl::Hours(4 * 24);
  absl::MutexLock lock(&mu_);
  const ClockReading clocks = Step();
  if (time_.is_steady()) return std::max(time_.now(), time_.reached());
  if (clocks.later - clocks.earlier > kDisagreementMax) return std::nullopt;
  return std::max(clocks.later, time_.reached());
}

std::optional<absl::Duration> ClusterClock::OffsetOf(NodeId peer) const {
  absl::MutexLock lock(&mu_);
  const absl::Duration elapsed = Step().elapsed;
  const auto found = peer_epochs_.find(peer);
  if (found == peer_epochs_.end()) return std::nullopt;
  return found->second + elapsed - time_.now();
}

ClockReading ClusterClock::Step() const {
  constexpr size_t kUsualNodes = 12;
  const absl::Duration now = own_->ElapsedNow();
  absl::InlinedVector<absl::Time, kUsualNodes> clocks = {own_->WallNow()};
  for (const auto& [peer, epoch] : peer_epochs_) clocks.push_back(epoch + now);
  std::sort(clocks.begin(), clocks.end());
  const ClockReading reading{now, clocks[(clocks.size() - 1) / 2],
                             clocks[clocks.size() / 2], !peer_epochs_.empty()};
  time_.Step(reading);
  return reading;
}

}  // namespace trireme
