// trireme key create | list | rotate | disable | enable | delete | policy |
// delete-user | generate | token
#include <openssl/rand.h>

#include <memory>
#include <string>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "client/cli/commands.h"
#include "client/cli/conclude.h"
#include "client/cli/policy_options.h"
#include "client/cli/table.h"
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
    session.console().out << Dump({{"AccessKey",
                                    {{"UserName", user},
                                     {"AccessKeyId", key.id},
                                     {"SecretAccessKey", key.secret}}}},
                                  true)
                          << "\n";
    return kExitOk;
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
          "the user ", options.name,
          " is there already, and may do other things: `trireme key policy ",
          options.name,
          "` shows and changes them, and without --role and "
          "--policy he gets one more key"));
    }
    const absl::Status put = PutUser(session, client, options.name, *policy);
    if (!put.ok()) return session.Fail(put);
  }
  const auto key = client.CreateAccessKey(options.name);
  if (absl::IsNotFound(key.status()) && policy->empty()) {
    return session.FailUsage(
        absl::StrCat("there is no user ", options.name,
                     " yet: say what he may do with --role or --policy"));
  }
  if (!key.ok()) return session.Fail(key.status());
  return ShowKey(session, options.name, *key,
                 "the secret is shown this once only");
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
  std::string note = "the secret is shown this once only";
  for (const std::string& id : others) {
    if (options.disable_others) {
      const absl::Status disabled = client.UpdateAccessKey(id, true);
      if (!disabled.ok()) return session.Fail(disabled);
      absl::StrAppend(&note, "; ", id, " is disabled now");
    } else {
      absl::StrAppend(&note,
                      "; once nobody uses it any more: `trireme key "
                      "disable ",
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
      table.AddRow({user.user_name(), key.access_key_id(), status, created});
    }
    if (keys.empty())
      table.AddRow({user.user_name(),
                    user.trust_rules().empty() ? "none" : "none (a role)"});
    json["Users"].push_back({{"UserName", user.user_name()},
                             {"Arn", user.arn()},
                             {"AccessKeys", keys}});
  }
  Console& console = session.console();
  if (session.json()) {
    console.out << Dump(json, true) << "\n";
  } else {
    table.Print(console.out, console.out_is_terminal);
  }
  return kExitOk;
}

template <bool kDisabled>
int SetDisabled(Session& session, client::Client& client,
                const KeyOptions& options) {
  return Conclude(session, client.UpdateAccessKey(options.name, kDisabled),
                  {{"AccessKeyId", options.name}, {"Disabled", kDisabled}},
                  absl::StrCat("access key ", options.name, " is ",
                               kDisabled ? "disabled" : "enabled"));
}

int DeleteKey(Session& session, client::Client& client,
              const KeyOptions& options) {
  return Conclude(session, client.DeleteAccessKey(options.name),
                  {{"AccessKeyId", options.name}},
                  absl::StrCat("access key ", options.name, " is deleted"));
}

int DeleteUser(Session& session, client::Client& client,
               const KeyOptions& options) {
  return Conclude(
      session, client.DeleteUser(options.name), {{"UserName", options.name}},
      absl::StrCat("user ", options.name, " is deleted, with his access keys"));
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
          user.is_root() ? "root may do everything" : user.policy());
    }
    return Conclude(
        session, PutUser(session, client, options.name, *policy),
        {{"UserName", options.name}, {"Policy", *policy}},
        absl::StrCat("user ", options.name, " has this policy now"));
  }
  return session.Fail(
      absl::NotFoundError(absl::StrCat("there is no user ", options.name)));
}

// For the file of a cluster that is still to be formed.
int Generate(Session& session) {
  std::string bytes(35, '\0');
  if (RAND_bytes(reinterpret_cast<unsigned char*>(bytes.data()),
                 static_cast<int>(bytes.size())) != 1) {
    return session.Fail(absl::InternalError("no random numbers are to be had"));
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
        "no access key is known: see `trireme login`, or set "
        "AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY");
  }
  const std::string token =
      client::MakeKeyToken(*key, absl::Now(), options.life);
  return Conclude(session, absl::OkStatus(), {{"Token", token}}, token);
}

}  // namespace

void AddKeyCommands(CLI::App& app, Session& session) {
  CLI::App* const key =
      app.add_subcommand("key", "access keys, and what their users may do");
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
      added->add_option(argument, options->name, "whose, or which")->required();
    }
    RunWithClient(*added, session,
                  [&session, options, run](client::Client& client) {
                    return run(session, client, *options);
                  });
    return added;
  };
  AddPolicyOptions(add("create", "make a key, and its user if he is new",
                       "USER", " ingest --role 'produce:orders*'", Create),
                   options->policy);
  add("list", "show users and the ids of their keys", "", "", ListKeys);
  add("rotate", "make one more key of a user, to take the others' place",
      "USER", " ingest --disable-others", Rotate)
      ->add_flag("--disable-others", options->disable_others,
                 "at once; else they go on until they are disabled");
  add("disable", "refuse calls with a key, everywhere and at once", "KEY-ID",
      " TR...", SetDisabled<true>);
  add("enable", "take them again", "KEY-ID", " TR...", SetDisabled<false>);
  add("delete", "forget a key", "KEY-ID", " TR...", DeleteKey);
  AddPolicyOptions(add("policy", "show or replace what a user may do", "USER",
                       " ingest --policy file://policy.json", UserPolicy),
                   options->policy);
  add("delete-user", "forget a user and his keys", "USER", " ingest",
      DeleteUser);
  AddDurationOption(*add("token",
                         "print a token for other gRPC programs, which send it "
                         "as `authorization: Bearer TOKEN`",
                         "", " --for 10m", Token),
                    "--for", options->life, "how long it is good [default: 1h]",
                    {absl::Seconds(1), kTokenLifeMax});
  CLI::App* const generate = key->add_subcommand(
      "generate", "print a new line for a daemon's file of access keys");
  generate->footer("\nExamples:\n  trireme key generate > access-keys\n");
  generate->callback([&session] {
    session.command = [&session] { return Generate(session); };
  });
}

}  // namespace trireme::cli
