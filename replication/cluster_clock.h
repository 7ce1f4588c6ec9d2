// ClusterClock is this node's view of the cluster's time: the median of the
// nodes' wall clocks, so that one clock that is wrong, by an hour or by a day,
// moves nothing beyond where the two others stand. All that is decided by the
// time of day goes by it: stamps, retention, how old tokens are
// (docs/internals/architecture.md, "Time"). SteadyTime guards it against jumps
// of most clocks.
//
// Owned by a GroupLoop, which tells it what peers say in every envelope.
// Thread-safe. What survives a crash is the last ReportToSave that was saved.
#ifndef TRIREME_REPLICATION_CLUSTER_CLOCK_H_
#define TRIREME_REPLICATION_CLUSTER_CLOCK_H_

#include <optional>
#include <set>

#include "absl/base/thread_annotations.h"
#include "absl/container/flat_hash_map.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "replication/steady_time.h"
#include "storage/base/clock.h"
#include "storage/base/ids.h"

namespace trireme {

class ClusterClock final : public Clock {
 public:
  // `own` must outlive the clock.
  explicit ClusterClock(const Clock* own)
      : own_(own), time_({own->ElapsedNow(), own->WallNow(), own->WallNow()}) {}

  // See SteadyTime.
  void Resume(const TimeReport& saved);
  void OnPeerReport(const std::optional<TimeReport>& report);
  TimeReport Report() const;
  TimeReport ReportToSave() const;

  // A peer's own clock showed `time` a moment ago.
  void OnPeerTime(NodeId peer, absl::Time time);

  // Only these peers count from now on. Those of a removed cell would otherwise
  // outvote every later correction of the clocks.
  void KeepOnly(const std::set<NodeId>& peers);

  // The median of the clocks heard of and our own. Until the time is steady, it
  // is the earlier of two, which keeps records longer. Before a peer has spoken
  // it is our own: a leader, and a read behind a barrier, have heard from one.
  absl::Time WallNow() const override;
  absl::Duration MonotonicNow() const override { return own_->MonotonicNow(); }
  absl::Duration ElapsedNow() const override { return own_->ElapsedNow(); }
  absl::Time DisplayedNow() const override;
  ExpiryTime ExpiryNow() const override;

  // The arrival time of new records. Until the time is steady, it is the later
  // of two clocks, which also keeps records longer. Nothing if the two are days
  // apart: the earlier one might lose the records, and the later one would
  // distort the times of all that follow, because those never decrease. It does
  // not follow a jump back, or the records would look old once the clocks
  // return.
  std::optional<absl::Time> ArrivalNow() const;
  // How far a peer's clock, or our own, is ahead of WallNow. Nothing for a peer
  // that has not spoken.
  std::optional<absl::Duration> OffsetOf(NodeId peer) const;
  absl::Duration own_offset() const { return own_->WallNow() - WallNow(); }

 private:
  // Reads the clocks, and brings `time_` up to date.
  ClockReading Step() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);

  const Clock* const own_;  // Set at construction.

  mutable absl::Mutex mu_;
  // The moment at which our elapsed time stood at zero, by the peer's wall
  // clock: a peer that fell silent goes on counting.
  absl::flat_hash_map<NodeId, absl::Time> peer_epochs_ ABSL_GUARDED_BY(mu_);
  mutable SteadyTime time_ ABSL_GUARDED_BY(mu_);
};

}  // namespace trireme

#endif  // TRIREME_REPLICATION_CLUSTER_CLOCK_H_
