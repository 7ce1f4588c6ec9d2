// trireme access close | open | status | simulate
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "client/cli/commands.h"
#include "client/cli/conclude.h"

namespace trireme::cli {
namespace {

int SetMode(Session& session, client::Client& client, v1::AccessMode mode) {
  return Conclude(
      session, client.UpdateAccessMode(mode),
      {{"AccessMode", v1::AccessMode_Name(mode)}},
      mode == v1::CLOSED
          ? "every node asks who calls, on every port"
          : "who shows no access key may do everything, where the nodes' own "
            "configuration does not ask");
}

int ShowMode(Session& session, client::Client& client) {
  const auto users = client.ListUsers();
  if (!users.ok()) return session.Fail(users.status());
  const std::string mode = v1::AccessMode_Name(users->mode());
  return Conclude(
      session, absl::OkStatus(),
      {{"AccessMode", mode}, {"UserCount", users->users_size()}},
      absl::StrCat(
          mode, ", ",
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
  if (is_allowed) return head + "It needs no policy.";
  return head + (decided.decision() == Response::UNREADABLE_POLICY
                     ? "The resource's policy cannot be read."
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
  CLI::App* const simulate = access.add_subcommand(
      "simulate",
      "show whether a call would be allowed, and by which statement");
  simulate->footer(R"(
Examples:
  trireme access simulate ingest kinesis:PutRecords orders
  trireme access simulate worker kinesis:ReceiveQueueRecords work --check
  trireme access simulate app dynamodb:Query app/index/LeaseOwnerToLeaseKeyIndex
)");
  const auto options = std::make_shared<SimulateOptions>();
  v1::SimulateAccessRequest& request = options->request;
  simulate->add_option("USER", *request.mutable_user_name(), "a user or a role")
      ->required();
  simulate
      ->add_option("ACTION", *request.mutable_action(),
                   "such as kinesis:PutRecord")
      ->required();
  simulate
      ->add_option(
          "RESOURCE", *request.mutable_resource(),
          "an ARN, '*', or the name of a stream, queue, channel or table")
      ->required();
  simulate->add_option("--stream", *request.mutable_stream_name(),
                       "for kinesis:CreateQueue, the stream of the new queue");
  simulate->add_option("--source-ip", *request.mutable_source_ip(),
                       "the caller's address");
  simulate
      ->add_option("--tag", options->tags,
                   "KEY=VALUE that the call sets; may be repeated")
      ->allow_extra_args(false);
  simulate->add_flag("--plaintext", options->plaintext,
                     "the call does not use TLS");
  simulate->add_flag("--check", options->check,
                     "exit 1 if the call would be denied");
  RunWithClient(*simulate, session,
                [&session, options](client::Client& client) {
                  return Simulate(session, client, *options);
                });
}

}  // namespace

void AddAccessCommands(CLI::App& app, Session& session) {
  CLI::App* const access = app.add_subcommand(
      "access", "switch authentication on or off, and test policies");
  access->require_subcommand(1);
  access->footer(
      "\nExamples:\n  trireme key create admin --role admin\n"
      "  trireme access close\n");
  CLI::App* const close = access->add_subcommand(
      "close", "from now on every port of every node asks who calls");
  close->footer(
      "\nRefused while nobody could change users afterwards.\n"
      "\nExamples:\n  trireme access close\n");
  RunWithClient(*close, session, [&session](client::Client& client) {
    return SetMode(session, client, v1::CLOSED);
  });
  CLI::App* const open =
      access->add_subcommand("open", "take calls without an access key again");
  open->footer("\nExamples:\n  trireme access open\n");
  RunWithClient(*open, session, [&session](client::Client& client) {
    return SetMode(session, client, v1::OPEN);
  });
  CLI::App* const status = access->add_subcommand("status", "which it is");
  status->footer("\nExamples:\n  trireme access status\n");
  RunWithClient(*status, session, [&session](client::Client& client) {
    return ShowMode(session, client);
  });
  AddSimulateCommand(*access, session);
}

}  // namespace trireme::cli
