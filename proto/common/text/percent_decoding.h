// The percent escapes of URLs (RFC 3986, section 2.1).
#ifndef TRIREME_PROTO_COMMON_TEXT_PERCENT_DECODING_H_
#define TRIREME_PROTO_COMMON_TEXT_PERCENT_DECODING_H_

#include <cstddef>
#include <string>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/string_view.h"

namespace trireme {

// A '+' stays, and so does a '%' that two hex digits do not follow.
inline std::string PercentDecode(absl::string_view text) {
  std::string decoded;
  decoded.reserve(text.size());
  for (size_t i = 0; i < text.size(); ++i) {
    if (text[i] == '%' && i + 2 < text.size() &&
        absl::c_all_of(text.substr(i + 1, 2), absl::ascii_isxdigit)) {
      decoded += absl::HexStringToBytes(text.substr(i + 1, 2));
      i += 2;
    } else {
      decoded += text[i];
    }
  }
  return decoded;
}

}  // namespace trireme

#endif  // TRIREME_PROTO_COMMON_TEXT_PERCENT_DECODING_H_
