#include "client/cli/access/policy_options.h"

#include "client/cli/access/role_policy.h"
#include "client/cli/session/text_option.h"

namespace trireme::cli {

void AddPolicyOptions(CLI::App* command, PolicyOptions& options) {
  CLI::Option* const policy =
      command
          ->add_option(
              "--policy", options.policy,
              "IAM policy as JSON, or file://PATH to read it from a file")
          ->type_name("JSON");
  command
      ->add_option(
          "--role", options.roles,
          "Built-in policy: admin, view, schemas[:REGISTRY], produce:STREAM, "
          "consume:STREAM[/GROUP], receive:QUEUE, kcl:APPLICATION, "
          "deliver:STREAM, channel:NAME, bucket:BUCKET[/PREFIX], function:NAME "
          "or endpoint:URL. Names may contain "
          "wildcards. May be repeated")
      ->excludes(policy)
      ->allow_extra_args(false);
}

absl::StatusOr<std::string> PolicyOf(const PolicyOptions& options) {
  if (!options.policy.empty()) return ReadTextOption(options.policy);
  if (options.roles.empty()) return std::string();
  return PolicyOfRoles(options.roles);
}

}  // namespace trireme::cli
