// Takes a body of JSON apart into its records as they were sent: a record keeps
// its producer's bytes, whatever its numbers and the order of its members.
// Only arrays are validated. Elsewhere, the content of an object may be
// anything.
#ifndef TRIREME_SERVER_AWS_INTAKE_JSON_DOCUMENTS_H_
#define TRIREME_SERVER_AWS_INTAKE_JSON_DOCUMENTS_H_

#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"

namespace trireme {

// The elements of an array, which must be valid JSON. They are views into
// `text`. Errors: InvalidArgument, with the place of the syntax error.
absl::StatusOr<std::vector<absl::string_view>> SplitJsonArray(
    absl::string_view text);

// Objects and arrays that follow each other, with nothing but blanks between.
// Views into `text`. Errors: InvalidArgument, with the line and the byte in it.
absl::StatusOr<std::vector<absl::string_view>> SplitJsonDocuments(
    absl::string_view text);

// Lines, each a record whatever it holds. Only objects and arrays may go on
// over lines, and objects follow each other in one. Blank lines are none. Views
// and errors as above.
absl::StatusOr<std::vector<absl::string_view>> SplitJsonLines(
    absl::string_view text);

}  // namespace trireme

#endif  // TRIREME_SERVER_AWS_INTAKE_JSON_DOCUMENTS_H_
