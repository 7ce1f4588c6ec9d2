// ShardWindows tracks what the tumbling windows of all lanes of a shard have in
// common: the time up to which the shard's records are complete, and the
// positions at which one window gives way to the next.
//
// Owned by ShardBatches, which guards it with its lock.
#ifndef TRIREME_CLIENT_INTERNAL_BATCH_SHARD_WINDOWS_H_
#define TRIREME_CLIENT_INTERNAL_BATCH_SHARD_WINDOWS_H_

#include <algorithm>
#include <deque>
#include <optional>
#include <utility>

#include "absl/time/time.h"
#include "client/internal/batch/tumbling_window.h"
#include "client/user_record.h"

namespace trireme::client {

class ShardWindows {
 public:
  static constexpr absl::Duration kCheckPause = absl::Seconds(1);

  explicit ShardWindows(absl::Duration length) : length_(length) {}

  // The next record of the shard. `handled` is false if it was filtered out.
  void Add(const UserRecord& record, bool handled) {
    const absl::Time arrival = record.approximate_arrival_timestamp;
    if (arrival >= newest_end_) {
      const absl::Time start = TumblingWindow::StartOf(arrival, length_);
      if (last_.has_value()) boundaries_.push_back({*last_, start});
      newest_end_ = start + length_;
      // Arrival times do not decrease within a shard.
      complete_until_ = std::max(complete_until_, start);
      wake_again_at_ = check_again_at_ = absl::InfinitePast();
    }
    if (handled) handled_end_ = std::max(handled_end_, newest_end_);
    last_ = record.position;
  }
  // An earlier worker has left this window open. It must end even if all its
  // records have expired since.
  void Resume(absl::Time start) {
    handled_end_ = std::max(handled_end_, start + length_);
  }

  // Every record that arrived before this time was added.
  absl::Time complete_until() const { return complete_until_; }

  // When to call TakeCheck, if no record of a later window arrives before.
  absl::Time check_due_at() const {
    if (complete_until_ >= handled_end_) return absl::InfiniteFuture();
    return std::max(handled_end_ + TumblingWindow::kGrace, wake_again_at_);
  }
  // The time up to which the cluster should now confirm that no record is
  // missing, if that is worth asking. The margin is for a shard that moves to a
  // group whose leader's clock is behind.
  std::optional<absl::Time> TakeCheck(absl::Time now, bool caught_up) {
    if (complete_until_ >= handled_end_ ||
        now < handled_end_ + TumblingWindow::kGrace || now < check_again_at_) {
      return std::nullopt;
    }
    wake_again_at_ = now + kCheckPause;
    if (!caught_up) return std::nullopt;
    check_again_at_ = wake_again_at_;
    return handled_end_ + TumblingWindow::kGrace / 2;
  }
  // The cluster has confirmed it.
  void Confirm() { complete_until_ = handled_end_; }

  // The last position of the newest window that has ended in every lane, if
  // that is news. `done` is how far records are finished, and `open_start` is
  // the start of the oldest window whose final call is outstanding.
  std::optional<RecordPosition> TakeBoundary(
      const std::optional<RecordPosition>& done,
      std::optional<absl::Time> open_start) {
    std::optional<RecordPosition> newest;
    while (!boundaries_.empty() && boundaries_.front().last <= done &&
           boundaries_.front().next_start <=
               open_start.value_or(absl::InfiniteFuture())) {
      newest = std::move(boundaries_.front().last);
      boundaries_.pop_front();
    }
    return newest;
  }

 private:
  struct Boundary {
    RecordPosition last;    // Of a window.
    absl::Time next_start;  // Of the window of the record after it.
  };

  const absl::Duration length_;
  std::optional<RecordPosition> last_;
  std::deque<Boundary> boundaries_;
  absl::Time newest_end_ = absl::InfinitePast();
  // The end of the newest window that has a record for the function.
  absl::Time handled_end_ = absl::InfinitePast();
  absl::Time complete_until_ = absl::InfinitePast();
  absl::Time wake_again_at_ = absl::InfinitePast();
  absl::Time check_again_at_ = absl::InfinitePast();
};

}  // namespace trireme::client

#endif  // TRIREME_CLIENT_INTERNAL_BATCH_SHARD_WINDOWS_H_
