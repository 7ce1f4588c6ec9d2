// The options that select the records of get, tail, search and consume.
#ifndef TRIREME_CLIENT_CLI_SESSION_READING_OPTIONS_H_
#define TRIREME_CLIENT_CLI_SESSION_READING_OPTIONS_H_

#include <CLI/CLI.hpp>
#include <string>

#include "absl/time/time.h"
#include "client/cli/session/session.h"
#include "client/consumer.h"

namespace trireme::cli {

// Adds --key, --header and --filter.
void AddFilterOptions(CLI::App& app, client::RecordFilter& filter);
// Adds --until, which takes a time or `end`.
void AddUntilOption(CLI::App& app, client::ReadingOptions& reading);
// For a reader that has ended without an error. A signal is a normal end,
// unless the reader was to reach an end of its own.
int ExitCodeOfRead(Session& session, const client::ReadingOptions& reading);
// Throws a CLI::ValidationError for the option if the text is not a time.
absl::Time TimeOfOption(const std::string& option, const std::string& text);

}  // namespace trireme::cli

#endif  // TRIREME_CLIENT_CLI_SESSION_READING_OPTIONS_H_
