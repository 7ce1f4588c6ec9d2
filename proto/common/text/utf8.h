// UTF-8 (RFC 3629), for the server and the client library. It is inline,
// because the library is also built and installed without the rest.
#ifndef TRIREME_PROTO_COMMON_TEXT_UTF8_H_
#define TRIREME_PROTO_COMMON_TEXT_UTF8_H_

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <string>

#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"

namespace trireme {

// Removes it, and returns whether the text began with one.
inline bool ConsumeByteOrderMark(absl::string_view* text) {
  return absl::ConsumePrefix(text, "\xEF\xBB\xBF");
}

inline bool ContinuesUtf8Character(char byte) {
  return (static_cast<unsigned char>(byte) & 0xC0) == 0x80;
}

// The size of the character that starts at `i`, or 0 if none does.
inline size_t Utf8CharacterBytes(absl::string_view text, size_t i) {
  const auto lead = static_cast<unsigned char>(text[i]);
  if (lead < 0x80) return 1;
  if (lead < 0xC2 || lead > 0xF4) return 0;
  const size_t bytes = lead < 0xE0 ? 2 : lead < 0xF0 ? 3 : 4;
  if (i + bytes > text.size()) return 0;
  for (size_t j = 1; j < bytes; ++j) {
    if (!ContinuesUtf8Character(text[i + j])) return 0;
  }
  const auto second = static_cast<unsigned char>(text[i + 1]);
  const bool is_overlong =
      (lead == 0xE0 && second < 0xA0) || (lead == 0xF0 && second < 0x90);
  const bool is_surrogate = lead == 0xED && second >= 0xA0;
  const bool is_beyond_unicode = lead == 0xF4 && second >= 0x90;
  return is_overlong || is_surrogate || is_beyond_unicode ? 0 : bytes;
}

inline bool IsUtf8(absl::string_view text) {
  constexpr uint64_t kHighBits = 0x8080808080808080;
  size_t i = 0;
  // Most text is ASCII, which is skipped eight bytes at a time.
  for (uint64_t word = 0; i + sizeof(word) <= text.size(); i += sizeof(word)) {
    std::memcpy(&word, text.data() + i, sizeof(word));
    if ((word & kHighBits) != 0) break;
  }
  while (i < text.size()) {
    const size_t bytes = Utf8CharacterBytes(text, i);
    if (bytes == 0) return false;
    i += bytes;
  }
  return true;
}

// The number of code points in well-formed text.
inline size_t Utf8Characters(absl::string_view text) {
  return text.size() - static_cast<size_t>(std::count_if(
                           text.begin(), text.end(), ContinuesUtf8Character));
}

// As many whole characters of well-formed text as fit.
inline absl::string_view Utf8Prefix(absl::string_view text, size_t bytes_max) {
  if (text.size() <= bytes_max) return text;
  while (bytes_max > 0 && ContinuesUtf8Character(text[bytes_max])) --bytes_max;
  return text.substr(0, bytes_max);
}

// The text itself if it is UTF-8. Otherwise each byte that is not ASCII becomes
// a question mark.
inline std::string ToUtf8(absl::string_view text) {
  std::string result(text);
  if (IsUtf8(text)) return result;
  for (char& c : result) {
    if (static_cast<unsigned char>(c) >= 0x80) c = '?';
  }
  return result;
}

}  // namespace trireme

#endif  // TRIREME_PROTO_COMMON_TEXT_UTF8_H_
