// How commands end: with what they did or found, or with their failure.
#ifndef TRIREME_CLIENT_CLI_SESSION_CONCLUDE_H_
#define TRIREME_CLIENT_CLI_SESSION_CONCLUDE_H_

#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "client/cli/output/exit_code.h"
#include "client/cli/output/format.h"
#include "client/cli/output/table.h"
#include "client/cli/session/session.h"

namespace trireme::cli {

// `json` for programs, `text` for people.
inline int Conclude(Session& session, const absl::Status& status,
                    const Json& json, const std::string& text) {
  if (!status.ok()) return session.Fail(status);
  session.console().out << (session.json() ? Dump(json, true) : text) << "\n";
  return kExitOk;
}

// These two print the result of a command, and return its exit code.
inline int ShowJson(Session& session, const Json& json) {
  session.console().out << Dump(json, true) << "\n";
  return kExitOk;
}

inline int ShowTable(Session& session, const Table& table) {
  table.Print(session.console().out, session.console().out_is_terminal);
  return kExitOk;
}

inline void Warn(Session& session, absl::string_view warning) {
  session.console().err << "warning: " << warning << "\n";
}

// Prints the warnings of a response about a policy, and returns its status.
template <typename Response>
absl::Status ShowWarnings(Session& session,
                          const absl::StatusOr<Response>& response) {
  if (!response.ok()) return response.status();
  for (const std::string& warning : response->warnings())
    Warn(session, warning);
  return absl::OkStatus();
}

}  // namespace trireme::cli

#endif  // TRIREME_CLIENT_CLI_SESSION_CONCLUDE_H_
