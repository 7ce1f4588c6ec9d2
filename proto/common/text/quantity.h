// A count with its noun, for messages.
#ifndef TRIREME_PROTO_COMMON_TEXT_QUANTITY_H_
#define TRIREME_PROTO_COMMON_TEXT_QUANTITY_H_

#include <cstdint>
#include <string>

#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"

namespace trireme {

// "1 byte" or "2 bytes". `plural` is for nouns that do not simply add an s.
inline std::string Quantity(uint64_t count, absl::string_view singular,
                            absl::string_view plural = "") {
  if (count == 1) return absl::StrCat("1 ", singular);
  if (plural.empty()) return absl::StrCat(count, " ", singular, "s");
  return absl::StrCat(count, " ", plural);
}

}  // namespace trireme

#endif  // TRIREME_PROTO_COMMON_TEXT_QUANTITY_H_
