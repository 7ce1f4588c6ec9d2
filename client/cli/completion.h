// Shell completion. The scripts that `trireme completion` prints are thin: they
// call `trireme __complete WORD...`, so they never go out of date.
#ifndef TRIREME_CLIENT_CLI_COMPLETION_H_
#define TRIREME_CLIENT_CLI_COMPLETION_H_

#include <CLI/CLI.hpp>
#include <string>

#include "absl/types/span.h"
#include "client/cli/session/session.h"

namespace trireme::cli {

inline constexpr char kCompleteCommand[] = "__complete";

void AddCompletionCommand(CLI::App& program, Session& session);

// Prints the completions of the last word, one a line. `words` follow the
// program's name; the last one is empty if the cursor follows a space.
void PrintCompletions(CLI::App& program, Session& session,
                      absl::Span<const std::string> words);

}  // namespace trireme::cli

#endif  // TRIREME_CLIENT_CLI_COMPLETION_H_
