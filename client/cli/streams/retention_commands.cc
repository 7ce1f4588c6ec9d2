// trireme stream increase-retention-period | decrease-retention-period |
// update-retention | trim
#include <memory>
#include <optional>
#include <string>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "client/cli/output/format.h"
#include "client/cli/session/commands.h"
#include "client/cli/session/conclude.h"
#include "client/cli/streams/retention_option.h"
#include "client/cli/streams/stream_change.h"
#include "proto/common/text/byte_size.h"
#include "proto/common/text/time_text.h"

namespace trireme::cli {
namespace {

// In Kinesis.
constexpr int kShortestRetentionHours = 24;
constexpr int kLongestRetentionHours = 8'760;

struct RetentionOptions {
  std::string stream;
  int hours = 0;
  v1::UpdateStreamRetentionRequest change;
  absl::Time before;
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
  const v1::UpdateStreamRetentionRequest& change = options.change;
  if (change.ByteSizeLong() == 0)
    return session.FailUsage("give --retention, --max-size or --when-full");
  const auto summary = client.DescribeStreamSummary(options.stream);
  if (!summary.ok()) return session.Fail(summary.status());
  const absl::Duration current =
      absl::Seconds(summary->retention().period_seconds());
  const bool keeps_period = !change.has_period_seconds() ||
                            absl::Seconds(change.period_seconds()) == current;
  // The call is made for an equal period too: it fails during another change.
  return ConcludeChange(
      session, client, options.stream, options.wait || keeps_period,
      ChangeRetention(client, options.stream, change, current),
      RetentionChangeJson(change));
}

void AddUpdateRetention(CLI::App& stream, Session& session) {
  const auto options = std::make_shared<RetentionOptions>();
  CLI::App* const app = stream.add_subcommand(
      "update-retention", "Set a stream's retention period or size limit");
  app->footer(R"(
A shorter period makes older records unreadable immediately. A longer period
does not bring back records that have already expired.

A size limit, or a period other than 24 or more whole hours, needs the
permission kinesis:UpdateStreamRetention.

Examples:
  trireme stream update-retention orders --retention 7d --wait
  trireme stream update-retention clicks --retention 30m --max-size 20GiB
  trireme stream update-retention orders --max-size 1TiB --when-full reject
)");
  app->add_option("STREAM", options->stream, "Name of the stream")->required();
  AddRetentionOptions(*app, options->change, /*is_creation=*/false);
  app->add_flag("--wait", options->wait,
                "Wait until the stream is ACTIVE again");
  RunWithClient(*app, session, options, UpdateRetention);
}

int Trim(Session& session, client::Client& client,
         const RetentionOptions& options) {
  const auto trimmed = client.TrimStream(options.stream, options.before);
  if (!trimmed.ok()) return session.Fail(trimmed.status());
  const std::string before = FormatTime(trimmed->trimmed_before());
  return Conclude(
      session, absl::OkStatus(),
      {{"StreamName", options.stream}, {"TrimmedBefore", before}},
      absl::StrCat("stream ", options.stream,
                   " now has no records that arrived before ", before));
}

absl::Time ParseTrimTime(const std::string& text) {
  const absl::Time now = absl::Now();
  if (text == "now") return now;
  // "0" would be an age, so a mistake would remove all records.
  const std::optional<absl::Time> time = ParseTimeText(text, now);
  if (time.has_value() && *time != now) return *time;
  throw CLI::ValidationError(
      "--before",
      absl::StrCat("'", text, "' is not a time; give `now`, or a time such as ",
                   kTimeExamples));
}

void AddTrim(CLI::App& stream, Session& session) {
  const auto options = std::make_shared<RetentionOptions>();
  CLI::App* const app = stream.add_subcommand(
      "trim", "Remove the records that arrived before a time");
  app->footer(R"(
The command asks for no confirmation, and it does not wait for readers that are
behind. You can get the records back only from a backup.

Examples:
  trireme stream trim orders --before 2026-11-01
  trireme stream trim orders --before 12h
  trireme stream trim scratch --before now
)");
  app->add_option("STREAM", options->stream, "Name of the stream")->required();
  app->add_option_function<std::string>(
         "--before",
         [options](const std::string& text) {
           options->before = ParseTrimTime(text);
         },
         absl::StrCat("The oldest arrival time to keep: now, ", kTimeExamples))
      ->type_name("TIME")
      ->required();
  RunWithClient(*app, session, options, Trim);
}

int64_t ParseRetentionSeconds(const std::string& text) {
  const std::optional<absl::Duration> period = ParseDurationText(text);
  if (!period.has_value()) {
    throw CLI::ValidationError(
        "--retention",
        absl::StrCat("'", text,
                     "' is not a duration with a unit, such as 48h or 7d"));
  }
  if (*period < absl::Minutes(1) ||
      *period > absl::Hours(kLongestRetentionHours) ||
      *period % absl::Seconds(1) != absl::ZeroDuration()) {
    throw CLI::ValidationError(
        "--retention",
        absl::StrCat("must be a whole number of seconds from 1m to 365d, not ",
                     text));
  }
  return absl::ToInt64Seconds(*period);
}

uint64_t ParseSizeLimit(const std::string& text) {
  constexpr uint64_t kBytesMin = 1u << 20;
  if (text == "none") return 0;
  const std::optional<uint64_t> bytes = ParseByteSize(text);
  if (bytes.value_or(0) >= kBytesMin) return *bytes;
  throw CLI::ValidationError(
      "--max-size", absl::StrCat("must be a size of at least 1MiB, such as "
                                 "500MB or 20GiB, or none, not '",
                                 text, "'"));
}

}  // namespace

void AddRetentionOptions(CLI::App& app,
                         v1::UpdateStreamRetentionRequest& change,
                         bool is_creation) {
  const auto help = [is_creation](const char* text, const char* initial) {
    return is_creation ? absl::StrCat(text, " [default: ", initial, "]")
                       : std::string(text);
  };
  app.add_option_function<std::string>(
         "--retention",
         [&change](const std::string& text) {
           change.set_period_seconds(ParseRetentionSeconds(text));
         },
         help("How long records are kept, such as 30m, 48h or 7d, from 1m to "
              "365d",
              "24h"))
      ->type_name("DURATION");
  app.add_option_function<std::string>(
         "--max-size",
         [&change](const std::string& text) {
           change.set_size_limit_bytes(ParseSizeLimit(text));
         },
         help("Limit of the stream's size before compression, such as 20GiB, "
              "or none",
              "none"))
      ->type_name("SIZE");
  app.add_option_function<std::string>(
         "--when-full",
         [&change](const std::string& text) {
           change.set_when_full(text == "reject" ? v1::REJECT_PUTS
                                                 : v1::DROP_OLDEST);
         },
         help("Whether a stream at its size limit drops its oldest records or "
              "rejects puts",
              "drop-oldest"))
      ->check(CLI::IsMember({"drop-oldest", "reject"}));
}

absl::Status ChangeRetention(client::Client& client, const std::string& stream,
                             v1::UpdateStreamRetentionRequest change,
                             absl::Duration current) {
  const absl::Duration period = absl::Seconds(change.period_seconds());
  const auto hours = static_cast<int>(absl::ToInt64Hours(period));
  if (change.has_size_limit_bytes() ||
      change.when_full() != v1::SIZE_LIMIT_ACTION_UNSPECIFIED ||
      hours < kShortestRetentionHours || absl::Hours(hours) != period) {
    change.set_stream_name(stream);
    return client.UpdateStreamRetention(change);
  }
  return period < current ? client.DecreaseRetentionPeriod(stream, hours)
                          : client.IncreaseRetentionPeriod(stream, hours);
}

Json RetentionChangeJson(const v1::UpdateStreamRetentionRequest& change) {
  Json json = Json::object();
  if (change.has_period_seconds()) {
    const absl::Duration period = absl::Seconds(change.period_seconds());
    const absl::Duration rounded = absl::Ceil(period, absl::Hours(1));
    json["RetentionPeriodHours"] = absl::ToInt64Hours(rounded);
    if (rounded != period)
      json["RetentionPeriodSeconds"] = change.period_seconds();
  }
  if (change.has_size_limit_bytes())
    json["SizeLimitBytes"] = change.size_limit_bytes();
  if (change.when_full() != v1::SIZE_LIMIT_ACTION_UNSPECIFIED)
    json["WhenFull"] = v1::SizeLimitAction_Name(change.when_full());
  return json;
}

std::string RetentionOptionsText(
    const v1::UpdateStreamRetentionRequest& change) {
  std::string text;
  if (change.has_period_seconds())
    text += " --retention " +
            absl::FormatDuration(absl::Seconds(change.period_seconds()));
  if (change.size_limit_bytes() != 0)
    text += " --max-size " + ByteSizeText(change.size_limit_bytes());
  if (change.when_full() == v1::REJECT_PUTS) text += " --when-full reject";
  return text;
}

void AddRetentionCommands(CLI::App& app, Session& session) {
  CLI::App& stream = *app.get_subcommand("stream");
  AddUpdateRetention(stream, session);
  AddTrim(stream, session);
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
