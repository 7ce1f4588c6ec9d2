// Amounts of bytes as people write them: 512MiB, 2GB, 1.5G, or plain bytes.
#ifndef TRIREME_PROTO_COMMON_TEXT_BYTE_SIZE_H_
#define TRIREME_PROTO_COMMON_TEXT_BYTE_SIZE_H_

#include <cstdint>
#include <optional>
#include <string>

#include "absl/strings/string_view.h"

namespace trireme {

// K, M, G and T, alone or with "i" or "iB", are powers of 1024; with "B" powers
// of 1000. Any case. None: `text` is no such amount, or more than 64 bits
// count.
std::optional<uint64_t> ParseByteSize(absl::string_view text);

// The same, or a part of `whole`: 50%, of up to 100.
std::optional<uint64_t> ParseByteSizeOrPart(absl::string_view text,
                                            uint64_t whole);

// What ParseByteSize reads as just that: 512MiB, 1000000.
std::string ByteSizeText(uint64_t bytes);

}  // namespace trireme

#endif  // TRIREME_PROTO_COMMON_TEXT_BYTE_SIZE_H_
