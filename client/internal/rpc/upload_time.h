// How long a request may take to cross the link to a node
// (docs/internals/client-libraries.md#slow-links). Its owner guards it.
#ifndef TRIREME_CLIENT_INTERNAL_RPC_UPLOAD_TIME_H_
#define TRIREME_CLIENT_INTERNAL_RPC_UPLOAD_TIME_H_

#include <algorithm>
#include <cstdint>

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
    const absl::Duration measured = 3 * took / static_cast<int64_t>(bytes);
    per_byte_ = std::min(std::max(measured, per_byte_ / 2), kPerByteMax);
  }
  void OnTimeout(uint64_t bytes) {
    if (bytes < kLargeRequestBytes) return;
    per_byte_ = std::clamp(2 * per_byte_, kPerByteUnknown, kPerByteMax);
  }

 private:
  static constexpr absl::Duration kPerByteUnknown = absl::Microseconds(64);
  static constexpr absl::Duration kPerByteMax = absl::Milliseconds(1);

  absl::Duration per_byte_ = kPerByteUnknown;
};

}  // namespace trireme::client

#endif  // TRIREME_CLIENT_INTERNAL_RPC_UPLOAD_TIME_H_
