// Where something is in a text, for people who have to find it there.
#ifndef TRIREME_PROTO_COMMON_TEXT_TEXT_PLACE_H_
#define TRIREME_PROTO_COMMON_TEXT_TEXT_PLACE_H_

#include <cstddef>
#include <string>

#include "absl/strings/string_view.h"

namespace trireme {

// "line 3, byte 17": both count from 1, the byte within its line.
std::string PlaceIn(absl::string_view text, size_t offset);

}  // namespace trireme

#endif  // TRIREME_PROTO_COMMON_TEXT_TEXT_PLACE_H_
