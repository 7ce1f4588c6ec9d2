// Text that quotes a client must not add a line to a log or a table, or control
// the reader's terminal.
#ifndef TRIREME_PROTO_COMMON_TEXT_CONTROL_CHARACTERS_H_
#define TRIREME_PROTO_COMMON_TEXT_CONTROL_CHARACTERS_H_

#include <cstddef>
#include <string>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/string_view.h"

namespace trireme {

// The length of the control character or line separator at the start of a UTF-8
// text that is not empty, or 0. A tab is harmless, and does not count.
inline size_t ControlCharacterBytes(absl::string_view text) {
  if (absl::ascii_iscntrl(text[0])) return text[0] == '\t' ? 0 : 1;
  if (text >= "\u0080" && text < "\u00a0") return 2;
  if (absl::StartsWith(text, "\u2028") || absl::StartsWith(text, "\u2029"))
    return 3;
  return 0;
}

// Replaces those characters with C escapes.
inline std::string EscapeControlCharacters(absl::string_view text) {
  std::string escaped;
  escaped.reserve(text.size());
  while (!text.empty()) {
    const size_t bytes = ControlCharacterBytes(text);
    if (bytes > 0) {
      escaped += absl::CHexEscape(text.substr(0, bytes));
    } else {
      escaped += text[0];
    }
    text.remove_prefix(bytes > 0 ? bytes : 1);
  }
  return escaped;
}

}  // namespace trireme

#endif  // TRIREME_PROTO_COMMON_TEXT_CONTROL_CHARACTERS_H_
