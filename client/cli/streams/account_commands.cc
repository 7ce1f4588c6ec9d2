// trireme account describe-account-settings | update-account-settings
#include <memory>
#include <string>

#include "client/cli/output/format.h"
#include "client/cli/output/table.h"
#include "client/cli/session/commands.h"
#include "client/cli/session/conclude.h"

namespace trireme::cli {
namespace {

using Commitment = v1::MinimumThroughputBillingCommitment;

int Show(Session& session, const absl::StatusOr<Commitment>& commitment) {
  if (!commitment.ok()) return session.Fail(commitment.status());
  Json json{{"Status", Commitment::Status_Name(commitment->status())}};
  if (commitment->has_started_at()) {
    json["StartedAt"] = FormatTime(commitment->started_at());
  }
  if (commitment->has_ended_at()) {
    json["EndedAt"] = FormatTime(commitment->ended_at());
  }
  if (commitment->has_earliest_allowed_end_at()) {
    json["EarliestAllowedEndAt"] =
        FormatTime(commitment->earliest_allowed_end_at());
  }
  if (session.json()) {
    return ShowJson(session, {{"MinimumThroughputBillingCommitment", json}});
  }
  Table table({{"MINIMUM THROUGHPUT BILLING COMMITMENT"}, {"VALUE"}});
  for (const auto& [name, value] : json.items()) {
    table.AddRow({name, value.get<std::string>()});
  }
  return ShowTable(session, table);
}

}  // namespace

void AddAccountCommands(CLI::App& app, Session& session) {
  CLI::App* const account = app.add_subcommand(
      "account", "Show and change the Kinesis account settings");
  account->require_subcommand(1);
  account->footer("\nExamples:\n  trireme account describe-account-settings\n");
  CLI::App* const describe = account->add_subcommand(
      "describe-account-settings", "Show the account settings");
  describe->alias("describe");
  describe->footer(
      "\nExamples:\n  trireme account describe-account-settings\n");
  RunWithClient(*describe, session, [&session](client::Client& client) {
    return Show(session, client.DescribeAccountSettings());
  });
  CLI::App* const update = account->add_subcommand(
      "update-account-settings", "Change the account settings");
  update->alias("update");
  update->footer(
      "\n"
      "Examples:\n"
      "  trireme account update-account-settings \\\n"
      "    --minimum-throughput-billing-commitment ENABLED\n");
  const auto status = std::make_shared<std::string>();
  update
      ->add_option(
          "--minimum-throughput-billing-commitment", *status,
          "Kinesis's On-demand Advantage switch, which bills nothing here. It "
          "allows warm throughput and 50 registered consumers per stream. Once "
          "enabled, it lasts at least 24 hours")
      ->required()
      ->check(CLI::IsMember({"ENABLED", "DISABLED"}));
  RunWithClient(*update, session, [&session, status](client::Client& client) {
    return Show(session, client.UpdateAccountSettings(
                             *status == "ENABLED" ? Commitment::ENABLED
                                                  : Commitment::DISABLED));
  });
}

}  // namespace trireme::cli
