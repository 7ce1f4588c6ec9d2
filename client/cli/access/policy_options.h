// The options --policy and --role, which give a user or a role its policy.
#ifndef TRIREME_CLIENT_CLI_ACCESS_POLICY_OPTIONS_H_
#define TRIREME_CLIENT_CLI_ACCESS_POLICY_OPTIONS_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "client/cli/session/commands.h"

namespace trireme::cli {

struct PolicyOptions {
  std::vector<std::string> roles;
  std::string policy;
};

void AddPolicyOptions(CLI::App* command, PolicyOptions& options);

// The policy in JSON; empty if neither option was given.
absl::StatusOr<std::string> PolicyOf(const PolicyOptions& options);

}  // namespace trireme::cli

#endif  // TRIREME_CLIENT_CLI_ACCESS_POLICY_OPTIONS_H_
