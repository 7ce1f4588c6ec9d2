// Bytes in JSON: base64 as the service takes it
// (docs/reference/contract.md#messages).
#ifndef TRIREME_SERVER_AWS_PROTOCOL_BASE64_H_
#define TRIREME_SERVER_AWS_PROTOCOL_BASE64_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"

namespace trireme {

// Decodes `text`, strictly: padded, no white space, no bits left over. What is
// wrong, in the words of a SerializationException; nothing when all is well.
std::optional<std::string> DecodeBase64(absl::string_view text,
                                        std::vector<uint8_t>* bytes);
// The same into `out`, which must have room for `text.size()` bytes. Returns
// how many it has decoded, or nothing if the text is invalid.
std::optional<size_t> TryDecodeBase64(absl::string_view text, char* out);

}  // namespace trireme

#endif  // TRIREME_SERVER_AWS_PROTOCOL_BASE64_H_
