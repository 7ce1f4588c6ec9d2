// How long a request may take to cross the link to a node
// (docs/internals/client-libraries.md#slow-links). Its owner guards it.
#ifndef TRIREME_CLIENT_INTERNAL_RPC_UPLOAD_TIME_H_
#define TRIREME_CLIENT_INTERNAL_RPC_UPLOAD_TIME_H_

#include <algorithm>
#include <cstdint>
#include <utility>

#include "absl/time/time.h"

namespace trireme::client {

// The time of a smaller request says little about the link's throughput.
inline constexpr uint64_t kLargeRequestBytes = 32 << 10;

class UploadTime {
 public:
  absl::Duration Of(uint64_t bytes) const {
    return per_byte_ * static_cast<int64_t>(bytes);
  }
  // Responses can arrive in bursts, so one of them at most halves the time.
  void OnResponse(uint64_t bytes, absl::Duration took) {
    if (bytes < kLargeRequestBytes) return;
    longest_ = std::max(longest_, took);
    const absl::Duration measured = 3 * took / static_cast<int64_t>(bytes);
    per_byte_ = std::min(std::max(measured, per_byte_ / 2), kPerByteMax);
  }
  void OnTimeout(uint64_t bytes) {
    if (bytes < kLargeRequestBytes) return;
    per_byte_ = std::clamp(2 * per_byte_, kPerByteUnknown, kPerByteMax);
    has_timed_out_ = true;
  }
  // The call has ended without a response to this request.
  void OnBroken(uint64_t bytes, absl::Duration took) {
    if (std::exchange(has_timed_out_, false) || bytes < kLargeRequestBytes)
      return;
    longest_ = std::max(longest_, took);
  }
  void OnProgress() { longest_ = absl::ZeroDuration(); }
  // One slow upload can take all of the delivery timeout, and must still be
  // retried. This is added to that timeout.
  absl::Duration ForRetries() const { return 2 * longest_; }

 private:
  static constexpr absl::Duration kPerByteUnknown = absl::Microseconds(64);
  static constexpr absl::Duration kPerByteMax = absl::Milliseconds(1);

  absl::Duration per_byte_ = kPerByteUnknown;
  // Of the large requests since the last progress that have not timed out.
  absl::Duration longest_;
  bool has_timed_out_ = false;
};

}  // namespace trireme::client

#endif  // TRIREME_CLIENT_INTERNAL_RPC_UPLOAD_TIME_H_
