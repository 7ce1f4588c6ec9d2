// The client library's settings for Backoff.
#ifndef TRIREME_CLIENT_INTERNAL_RPC_BACKOFF_H_
#define TRIREME_CLIENT_INTERNAL_RPC_BACKOFF_H_

#include <cstdint>

#include "absl/random/random.h"
#include "absl/time/time.h"
#include "proto/common/backoff.h"

namespace trireme::client {

inline Backoff JitteredBackoff(absl::Duration first = absl::Milliseconds(50),
                               absl::Duration cap = absl::Seconds(2)) {
  return {first, cap, {50, 100, []() -> uint64_t { return absl::BitGen()(); }}};
}

}  // namespace trireme::client

#endif  // TRIREME_CLIENT_INTERNAL_RPC_BACKOFF_H_
