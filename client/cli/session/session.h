// What every command needs: the options given before or after it, the console,
// and a client made when it is first asked for. Lives as long as one run of
// the program; main thread.
#ifndef TRIREME_CLIENT_CLI_SESSION_SESSION_H_
#define TRIREME_CLIENT_CLI_SESSION_SESSION_H_

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "client/cli/output/console.h"
#include "client/cli/session/contexts.h"
#include "client/client_class.h"

namespace trireme::cli {

class Session {
 public:
  // `interrupt` is Ctrl-C: it cancels the clients.
  Session(Console& console, client::Cancellation& interrupt)
      : console_(console), interrupt_(interrupt) {}

  // Errors: InvalidArgument for a malformed endpoint, or a context or file that
  // is not there.
  absl::StatusOr<client::Client*> client();
  // Another one, which Ctrl-C does not cancel: for cleaning up.
  absl::StatusOr<std::unique_ptr<client::Client>> NewClient() const;

  // Prints the error and what to do about it, to programs as JSON; gives the
  // exit code.
  int Fail(const absl::Status& status);
  // For a command line that is formally right but makes no sense.
  int FailUsage(const std::string& message);

  Console& console() { return console_; }
  client::Cancellation& interrupt() { return interrupt_; }
  bool json() const { return output == "json"; }

  // Each file comes from its option, or else from `saved`. The last choice for
  // the CA is TRIREME_TLS_CA, as in the Python and Go libraries. The result is
  // empty if nothing asks for TLS. Errors: InvalidArgument.
  absl::StatusOr<std::optional<client::TlsOptions>> FindTls(
      std::optional<client::TlsOptions> saved) const;
  // The TLS files of client().
  const std::optional<client::TlsOptions>& tls_in_use() const {
    return used_.tls;
  }
  // Where client() connects.
  std::vector<std::string> EndpointsInUse() const {
    return client_ == nullptr ? endpoints : used_.endpoints;
  }

  // Filled while the command line is parsed.
  std::vector<std::string> endpoints;
  client::TlsOptions tls_files;
  std::string context;  // Empty: the selected one, unless there are endpoints.
  // Instead of those of the environment and the context.
  std::optional<client::AccessKey> access_key;
  std::string output = "table";
  absl::Duration timeout = absl::Seconds(30);
  std::string command_name = "trireme";  // Such as "trireme stream list".
  std::vector<std::string> program;      // Behind `--`.
  std::function<int()> command;          // What to do; gives the exit code.

  // Makes the command fail, whatever it returns. The cause has been printed.
  bool cleanup_failed = false;

 private:
  // From the command line, the environment and the context.
  absl::StatusOr<ClusterContext> FindCluster() const;
  absl::StatusOr<std::unique_ptr<client::Client>> MakeClient(
      const ClusterContext& cluster) const;
  // Why the key of `trireme login` was not sent. Empty if it was, or if there
  // is none.
  std::string UnusedLoginHint() const;
  void TellInJson(const std::string& operation, const std::string& code,
                  const std::string& message, absl::string_view hint,
                  const std::string& request = "");

  // Set at construction.
  Console& console_;
  client::Cancellation& interrupt_;

  std::unique_ptr<client::Client> client_;
  ClusterContext used_;  // By client_.
  std::optional<client::Cancellation::Hook> on_interrupt_;
};

}  // namespace trireme::cli

#endif  // TRIREME_CLIENT_CLI_SESSION_SESSION_H_
