// trireme auth enable | disable | status | simulate
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "client/cli/session/commands.h"
#include "client/cli/session/conclude.h"

namespace trireme::cli {
namespace {

int SetMode(Session& session, client::Client& client, v1::AccessMode mode) {
  return Conclude(
      session, client.UpdateAccessMode(mode),
      {{"AccessMode", v1::AccessMode_Name(mode)}},
      mode == v1::CLOSED
          ? "authentication is enabled on every port of every node"
          : "authentication is disabled: unauthenticated clients have full "
            "access, except where a node's configuration requires access keys");
}

int ShowMode(Session& session, client::Client& client) {
  const auto users = client.ListUsers();
  if (!users.ok()) return session.Fail(users.status());
  const std::string mode = v1::AccessMode_Name(users->mode());
  return Conclude(
      session, absl::OkStatus(),
      {{"AccessMode", mode}, {"UserCount", users->users_size()}},
      absl::StrCat(
          "authentication is ",
          users->mode() == v1::CLOSED ? "enabled" : "disabled", ", ",
          Counted(static_cast<uint64_t>(users->users_size()), "user")));
}

struct SimulateOptions {
  v1::SimulateAccessRequest request;
  std::vector<std::string> tags;
  bool plaintext = false;
  bool check = false;
};

std::string DecisionText(const v1::SimulateAccessResponse& decided) {
  using Response = v1::SimulateAccessResponse;
  const bool is_allowed = decided.decision() == Response::ALLOW;
  const std::string head =
      absl::StrCat(is_allowed ? "allowed: " : "denied: ", decided.action(),
                   " on ", decided.resource(), "\n");
  if (!decided.statement().empty()) {
    return absl::StrCat(
        head, "Statement[", decided.statement_index(), "] of the policy of ",
        decided.policy_of(), is_allowed ? " allows" : " denies", " it:\n",
        Dump(Json::parse(decided.statement(), nullptr, false), true));
  }
  if (is_allowed) return head + "No policy is needed to allow it.";
  return head + (decided.decision() == Response::UNREADABLE_POLICY
                     ? "The resource policy cannot be parsed."
                     : "No statement allows it.");
}

int Simulate(Session& session, client::Client& client,
             const SimulateOptions& options) {
  v1::SimulateAccessRequest request = options.request;
  request.set_plaintext(options.plaintext);
  for (const std::string& tag : options.tags) {
    const std::pair<std::string, std::string> parts =
        absl::StrSplit(tag, absl::MaxSplits('=', 1));
    (*request.mutable_request_tags())[parts.first] = parts.second;
  }
  const auto decided = client.SimulateAccess(request);
  if (!decided.ok()) return session.Fail(decided.status());
  const bool is_allowed =
      decided->decision() == v1::SimulateAccessResponse::ALLOW;
  Json json = {{"Allowed", is_allowed},
               {"Decision",
                v1::SimulateAccessResponse::Decision_Name(decided->decision())},
               {"Action", decided->action()},
               {"Resource", decided->resource()}};
  if (!decided->statement().empty()) {
    json["PolicyOf"] = decided->policy_of();
    json["StatementIndex"] = decided->statement_index();
    json["Statement"] = Json::parse(decided->statement(), nullptr, false);
  }
  const int code =
      Conclude(session, absl::OkStatus(), json, DecisionText(*decided));
  return options.check && !is_allowed ? kExitFailed : code;
}

void AddSimulateCommand(CLI::App& access, Session& session) {
  CLI::App* const simulate =
      access.add_subcommand("simulate",
                            "Show whether a call would be allowed, and which "
                            "policy statement decides");
  simulate->footer(R"(
Examples:
  trireme auth simulate ingest kinesis:PutRecords orders
  trireme auth simulate worker kinesis:ReceiveQueueRecords work --check
  trireme auth simulate billing trireme:JoinConsumerGroup orders/billing
  trireme auth simulate app dynamodb:Query app/index/LeaseOwnerToLeaseKeyIndex
)");
  const auto options = std::make_shared<SimulateOptions>();
  v1::SimulateAccessRequest& request = options->request;
  simulate
      ->add_option("USER", *request.mutable_user_name(),
                   "Name of the user or role")
      ->required();
  simulate
      ->add_option("ACTION", *request.mutable_action(),
                   "Action to test, such as kinesis:PutRecord")
      ->required();
  simulate
      ->add_option(
          "RESOURCE", *request.mutable_resource(),
          "An ARN, '*', the name of a stream, queue, channel or table, or "
          "STREAM/GROUP")
      ->required();
  simulate->add_option("--stream", *request.mutable_stream_name(),
                       "Stream of the new queue, for kinesis:CreateQueue");
  simulate->add_option("--source-ip", *request.mutable_source_ip(),
                       "IP address of the caller");
  simulate
      ->add_option("--tag", options->tags,
                   "Tag that the call sets, as KEY=VALUE. May be repeated")
      ->allow_extra_args(false);
  simulate->add_flag("--plaintext", options->plaintext,
                     "Simulate a call without TLS");
  simulate->add_flag("--check", options->check,
                     "Exit with 1 if the call would be denied");
  RunWithClient(*simulate, session, options, Simulate);
}

}  // namespace

void AddAccessCommands(CLI::App& app, Session& session) {
  CLI::App* const access = app.add_subcommand(
      "auth", "Enable or disable authentication, and test policies");
  access->alias("access");
  access->require_subcommand(1);
  access->footer(R"(
Examples:
  trireme key create admin --role admin
  trireme auth enable
)");
  CLI::App* const close = access->add_subcommand(
      "enable", "Require authentication on every port of every node");
  close->alias("close");
  close->footer(R"(
Create an administrator's access key first. To prevent a lockout, the command
fails if nobody would be able to manage users afterwards.

Examples:
  trireme key create admin --role admin
  trireme auth enable
)");
  RunWithClient(*close, session, [&session](client::Client& client) {
    return SetMode(session, client, v1::CLOSED);
  });
  CLI::App* const open = access->add_subcommand(
      "disable", "Give unauthenticated clients full access");
  open->alias("open");
  open->footer(R"(
Any client that can reach a node can then read, write and delete everything.
A node with `access_keys` in its configuration still requires authentication,
and enables it again for the whole cluster when it restarts.

Examples:
  trireme auth disable
)");
  RunWithClient(*open, session, [&session](client::Client& client) {
    return SetMode(session, client, v1::OPEN);
  });
  CLI::App* const status = access->add_subcommand(
      "status", "Show whether authentication is enabled");
  status->footer("\nExamples:\n  trireme auth status\n");
  RunWithClient(*status, session, [&session](client::Client& client) {
    return ShowMode(session, client);
  });
  AddSimulateCommand(*access, session);
}

}  // namespace trireme::cli
