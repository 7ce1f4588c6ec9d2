// Backoff gives the delays between the attempts of an operation. They double
// from a first delay up to a cap. It reads no clock and has no source of
// randomness of its own, so the simulator can run code that uses it.
//
// One owner, one thread.
#ifndef TRIREME_PROTO_COMMON_BACKOFF_H_
#define TRIREME_PROTO_COMMON_BACKOFF_H_

#include <algorithm>
#include <cstdint>

#include "absl/time/time.h"

namespace trireme {

// Scales each delay by a random percentage, so that callers that failed
// together do not retry together.
struct Jitter {
  uint64_t percent_min = 100;
  uint64_t percent_max = 100;
  // Null means no jitter. Code that the simulator runs must use Machine's bits.
  uint64_t (*random_bits)() = nullptr;
};

class Backoff {
 public:
  constexpr Backoff(absl::Duration first, absl::Duration cap,
                    Jitter jitter = {})
      : first_(first), cap_(cap), jitter_(jitter) {}

  // For a caller that counts its attempts itself. The first retry is number 0.
  absl::Duration Delay(uint64_t retry) const {
    const int64_t factor = int64_t{1} << std::min<uint64_t>(retry, 30);
    return Scaled(std::min(first_ * factor, cap_), jitter_.percent_min,
                  jitter_.percent_max);
  }
  absl::Duration Next() { return Delay(retries_++); }
  // As Next, after a server has asked for a delay. Jitter adds up to half.
  absl::Duration Next(absl::Duration at_least) {
    const absl::Duration delay = Next();
    return at_least <= delay ? delay : Scaled(at_least, 100, 150);
  }
  void Reset() { retries_ = 0; }

 private:
  absl::Duration Scaled(absl::Duration delay, uint64_t percent_min,
                        uint64_t percent_max) const {
    if (jitter_.random_bits == nullptr) return delay;
    const uint64_t percent =
        percent_min + jitter_.random_bits() % (percent_max - percent_min + 1);
    return delay * static_cast<int64_t>(percent) / 100;
  }

  absl::Duration first_;
  absl::Duration cap_;
  Jitter jitter_;
  uint64_t retries_ = 0;
};

}  // namespace trireme

#endif  // TRIREME_PROTO_COMMON_BACKOFF_H_
