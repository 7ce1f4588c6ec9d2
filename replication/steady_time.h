// SteadyTime turns the median of the nodes' wall clocks into cluster time, and
// keeps track of the spans of cluster time that are not known to have elapsed
// (docs/internals/decisions/0026-clock-jumps.md).
//
// Owned by a ClusterClock; not thread-safe. It reads no clock. What survives a
// crash is the TimeReport that was last saved (server/daemon/time_file.h).
#ifndef TRIREME_REPLICATION_STEADY_TIME_H_
#define TRIREME_REPLICATION_STEADY_TIME_H_

#include <cstdint>
#include <memory>
#include <optional>

#include "absl/time/time.h"
#include "replication/node_report.h"
#include "storage/base/expiry_time.h"

namespace trireme {

// The clocks may deviate this much from the elapsed time without having jumped.
inline constexpr absl::Duration kClockTolerance = absl::Seconds(5);
// Cluster time follows a jump once it has lasted this long.
inline constexpr absl::Duration kClockJumpHold = absl::Minutes(2);
// The time in which no node ran counts once the clocks have agreed with it
// for this long. That gives NTP time to correct a machine that has just booted.
inline constexpr absl::Duration kDowntimeProbation = absl::Minutes(5);

// The nodes' wall clocks at one moment.
struct ClockReading {
  absl::Duration elapsed;  // Clock::ElapsedNow.
  // The two clocks in the middle, or the one twice.
  absl::Time earlier;
  absl::Time later;
  bool has_peers = false;
};

class SteadyTime {
 public:
  explicit SteadyTime(const ClockReading& clocks);

  // Continues from what this node knew when it last ran.
  void Resume(const TimeReport& saved);
  // Call it before any of the methods below.
  void Step(const ClockReading& clocks);
  // A node of release 0.4 reports nothing.
  void Hear(const ClockReading& clocks, const std::optional<TimeReport>& peer);

  absl::Time now() const { return epoch_ + elapsed_; }
  // Until then, cluster time is the earlier of the middle clocks, whatever that
  // does.
  bool is_steady() const { return is_steady_; }
  // Cluster time has been here, although it may have followed a jump back
  // since.
  absl::Time reached() const { return absl::FromUnixMillis(reached_ms_); }
  ExpiryTime Expiry() const { return {NowMs(), uncounted_}; }
  TimeReport Report() const;
  // The same, but a jump that is being held counts as skipped, so that a
  // restart does not take it for downtime.
  TimeReport ReportToSave() const;

 private:
  int64_t NowMs() const { return absl::ToUnixMillis(now()); }
  void MoveTo(absl::Time time);
  // For a node that is not steady: the time since `confirmed_ms_` may then be
  // downtime.
  void LeapTo(absl::Time time);
  void Join(absl::Time peer_time);
  void Follow(absl::Time median, absl::Duration passed);
  bool HasSettledJump() const;
  // The time from `skipped_from_ms` on has not elapsed.
  void Adopt(absl::Time median, int64_t skipped_from_ms);
  void BeginProbation();
  void Confirm(bool has_peers);
  void Publish();

  absl::Duration elapsed_;
  absl::Time epoch_;  // The cluster time at which `elapsed_` was zero.
  // It follows `epoch_` slowly, so that many small steps add up to a jump.
  absl::Time anchor_;
  bool is_steady_ = false;

  struct Jump {
    // Both are elapsed. The second is when the size of the jump last changed.
    absl::Duration since;
    absl::Duration changed;
    absl::Time median;
    bool is_logged = false;
  };
  std::optional<Jump> jump_;  // That is being held.

  // The time before this has elapsed, unless it is in `skipped_`.
  int64_t confirmed_ms_;
  int64_t reached_ms_ = 0;
  // The time from `confirmed_ms_` to `until_ms` may not have elapsed.
  struct Probation {
    absl::Duration since;  // Elapsed.
    int64_t until_ms = 0;
  };
  std::optional<Probation> probation_;
  SkippedTime skipped_;
  // A jump was being held when this node last ran. It counts as skipped unless
  // a peer knows what became of it.
  SkippedTime interrupted_;
  // `skipped_` and the time on probation. Null: there is none.
  std::shared_ptr<const SkippedTime> uncounted_;
};

}  // namespace trireme

#endif  // TRIREME_REPLICATION_STEADY_TIME_H_
