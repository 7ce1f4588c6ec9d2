// How commands end that change what state a stream is in.
#ifndef TRIREME_CLIENT_CLI_STREAMS_STREAM_CHANGE_H_
#define TRIREME_CLIENT_CLI_STREAMS_STREAM_CHANGE_H_

#include <string>

#include "absl/status/status.h"
#include "client/cli/output/format.h"
#include "client/cli/session/session.h"
#include "client/client_class.h"

namespace trireme::cli {

// Tells the state it is in now, in JSON with `details`, or the failure. `note`
// follows the state in the output for people.
int ConcludeState(Session& session, const absl::Status& status,
                  const std::string& stream, const std::string& state,
                  const Json& details = Json::object(),
                  const std::string& note = "");

// Waits until the stream is ACTIVE again if it should, then tells what state it
// is in, in JSON with `details`. `begun`: how the change began.
int ConcludeChange(Session& session, client::Client& client,
                   const std::string& stream, bool wait, absl::Status begun,
                   const Json& details, const std::string& note = "");

}  // namespace trireme::cli

#endif  // TRIREME_CLIENT_CLI_STREAMS_STREAM_CHANGE_H_
