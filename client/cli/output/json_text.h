// Inspects JSON without rewriting it, so that no number is ever rounded.
#ifndef TRIREME_CLIENT_CLI_OUTPUT_JSON_TEXT_H_
#define TRIREME_CLIENT_CLI_OUTPUT_JSON_TEXT_H_

#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "proto/common/text/field_path.h"

namespace trireme::cli {

// Whether `text` is exactly one JSON value, with optional white space.
bool IsJsonText(absl::string_view text);

// The string, number or boolean at `path`. A number is returned as written. If
// several fields match, the last one counts.
// Errors: InvalidArgument.
absl::StatusOr<std::string> JsonScalarAt(absl::string_view text,
                                         const FieldPath& path);

}  // namespace trireme::cli

#endif  // TRIREME_CLIENT_CLI_OUTPUT_JSON_TEXT_H_
