// trireme stream increase-retention-period | decrease-retention-period |
// update-retention
#include <memory>
#include <optional>
#include <string>

#include "absl/strings/str_cat.h"
#include "client/cli/commands.h"
#include "client/cli/format.h"
#include "client/cli/retention_option.h"
#include "client/cli/stream_change.h"
#include "storage/text/time_text.h"

namespace trireme::cli {
namespace {

struct RetentionOptions {
  std::string stream;
  int hours = 0;
  bool wait = false;
};
using Change = absl::Status (client::Client::*)(absl::string_view, int);

void Add(CLI::App& stream, Session& session, const std::string& name,
         const std::string& help, const std::string& example, Change change) {
  const auto options = std::make_shared<RetentionOptions>();
  CLI::App* const app = stream.add_subcommand(name, help);
  app->footer("\nExamples:\n  " + example + "\n");
  app->add_option("STREAM", options->stream, "Name of the stream")->required();
  app->add_option("--hours,--retention-period-hours", options->hours,
                  "New retention period in hours, from 24 to 8760")
      ->required()
      ->check(InRange(kShortestRetentionHours, kLongestRetentionHours));
  app->add_flag("--wait", options->wait,
                "Wait until the stream is ACTIVE again");
  RunWithClient(
      *app, session, [&session, options, change](client::Client& client) {
        return ConcludeChange(session, client, options->stream, options->wait,
                              (client.*change)(options->stream, options->hours),
                              {{"RetentionPeriodHours", options->hours}});
      });
}

int UpdateRetention(Session& session, client::Client& client,
                    const RetentionOptions& options) {
  const auto summary = client.DescribeStreamSummary(options.stream);
  if (!summary.ok()) return session.Fail(summary.status());
  const int before = summary->retention_period_hours();
  // The call is made for an equal period too: it fails during another change.
  const absl::Status status =
      options.hours < before
          ? client.DecreaseRetentionPeriod(options.stream, options.hours)
          : client.IncreaseRetentionPeriod(options.stream, options.hours);
  return ConcludeChange(session, client, options.stream,
                        options.wait || options.hours == before, status,
                        {{"RetentionPeriodHours", options.hours}});
}

void AddUpdateRetention(CLI::App& stream, Session& session) {
  const auto options = std::make_shared<RetentionOptions>();
  CLI::App* const app = stream.add_subcommand(
      "update-retention", "Set a stream's retention period");
  app->footer(R"(
A shorter period makes older records unreadable immediately. A longer period
does not bring back records that have already expired.

Examples:
  trireme stream update-retention orders --retention 7d --wait
)");
  app->add_option("STREAM", options->stream, "Name of the stream")->required();
  AddRetentionOption(*app, options->hours)->required();
  app->add_flag("--wait", options->wait,
                "Wait until the stream is ACTIVE again");
  RunWithClient(*app, session, [&session, options](client::Client& client) {
    return UpdateRetention(session, client, *options);
  });
}

int ParseRetentionHours(const std::string& text) {
  const std::optional<absl::Duration> period = ParseDurationText(text);
  if (!period.has_value()) {
    throw CLI::ValidationError(
        "--retention",
        absl::StrCat("'", text,
                     "' is not a duration with a unit, such as 48h or 7d"));
  }
  const int64_t hours = absl::ToInt64Hours(*period);
  if (hours < kShortestRetentionHours || hours > kLongestRetentionHours ||
      absl::Hours(hours) != *period) {
    throw CLI::ValidationError(
        "--retention",
        absl::StrCat("must be a whole number of hours from 24h to 365d, not ",
                     text));
  }
  return static_cast<int>(hours);
}

}  // namespace

CLI::Option* AddRetentionOption(CLI::App& app, int& hours,
                                const std::string& help_suffix) {
  return app
      .add_option_function<std::string>(
          "--retention",
          [&hours](const std::string& text) {
            hours = ParseRetentionHours(text);
          },
          "How long records are kept, such as 48h or 7d, from 24h to 365d" +
              help_suffix)
      ->type_name("DURATION");
}

void AddRetentionCommands(CLI::App& app, Session& session) {
  CLI::App& stream = *app.get_subcommand("stream");
  AddUpdateRetention(stream, session);
  Add(stream, session, "increase-retention-period",
      "Increase a stream's retention period",
      "trireme stream increase-retention-period orders --hours 168 --wait",
      &client::Client::IncreaseRetentionPeriod);
  Add(stream, session, "decrease-retention-period",
      "Decrease a stream's retention period; older records expire immediately",
      "trireme stream decrease-retention-period orders --hours 24 --wait",
      &client::Client::DecreaseRetentionPeriod);
}

}  // namespace trireme::cli
