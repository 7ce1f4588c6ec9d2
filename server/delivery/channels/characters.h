// What names for AWS's services are made of.
#ifndef TRIREME_SERVER_DELIVERY_CHANNELS_CHARACTERS_H_
#define TRIREME_SERVER_DELIVERY_CHANNELS_CHARACTERS_H_

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/string_view.h"

namespace trireme {

// `text` has letters, digits and `others`, and something of them.
inline bool IsOf(absl::string_view text, absl::string_view others) {
  return !text.empty() && absl::c_all_of(text, [others](char c) {
    return absl::ascii_isalnum(c) || absl::StrContains(others, c);
  });
}

}  // namespace trireme

#endif  // TRIREME_SERVER_DELIVERY_CHANNELS_CHARACTERS_H_
