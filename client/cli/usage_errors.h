// Explains why a command line was rejected, and suggests the command or option
// that the user probably meant.
#ifndef TRIREME_CLIENT_CLI_USAGE_ERRORS_H_
#define TRIREME_CLIENT_CLI_USAGE_ERRORS_H_

#include <CLI/CLI.hpp>
#include <string>

namespace trireme::cli {

// The words of the innermost command that was parsed: "trireme stream create".
std::string ParsedCommandName(const CLI::App& program);

std::string ExplainUsageError(const CLI::App& program,
                              const CLI::ParseError& error);

}  // namespace trireme::cli

#endif  // TRIREME_CLIENT_CLI_USAGE_ERRORS_H_
