// --retention, which `stream create` and `stream update-retention` share.
#ifndef TRIREME_CLIENT_CLI_RETENTION_OPTION_H_
#define TRIREME_CLIENT_CLI_RETENTION_OPTION_H_

#include <CLI/CLI.hpp>
#include <string>

namespace trireme::cli {

// A new stream has the shortest retention period.
inline constexpr int kShortestRetentionHours = 24;
inline constexpr int kLongestRetentionHours = 8'760;

// Accepts a duration of whole hours in that range. `help_suffix` ends the help.
CLI::Option* AddRetentionOption(CLI::App& app, int& hours,
                                const std::string& help_suffix = "");

}  // namespace trireme::cli

#endif  // TRIREME_CLIENT_CLI_RETENTION_OPTION_H_
