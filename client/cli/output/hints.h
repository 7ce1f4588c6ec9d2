// The advice that the command line prints below an error.
#ifndef TRIREME_CLIENT_CLI_OUTPUT_HINTS_H_
#define TRIREME_CLIENT_CLI_OUTPUT_HINTS_H_

#include "absl/status/status.h"
#include "absl/strings/string_view.h"

namespace trireme::cli {

// Empty if there is nothing to add to the error's message.
absl::string_view HintFor(const absl::Status& status);

}  // namespace trireme::cli

#endif  // TRIREME_CLIENT_CLI_OUTPUT_HINTS_H_
