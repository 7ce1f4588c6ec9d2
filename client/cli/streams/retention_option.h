// --retention, --max-size and --when-full, which `stream create` and `stream
// update-retention` share.
#ifndef TRIREME_CLIENT_CLI_STREAMS_RETENTION_OPTION_H_
#define TRIREME_CLIENT_CLI_STREAMS_RETENTION_OPTION_H_

#include <CLI/CLI.hpp>
#include <string>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "client/cli/output/format.h"
#include "client/client_class.h"

namespace trireme::cli {

inline constexpr absl::Duration kDefaultRetention = absl::Hours(24);

// The options set the fields of `change`. `is_creation` adds their defaults to
// the help.
void AddRetentionOptions(CLI::App& app,
                         v1::UpdateStreamRetentionRequest& change,
                         bool is_creation);

// Uses the calls of Kinesis if they can make the change, because policies
// allow those. `current` is the stream's period.
absl::Status ChangeRetention(client::Client& client, const std::string& stream,
                             v1::UpdateStreamRetentionRequest change,
                             absl::Duration current);

// The fields that `change` sets.
Json RetentionChangeJson(const v1::UpdateStreamRetentionRequest& change);
// The options that make it, each after a space.
std::string RetentionOptionsText(
    const v1::UpdateStreamRetentionRequest& change);

}  // namespace trireme::cli

#endif  // TRIREME_CLIENT_CLI_STREAMS_RETENTION_OPTION_H_
