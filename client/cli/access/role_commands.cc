// trireme role put | list | delete
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "client/cli/access/policy_options.h"
#include "client/cli/output/table.h"
#include "client/cli/session/commands.h"
#include "client/cli/session/conclude.h"

namespace trireme::cli {
namespace {

struct RoleOptions {
  std::string name;
  PolicyOptions policy;
  std::string issuer;
  std::string audience;
  std::vector<std::string> subjects;
  uint32_t max_session_seconds = 0;
};

int PutRole(Session& session, client::Client& client,
            const RoleOptions& options) {
  const absl::StatusOr<std::string> policy = PolicyOf(options.policy);
  if (!policy.ok()) return session.Fail(policy.status());
  if (policy->empty())
    return session.FailUsage(
        "the role needs permissions; give them with --role or --policy");
  v1::PutRoleRequest request;
  request.set_user_name(options.name);
  request.set_policy(*policy);
  request.set_max_session_duration_seconds(options.max_session_seconds);
  for (const std::string& subject : options.subjects) {
    v1::TrustRule& rule = *request.add_trust_rules();
    rule.set_issuer(options.issuer);
    rule.set_audience(options.audience);
    rule.set_subject(subject);
  }
  const auto put = client.PutRole(request);
  const std::string arn = put.ok() ? put->role_arn() : "";
  return Conclude(session, ShowWarnings(session, put),
                  {{"RoleName", options.name}, {"Arn", arn}}, arn);
}

int ListRoles(Session& session, client::Client& client) {
  const auto users = client.ListUsers();
  if (!users.ok()) return session.Fail(users.status());
  Json roles = Json::array();
  Table table({{"ROLE"}, {"ISSUER"}, {"AUDIENCE"}, {"SUBJECT"}});
  for (const v1::User& user : users->users()) {
    Json rules = Json::array();
    for (const v1::TrustRule& rule : user.trust_rules()) {
      rules.push_back({{"Issuer", rule.issuer()},
                       {"Audience", rule.audience()},
                       {"Subject", rule.subject()}});
      table.AddRow(
          {user.user_name(), rule.issuer(), rule.audience(), rule.subject()});
    }
    if (rules.empty()) continue;
    roles.push_back(
        {{"RoleName", user.user_name()},
         {"Arn", user.arn()},
         {"TrustRules", rules},
         {"Policy", user.policy()},
         {"MaxSessionDuration", user.max_session_duration_seconds()}});
  }
  if (session.json()) return ShowJson(session, {{"Roles", roles}});
  return ShowTable(session, table);
}

int DeleteRole(Session& session, client::Client& client,
               const std::string& name) {
  const auto users = client.ListUsers();
  if (!users.ok()) return session.Fail(users.status());
  for (const v1::User& user : users->users()) {
    if (user.user_name() != name || user.trust_rules().empty()) continue;
    return Conclude(
        session, client.DeleteUser(name), {{"RoleName", name}},
        absl::StrCat("deleted role ", name, " and ended its sessions"));
  }
  return session.Fail(absl::NotFoundError(
      absl::StrCat("role '", name,
                   "' does not exist; `trireme role list` lists the roles")));
}

}  // namespace

void AddRoleCommands(CLI::App& app, Session& session) {
  CLI::App* const role =
      app.add_subcommand("role",
                         "Manage roles, which exchange OpenID Connect tokens "
                         "for temporary credentials");
  role->require_subcommand(1);
  role->footer("\nExamples:\n  trireme role list\n");
  const auto options = std::make_shared<RoleOptions>();

  CLI::App* const put = role->add_subcommand(
      "put", "Create a role, or replace its policy and trust rules");
  put->footer(R"(
The issuer must be in `oidc_issuers` of every node's configuration. The command
prints the role's ARN, which clients use as AWS_ROLE_ARN.

Examples:
  trireme role put ingest --role produce:orders \
    --issuer https://kubernetes.default.svc.cluster.local --audience trireme \
    --subject system:serviceaccount:shop:ingest
)");
  put->add_option("ROLE", options->name, "Name of the role")->required();
  AddPolicyOptions(put, options->policy);
  put->add_option("--issuer", options->issuer,
                  "Issuer that a token must have (its iss claim)")
      ->required();
  put->add_option("--audience", options->audience,
                  "Audience that a token must have (its aud claim)")
      ->required();
  put->add_option("--subject", options->subjects,
                  "Subject that a token must have (its sub claim). May contain "
                  "wildcards, and may be repeated")
      ->required()
      ->allow_extra_args(false);
  put->add_option("--max-session-duration", options->max_session_seconds,
                  "Longest session in seconds, from 900 to 43200. Without it, "
                  "a role keeps its value, which starts at 3600")
      ->check(InRange(900, 43'200));
  RunWithClient(*put, session, options, PutRole);

  CLI::App* const list =
      role->add_subcommand("list", "List roles and their trust rules");
  list->footer("\nExamples:\n  trireme role list\n");
  RunWithClient(*list, session, [&session](client::Client& client) {
    return ListRoles(session, client);
  });

  CLI::App* const remove =
      role->add_subcommand("delete", "Delete a role and end its sessions");
  remove->footer("\nExamples:\n  trireme role delete ingest\n");
  remove->add_option("ROLE", options->name, "Name of the role")->required();
  RunWithClient(*remove, session, [&session, options](client::Client& client) {
    return DeleteRole(session, client, options->name);
  });
}

}  // namespace trireme::cli
