// Shard.range_digest of streams.proto.
#ifndef TRIREME_SERVER_BASE_API_RANGE_DIGEST_H_
#define TRIREME_SERVER_BASE_API_RANGE_DIGEST_H_

#include <cstdint>

#include "absl/numeric/int128.h"
#include "storage/base/hash_key.h"

namespace trireme {

// It is never 0. Clients take it from node to node, so it must be the same in
// every release.
inline uint64_t RangeDigest(const HashKeyRange& range) {
  constexpr uint64_t kOdd = 0x9e37'79b9'7f4a'7c15;
  uint64_t digest = kOdd;
  for (const HashKey key : {range.start, range.end}) {
    for (const uint64_t half :
         {absl::Uint128High64(key), absl::Uint128Low64(key)}) {
      const absl::uint128 product = absl::uint128(digest ^ half) * kOdd;
      digest = absl::Uint128High64(product) ^ absl::Uint128Low64(product);
    }
  }
  return digest | 1;
}

}  // namespace trireme

#endif  // TRIREME_SERVER_BASE_API_RANGE_DIGEST_H_
