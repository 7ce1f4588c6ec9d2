// LinkPace bounds the batches that are on their way to a client. A confirmation
// waits behind them in the network's buffers, so on a slow link they must be
// few enough that it arrives before the leases lapse.
//
// Owned by the BatchFeeds of a call, and used by its strand.
#ifndef TRIREME_SERVER_STREAMS_CONSUMING_LINK_PACE_H_
#define TRIREME_SERVER_STREAMS_CONSUMING_LINK_PACE_H_

#include <cstdint>
#include <deque>

#include "absl/time/time.h"

namespace trireme {

class LinkPace {
 public:
  // A batch that takes longer than `delay_max` halves the limit.
  void set_delay_max(absl::Duration delay_max) { delay_max_ = delay_max; }

  bool MaySend() const { return bytes_ < limit_; }
  uint64_t batch_bytes_max() const { return limit_ / 2; }
  uint64_t next_number() const { return sent_count_ + 1; }

  // Returns whether the client should report its arrival promptly.
  bool OnSent(uint64_t bytes, absl::Duration now);
  void OnReceived(uint64_t number, absl::Duration now);

 private:
  static constexpr uint64_t kLimitMin = 16U << 10U;
  static constexpr uint64_t kFirstLimit = 64U << 10U;
  static constexpr uint64_t kLimitMax = 256U << 20U;

  struct Sent {
    uint64_t bytes = 0;
    absl::Duration at;
    bool is_timed = false;
  };

  absl::Duration delay_max_ = absl::Seconds(1);
  uint64_t limit_ = kFirstLimit;
  uint64_t bytes_ = 0;
  uint64_t sent_count_ = 0;
  std::deque<Sent> in_flight_;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_STREAMS_CONSUMING_LINK_PACE_H_
