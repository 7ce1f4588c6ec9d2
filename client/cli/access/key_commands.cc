// trireme key create | list | rotate | disable | enable | delete | policy |
// delete-user | generate | token
#include <openssl/rand.h>

#include <memory>
#include <string>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/time/clock.h"
#include "client/cli/access/policy_options.h"
#include "client/cli/output/table.h"
#include "client/cli/session/commands.h"
#include "client/cli/session/conclude.h"
#include "client/status_macros.h"

namespace trireme::cli {
namespace {

constexpr absl::Duration kTokenLifeMax = absl::Hours(12);

struct KeyOptions {
  std::string name;  // A user's, or the id of a key.
  PolicyOptions policy;
  bool disable_others = false;
  absl::Duration life = absl::Hours(1);
};
using KeyRun = int (*)(Session&, client::Client&, const KeyOptions&);

absl::Status PutUser(Session& session, client::Client& client,
                     const std::string& name, const std::string& policy) {
  v1::PutUserRequest request;
  request.set_user_name(name);
  request.set_policy(policy);
  return ShowWarnings(session, client.PutUser(request));
}

// Lines that a shell can read.
int ShowKey(Session& session, const std::string& user,
            const client::AccessKey& key, const std::string& note) {
  if (session.json()) {
    return ShowJson(session, {{"AccessKey",
                               {{"UserName", user},
                                {"AccessKeyId", key.id},
                                {"SecretAccessKey", key.secret}}}});
  }
  session.console().out << "export AWS_ACCESS_KEY_ID=" << key.id << "\n"
                        << "export AWS_SECRET_ACCESS_KEY=" << key.secret
                        << "\n";
  session.console().err << note << "\n";
  return kExitOk;
}

int Create(Session& session, client::Client& client,
           const KeyOptions& options) {
  const absl::StatusOr<std::string> policy = PolicyOf(options.policy);
  if (!policy.ok()) return session.Fail(policy.status());
  if (!policy->empty()) {
    const auto users = client.ListUsers();
    if (!users.ok()) return session.Fail(users.status());
    for (const v1::User& user : users->users()) {
      if (user.user_name() != options.name || user.policy() == *policy) {
        continue;
      }
      return session.FailUsage(absl::StrCat(
          "user '", options.name,
          "' already exists with a different policy; change it with `trireme "
          "key policy ",
          options.name, "`, or omit --role and --policy to add another key"));
    }
    const absl::Status put = PutUser(session, client, options.name, *policy);
    if (!put.ok()) return session.Fail(put);
  }
  const auto key = client.CreateAccessKey(options.name);
  if (absl::IsNotFound(key.status()) && policy->empty()) {
    return session.FailUsage(
        absl::StrCat("user '", options.name,
                     "' does not exist; to create it, give its permissions "
                     "with --role or --policy"));
  }
  if (!key.ok()) return session.Fail(key.status());
  return ShowKey(session, options.name, *key,
                 "save the secret now, because it cannot be shown again");
}

int Rotate(Session& session, client::Client& client,
           const KeyOptions& options) {
  const auto users = client.ListUsers();
  if (!users.ok()) return session.Fail(users.status());
  const auto key = client.CreateAccessKey(options.name);
  if (!key.ok()) return session.Fail(key.status());
  std::vector<std::string> others;
  for (const v1::User& user : users->users()) {
    if (user.user_name() != options.name) continue;
    for (const v1::AccessKey& old : user.access_keys()) {
      if (!old.disabled()) others.push_back(old.access_key_id());
    }
  }
  std::string note = "save the secret now, because it cannot be shown again";
  for (const std::string& id : others) {
    if (options.disable_others) {
      const absl::Status disabled = client.UpdateAccessKey(id, true);
      if (!disabled.ok()) return session.Fail(disabled);
      absl::StrAppend(&note, "; disabled the old key ", id);
    } else {
      absl::StrAppend(&note,
                      "; when clients have switched to the new key, run "
                      "`trireme key disable ",
                      id, "`");
    }
  }
  return ShowKey(session, options.name, *key, note);
}

int ListKeys(Session& session, client::Client& client,
             const KeyOptions& /*options*/) {
  const auto users = client.ListUsers();
  if (!users.ok()) return session.Fail(users.status());
  Json json{{"Users", Json::array()}};
  Table table({{"USER"}, {"ACCESS KEY"}, {"STATUS"}, {"CREATED"}});
  for (const v1::User& user : users->users()) {
    Json keys = Json::array();
    for (const v1::AccessKey& key : user.access_keys()) {
      const std::string status = key.disabled() ? "disabled" : "active";
      const std::string created =
          key.has_created() ? FormatTime(key.created()) : "in a file";
      keys.push_back({{"AccessKeyId", key.access_key_id()},
                      {"Status", status},
                      {"Created", created}});
      table.AddRow({user.user_name(), key.access_key_id(), status,
                    key.has_created() ? created : "(access_keys file)"});
    }
    if (keys.empty())
      table.AddRow({user.user_name(),
                    user.trust_rules().empty() ? "none" : "none (role)"});
    json["Users"].push_back({{"UserName", user.user_name()},
                             {"Arn", user.arn()},
                             {"AccessKeys", keys}});
  }
  if (session.json()) return ShowJson(session, json);
  return ShowTable(session, table);
}

template <bool kDisabled>
int SetDisabled(Session& session, client::Client& client,
                const KeyOptions& options) {
  return Conclude(session, client.UpdateAccessKey(options.name, kDisabled),
                  {{"AccessKeyId", options.name}, {"Disabled", kDisabled}},
                  absl::StrCat(kDisabled ? "disabled" : "enabled",
                               " access key ", options.name));
}

int DeleteKey(Session& session, client::Client& client,
              const KeyOptions& options) {
  return Conclude(session, client.DeleteAccessKey(options.name),
                  {{"AccessKeyId", options.name}},
                  absl::StrCat("deleted access key ", options.name));
}

int DeleteUser(Session& session, client::Client& client,
               const KeyOptions& options) {
  return Conclude(
      session, client.DeleteUser(options.name), {{"UserName", options.name}},
      absl::StrCat("deleted user ", options.name, " and its access keys"));
}

// Shows it, or replaces it when another one is given.
int UserPolicy(Session& session, client::Client& client,
               const KeyOptions& options) {
  const absl::StatusOr<std::string> policy = PolicyOf(options.policy);
  if (!policy.ok()) return session.Fail(policy.status());
  const auto users = client.ListUsers();
  if (!users.ok()) return session.Fail(users.status());
  for (const v1::User& user : users->users()) {
    if (user.user_name() != options.name) continue;
    if (policy->empty()) {
      return Conclude(
          session, absl::OkStatus(), {{"Policy", user.policy()}},
          user.is_root() ? "root has all permissions" : user.policy());
    }
    return Conclude(session, PutUser(session, client, options.name, *policy),
                    {{"UserName", options.name}, {"Policy", *policy}},
                    absl::StrCat("replaced the policy of user ", options.name));
  }
  return session.Fail(absl::NotFoundError(
      absl::StrCat("user '", options.name,
                   "' does not exist; `trireme key list` lists the users")));
}

// For the file of a cluster that is still to be formed.
int Generate(Session& session) {
  std::string bytes(35, '\0');
  if (RAND_bytes(reinterpret_cast<unsigned char*>(bytes.data()),
                 static_cast<int>(bytes.size())) != 1) {
    return session.Fail(absl::InternalError(
        "cannot generate a key: OpenSSL's random number generator failed"));
  }
  const std::string id =
      "TR" + absl::AsciiStrToUpper(absl::BytesToHexString(bytes.substr(0, 9)));
  const std::string secret = absl::WebSafeBase64Escape(bytes.substr(9));
  return Conclude(session, absl::OkStatus(),
                  {{"AccessKeyId", id}, {"SecretAccessKey", secret}},
                  absl::StrCat(id, " ", secret));
}

int Token(Session& session, client::Client& client, const KeyOptions& options) {
  const auto& key = client.options().access_key;
  if (!key.has_value()) {
    return session.FailUsage(
        "cannot create a token without an access key; run `trireme login`, or "
        "set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY");
  }
  const std::string token =
      client::MakeKeyToken(*key, absl::Now(), options.life);
  return Conclude(session, absl::OkStatus(), {{"Token", token}}, token);
}

void AddGenerateKeyCommand(CLI::App& key, Session& session) {
  CLI::App* const generate = key.add_subcommand(
      "generate", "Generate a root key for the nodes' `access_keys` file");
  generate->footer(R"(
The command prints one line with an ID and a secret, and does not contact a
cluster. The keys in the `access_keys` file have all permissions.

Examples:
  (umask 077; trireme key generate > access-keys)
)");
  generate->callback([&session] {
    session.command = [&session] { return Generate(session); };
  });
}

}  // namespace

void AddKeyCommands(CLI::App& app, Session& session) {
  CLI::App* const key = app.add_subcommand(
      "key", "Manage users, their access keys and their policies");
  key->require_subcommand(1);
  key->footer(
      "\nExamples:\n  trireme key create ingest --role 'produce:orders*'\n"
      "  trireme key list\n");
  const auto options = std::make_shared<KeyOptions>();
  const auto add = [&, options](const char* name, const char* help,
                                const char* argument, const char* example,
                                KeyRun run) {
    CLI::App* const added = key->add_subcommand(name, help);
    added->footer(
        absl::StrCat("\nExamples:\n  trireme key ", name, example, "\n"));
    if (*argument != '\0') {
      const bool is_user = absl::string_view(argument) == "USER";
      added
          ->add_option(argument, options->name,
                       is_user ? "Name of the user" : "ID of the access key")
          ->required();
    }
    RunWithClient(*added, session, options, run);
    return added;
  };
  AddPolicyOptions(add("create", "Create an access key, and its user if needed",
                       "USER", " ingest --role 'produce:orders*'", Create),
                   options->policy);
  add("list", "List users and their access key IDs", "", "", ListKeys);
  add("rotate", "Create a new access key to replace a user's keys", "USER",
      " ingest --disable-others", Rotate)
      ->add_flag("--disable-others", options->disable_others,
                 "Disable the old keys now. Otherwise they work until you "
                 "disable them");
  add("disable", "Disable an access key on all nodes", "KEY-ID",
      " TR4F0C9A21D7B36E58C1", SetDisabled<true>);
  add("enable", "Enable a disabled access key", "KEY-ID",
      " TR4F0C9A21D7B36E58C1", SetDisabled<false>);
  add("delete", "Delete an access key", "KEY-ID", " TR4F0C9A21D7B36E58C1",
      DeleteKey);
  AddPolicyOptions(add("policy", "Show or replace a user's policy", "USER",
                       " ingest --policy file://policy.json", UserPolicy),
                   options->policy);
  add("delete-user", "Delete a user and its access keys", "USER", " ingest",
      DeleteUser);
  AddDurationOption(*add("token",
                         "Print a token that a gRPC client can send as "
                         "`authorization: Bearer TOKEN`",
                         "", " --duration 10m", Token),
                    "--duration,--for", options->life,
                    "Lifetime of the token, up to 12h [default: 1h]",
                    {absl::Seconds(1), kTokenLifeMax});
  AddGenerateKeyCommand(*key, session);
}

}  // namespace trireme::cli
