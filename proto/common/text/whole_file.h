// Reads a small file, such as a configuration, a key or a certificate.
#ifndef TRIREME_PROTO_COMMON_TEXT_WHOLE_FILE_H_
#define TRIREME_PROTO_COMMON_TEXT_WHOLE_FILE_H_

#include <cstdint>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"

namespace trireme {

// An error has `code`, and reads "cannot read WHAT PATH: CAUSE".
absl::StatusOr<std::string> ReadWholeFile(
    absl::string_view what, const std::string& path,
    size_t bytes_max = SIZE_MAX,
    absl::StatusCode code = absl::StatusCode::kNotFound);

}  // namespace trireme

#endif  // TRIREME_PROTO_COMMON_TEXT_WHOLE_FILE_H_
