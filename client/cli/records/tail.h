// Follows shards of a stream and prints what is pushed; `trireme tail`, and
// `trireme get` with --follow, a filter or an end.
#ifndef TRIREME_CLIENT_CLI_RECORDS_TAIL_H_
#define TRIREME_CLIENT_CLI_RECORDS_TAIL_H_

#include <cstdint>
#include <optional>
#include <string>

#include "absl/time/time.h"
#include "client/cli/output/record_format.h"
#include "client/cli/session/session.h"
#include "client/consumer.h"

namespace trireme::cli {

struct TailOptions {
  std::string stream;
  std::string consumer;  // Name or ARN of a registered one. Empty: none.
  std::string shard;     // Empty: all, and those that split off.
  std::string from = "latest";
  uint64_t limit = 0;  // 0: none.
  bool deaggregate = false;
  client::ReadingOptions reading;  // The filter, the end and decompress_all.
  // If not, it reads as `trireme get`: it polls, and an outage is an error.
  bool is_pushed = true;
  std::optional<RecordFormat> format;  // Empty: as --output says.
  // Ends when no record came for so long, and every shard is caught up.
  absl::Duration idle_exit = absl::InfiniteDuration();
};

// Gives the exit code; Ctrl-C is a normal end.
int RunTail(Session& session, const TailOptions& options);

}  // namespace trireme::cli

#endif  // TRIREME_CLIENT_CLI_RECORDS_TAIL_H_
