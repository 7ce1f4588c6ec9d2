#include "server/streams/consuming/link_pace.h"

#include <algorithm>

namespace trireme {

bool LinkPace::OnSent(uint64_t bytes, absl::Duration now) {
  ++sent_count_;
  bytes_ += bytes;
  in_flight_.push_back({bytes, now, /*is_timed=*/bytes_ >= limit_ / 4});
  return in_flight_.back().is_timed;
}

void LinkPace::OnReceived(uint64_t number, absl::Duration now) {
  uint64_t received = 0;
  absl::Duration delay = -absl::InfiniteDuration();
  for (; !in_flight_.empty() && sent_count_ - in_flight_.size() < number;
       in_flight_.pop_front()) {
    received += in_flight_.front().bytes;
    if (in_flight_.front().is_timed) delay = now - in_flight_.front().at;
  }
  bytes_ -= received;
  if (delay > delay_max_) {
    limit_ = std::max(kLimitMin, limit_ / 2);
  } else if (delay >= absl::ZeroDuration() && delay < delay_max_ / 2) {
    limit_ = std::min(kLimitMax, limit_ + received);
  }
}

}  // namespace trireme
