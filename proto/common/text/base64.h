// Base64 for the code that runs for each record.
#ifndef TRIREME_PROTO_COMMON_TEXT_BASE64_H_
#define TRIREME_PROTO_COMMON_TEXT_BASE64_H_

#include <string>

#include "absl/strings/string_view.h"

namespace trireme {

// Appends what absl::Base64Escape returns, but faster.
void AppendBase64(absl::string_view bytes, std::string* out);

}  // namespace trireme

#endif  // TRIREME_PROTO_COMMON_TEXT_BASE64_H_
