#include "proto/common/text/text_place.h"

#include <algorithm>

#include "absl/strings/str_cat.h"

namespace trireme {

std::string PlaceIn(absl::string_view text, size_t offset) {
  const absl::string_view before = text.substr(0, offset);
  const size_t line_begin = before.rfind('\n') + 1;  // 0 when there is none.
  return absl::StrCat("line ",
                      std::count(before.begin(), before.end(), '\n') + 1,
                      ", byte ", offset - line_begin + 1);
}

}  // namespace trireme
