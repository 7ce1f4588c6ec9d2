// gRPC aborts the process if a metadata value is not printable ASCII, so
// external text must pass through one of these functions on its way there. They
// are inline, because the client library is also built without the rest.
#ifndef TRIREME_PROTO_COMMON_TEXT_PRINTABLE_ASCII_H_
#define TRIREME_PROTO_COMMON_TEXT_PRINTABLE_ASCII_H_

#include <cstddef>
#include <string>

#include "absl/algorithm/container.h"
#include "absl/status/status.h"
#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"

namespace trireme {

// The text itself if it is printable ASCII, and otherwise with C escapes.
inline std::string ToPrintableAscii(absl::string_view text) {
  return absl::c_all_of(text, absl::ascii_isprint) ? std::string(text)
                                                   : absl::CHexEscape(text);
}

// The error starts with `name`. It does not quote `text`, which may be a
// secret.
inline absl::Status CheckPrintableAscii(absl::string_view name,
                                        absl::string_view text) {
  for (size_t i = 0; i < text.size(); ++i) {
    if (absl::ascii_isprint(text[i])) continue;
    return absl::InvalidArgumentError(
        absl::StrCat(name, " has ",
                     absl::ascii_iscntrl(text[i])
                         ? "a line break or another control character"
                         : "a non-ASCII character, which may be invisible,",
                     " at position ", i + 1, "; remove that character"));
  }
  return absl::OkStatus();
}

}  // namespace trireme

#endif  // TRIREME_PROTO_COMMON_TEXT_PRINTABLE_ASCII_H_
