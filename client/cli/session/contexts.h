// Contexts are clusters that `trireme` knows by name: where they are, how they
// are spoken to, and whose calls it makes there. They lie in a file of the
// user's own, which holds secrets and is for nobody else to read.
#ifndef TRIREME_CLIENT_CLI_SESSION_CONTEXTS_H_
#define TRIREME_CLIENT_CLI_SESSION_CONTEXTS_H_

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "client/access_key.h"
#include "client/tls.h"

namespace trireme::cli {

struct ClusterContext {
  std::vector<std::string> endpoints;
  std::optional<client::TlsOptions> tls;
  std::optional<client::AccessKey> access_key;
};

struct Contexts {
  std::map<std::string, ClusterContext> all;  // By name.
  std::string selected;  // Used when nothing else is said; empty: none.

  // $TRIREME_CONTEXTS, or trireme/contexts.json where the user's programs keep
  // their configuration.
  static std::string DefaultPath();
  // None when there is no such file. InvalidArgument names one that cannot be
  // understood.
  static absl::StatusOr<Contexts> Load(const std::string& path);
  absl::Status Save(const std::string& path) const;
};

}  // namespace trireme::cli

#endif  // TRIREME_CLIENT_CLI_SESSION_CONTEXTS_H_
