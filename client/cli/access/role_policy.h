// Policies for the usual cases, so that nobody has to write JSON to let a
// program put records (docs/reference/policies.md#built-in-policies).
#ifndef TRIREME_CLIENT_CLI_ACCESS_ROLE_POLICY_H_
#define TRIREME_CLIENT_CLI_ACCESS_ROLE_POLICY_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"

namespace trireme::cli {

// `roles`: "admin", "view", and, of a stream whose name may have wildcards,
// "produce:STREAM" and "consume:STREAM"; "consume:STREAM/GROUP" for one
// consumer group; "kcl:APPLICATION" for the tables of a KCL application.
// Errors: InvalidArgument.
absl::StatusOr<std::string> PolicyOfRoles(
    const std::vector<std::string>& roles);

}  // namespace trireme::cli

#endif  // TRIREME_CLIENT_CLI_ACCESS_ROLE_POLICY_H_
