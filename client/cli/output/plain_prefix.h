// Skips the bytes of a text that need no special treatment.
#ifndef TRIREME_CLIENT_CLI_OUTPUT_PLAIN_PREFIX_H_
#define TRIREME_CLIENT_CLI_OUTPUT_PLAIN_PREFIX_H_

#include <cstddef>
#include <cstdint>

#include "absl/strings/string_view.h"

namespace trireme::cli {

// The number of bytes before the first that is outside printable ASCII, or is
// one of `kSpecial`.
template <char... kSpecial>
size_t PlainPrefixBytes(absl::string_view text) {
  // Without branches, the compiler tests a whole chunk at a time.
  constexpr size_t kChunkBytes = 16;
  const auto stops = [](char c) -> uint8_t {
    return ((static_cast<uint8_t>(c - ' ') > '~' - ' ') | ... |
            (c == kSpecial));
  };
  size_t bytes = 0;
  for (; bytes + kChunkBytes <= text.size(); bytes += kChunkBytes) {
    uint8_t found = 0;
    for (size_t i = 0; i < kChunkBytes; ++i) found |= stops(text[bytes + i]);
    if (found != 0) break;
  }
  while (bytes < text.size() && stops(text[bytes]) == 0) ++bytes;
  return bytes;
}

}  // namespace trireme::cli

#endif  // TRIREME_CLIENT_CLI_OUTPUT_PLAIN_PREFIX_H_
