// The value of an option that is a document: given as it is, or, as AWS's
// command line has it, as file://PATH.
#ifndef TRIREME_CLIENT_CLI_SESSION_TEXT_OPTION_H_
#define TRIREME_CLIENT_CLI_SESSION_TEXT_OPTION_H_

#include <string>

#include "absl/status/statusor.h"

namespace trireme::cli {

// Errors: InvalidArgument names a file that cannot be read.
absl::StatusOr<std::string> ReadTextOption(const std::string& value);

}  // namespace trireme::cli

#endif  // TRIREME_CLIENT_CLI_SESSION_TEXT_OPTION_H_
