#include "client/cli/app.h"

#include <algorithm>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "absl/types/span.h"
#include "client/cli/completion.h"
#include "client/cli/output/exit_code.h"
#include "client/cli/output/format.h"
#include "client/cli/output/standard_output.h"
#include "client/cli/session/commands.h"
#include "client/cli/session/session.h"
#include "client/cli/usage_errors.h"
#include "proto/common/text/help_formatter.h"

namespace trireme::cli {
namespace {

constexpr char kExitCodes[] = R"(
The options above work with every command. Run `trireme COMMAND --help` for the
options of a command.

Exit codes:
  0    Success. Commands that run until Ctrl-C also exit with 0.
  1    The operation or a check failed, or the output could not be written.
  2    The command line or one of its values is invalid.
  3    The stream, shard or other resource does not exist.
  4    No node responded in time.
  5    Only some records were written, or a backup or restore is incomplete.
  130  The command was interrupted.

Examples:
  trireme stream create orders --shards 4 --wait
  trireme put orders --key customer-7 --data '{"total": 12}'
  trireme tail orders --from trim-horizon
  trireme --endpoint a:7420,b:7420,c:7420 cluster status
)";

void AddGlobalOptions(CLI::App& app, Session& session) {
  app.add_option("--endpoint", session.endpoints,
                 "gRPC address of a node: HOST:PORT, or https://HOST:PORT for "
                 "TLS. Give several, separated by commas, for failover "
                 "[default: 127.0.0.1:7420]")
      ->type_name("ADDRESS")
      ->delimiter(',')
      ->allow_extra_args(false)
      ->envname("TRIREME_ENDPOINT");
  app.add_option("--context", session.context,
                 "Saved connection to use; see `trireme context` [default: the "
                 "current context, unless --endpoint is given]")
      ->type_name("NAME")
      ->envname("TRIREME_CONTEXT");
  const auto add_file = [&app](const char* name, std::string& path,
                               const char* help) {
    app.add_option(name, path, help)
        ->type_name("FILE")
        ->check(CLI::ExistingFile);
  };
  add_file("--tls-ca", session.tls_files.ca,
           "Connect with TLS, and verify the nodes with this CA certificate "
           "[default: the context's CA, or else $TRIREME_TLS_CA]");
  add_file("--tls-cert", session.tls_files.certificate,
           "Client certificate, for nodes that require mutual TLS");
  add_file("--tls-key", session.tls_files.key,
           "Private key of the client certificate");
  app.add_option("--output", session.output,
                 "Format of results and errors [default: table]")
      ->check(CLI::IsMember({"table", "json"}));
  AddDurationOption(
      app, "--timeout", session.timeout,
      "Time limit for one call, including retries. A refused connection fails "
      "immediately, and an unresponsive address fails after 5s [default: 30s]");
  app.set_version_flag("--version", TRIREME_VERSION,
                       "Print the version and exit");
}

void AddListAliases(CLI::App& app) {
  for (CLI::App* const group : app.get_subcommands({})) {
    for (CLI::App* const command : group->get_subcommands({})) {
      if (command->get_name() == "list") command->alias("ls");
    }
  }
}

// Whether the words name `queue work`, and not a queue whose name is "work".
bool IsQueueWork(absl::Span<const std::string> words) {
  std::vector<std::string> command;
  for (size_t i = 0; i < words.size() && command.size() < 2; ++i) {
    if (!absl::StartsWith(words[i], "--")) {
      command.push_back(words[i]);
    } else if (!absl::StrContains(words[i], '=')) {
      ++i;  // Every global option has a value.
    }
  }
  return command == std::vector<std::string>{"queue", "work"};
}

// A command that has succeeded still fails if its output was not written.
int CheckOutput(Session& session, int code) {
  const absl::Status written = FlushOutput(session.console().out);
  return code != kExitOk || written.ok() ? code : session.Fail(written);
}

// Removes and returns the words after `--` of `consume` and `queue work`. The
// parser must not see them, because it would split some, such as [a,b].
std::vector<std::string> TakeProgram(std::vector<std::string>& arguments) {
  const auto mark = std::find(arguments.begin(), arguments.end(), "--");
  const bool runs_program =
      std::find(arguments.begin(), mark, "consume") != mark ||
      IsQueueWork(arguments);
  if (!runs_program || mark == arguments.end()) {
    return {};
  }
  std::vector<std::string> program(mark + 1, arguments.end());
  arguments.erase(mark, arguments.end());
  return program;
}

}  // namespace

void RunWithClient(CLI::App& app, Session& session,
                   std::function<int(client::Client&)> run) {
  app.callback([&session, run = std::move(run)] {
    session.command = [&session, run] {
      const auto client = session.client();
      if (!client.ok()) return session.Fail(client.status());
      return run(**client);
    };
  });
}

std::function<std::string(const std::string&)> InRange(uint64_t min,
                                                       uint64_t max) {
  return [min, max](const std::string& text) {
    uint64_t value = 0;
    if (absl::SimpleAtoi(text, &value) && min <= value && value <= max) {
      return std::string();
    }
    return absl::StrCat(
        "must be ", FormatCount(min),
        max == UINT64_MAX ? " or more" : " to " + FormatCount(max), ", not ",
        text);
  };
}

CLI::Option* AddDurationOption(CLI::App& app, const std::string& name,
                               absl::Duration& value, const std::string& help,
                               DurationRange range) {
  return app
      .add_option_function<std::string>(
          name,
          [&value, name, range](const std::string& text) {
            const bool is_allowed_zero =
                range.min == absl::ZeroDuration() &&
                (text == "0" || text == "0s" || text == "0ms");
            const auto parsed =
                is_allowed_zero ? absl::ZeroDuration() : ParseDuration(text);
            if (!parsed.ok()) {
              throw CLI::ValidationError(
                  name, std::string(parsed.status().message()));
            }
            if (*parsed < range.min || *parsed > range.max) {
              throw CLI::ValidationError(
                  name, absl::StrCat("'", text, "' is outside the range of ",
                                     absl::FormatDuration(range.min), " to ",
                                     absl::FormatDuration(range.max)));
            }
            value = *parsed;
          },
          help)
      ->type_name("DURATION");
}

CLI::Option* AddLimitOption(CLI::App& app, uint64_t& value,
                            const std::string& help) {
  return app.add_option("--limit", value, help)
      ->type_name("COUNT")
      ->check([](const std::string& text) {
        const std::string wrong = InRange(1)(text);
        return wrong.empty() ? wrong : wrong + "; omit the option for no limit";
      });
}

CLI::Option* AddFormatOption(CLI::App& app,
                             std::optional<RecordFormat>& format) {
  return app
      .add_option_function<std::string>(
          "--format",
          [&format](const std::string& text) {
            absl::StatusOr<RecordFormat> parsed = RecordFormat::Parse(text);
            if (!parsed.ok()) {
              throw CLI::ValidationError(
                  "--format", std::string(parsed.status().message()));
            }
            format = *std::move(parsed);
          },
          "How to print records: json, raw, or a template such as '%k %s\\n'. "
          "It takes precedence over --output")
      ->type_name("FORMAT");
}

CLI::Option* AddDeaggregateFlag(CLI::App& app, bool& value) {
  return app.add_flag("--deaggregate", value,
                      "Decompress records, and split aggregated records into "
                      "their user records");
}

CLI::Option* AddDecompressAllFlag(CLI::App& app, bool& value) {
  return app.add_flag("--decompress", value,
                      "Decompress every record that is a zstd frame, not only "
                      "those that Trireme's producer has marked as its own");
}

CLI::Option* AddShardOption(CLI::App& app, const std::string& name,
                            std::string& id, const std::string& help) {
  return app
      .add_option_function<std::string>(
          name, [&id](const std::string& text) { id = ParseShardId(text); },
          help + ", such as shardId-000000000003 or 3")
      ->type_name("SHARD")
      ->check([](const std::string& text) {
        return IsShardId(ParseShardId(text))
                   ? std::string()
                   : absl::StrCat(
                         "must be a shard number or a shard ID such as "
                         "shardId-000000000003, not ",
                         text);
      });
}

CLI::Option* AddFromOption(CLI::App& app, std::string& value) {
  return app
      .add_option(
          "--from", value,
          absl::StrCat("Where to start: trim-horizon or earliest (the oldest "
                       "record), latest, a time (RFC 3339, \"2026-11-23 "
                       "17:00\" in UTC, 10m for ten minutes ago, or @UNIX), a "
                       "sequence number, or after:NUMBER [default: ",
                       value, "]"))
      ->type_name("POSITION")
      ->check([](const std::string& text) {
        const auto parsed = ParseFrom(text);
        return parsed.ok() ? std::string()
                           : std::string(parsed.status().message());
      });
}

CLI::Option* AddGroupFromOption(CLI::App& app, std::string& value,
                                const std::string& help) {
  return app
      .add_option(
          "--from", value,
          help +
              ": trim-horizon, latest, or a time (RFC 3339, \"2026-11-23 "
              "17:00\" in UTC, 10m for ten minutes ago, or @UNIX)")
      ->type_name("POSITION")
      ->check([](const std::string& text) -> std::string {
        const auto parsed = ParseFrom(text);
        if (!parsed.ok() || !parsed->sequence_number().empty()) {
          return absl::StrCat("'", text,
                              parsed.ok() ? "' is a sequence number, which "
                                            "applies to one shard only; use "
                                          : "' is not a position; use ",
                              "trim-horizon, latest or a time (", kTimeExamples,
                              ")");
        }
        const absl::Time now = absl::Now();
        if (parsed->has_timestamp() &&
            absl::FromUnixSeconds(parsed->timestamp().seconds()) > now) {
          return absl::StrCat("'", text, "' is in the future; the time now is ",
                              TimeText(now));
        }
        return "";
      });
}

int RunTrireme(std::vector<std::string> arguments, Console& console,
               client::Cancellation& interrupt) {
  Session session(console, interrupt);
  CLI::App app(
      "Work with the streams, consumers and clusters of Trireme, a self-hosted "
      "Kinesis",
      "trireme");
  UseHelpFormatter(app);
  app.fallthrough();  // --output json may stand behind the command too.
  app.require_subcommand(1);
  app.footer(kExitCodes);
  AddGlobalOptions(app, session);
  AddStreamCommands(app, session);
  AddShardCommands(app, session);
  AddReshardCommands(app, session);
  AddRetentionCommands(app, session);
  AddSettingsCommands(app, session);
  AddConsumerCommands(app, session);
  AddGroupCommands(app, session);
  AddConsumeCommand(app, session);
  AddCapacityCommands(app, session);
  AddResourceCommands(app, session);
  AddQueueCommands(app, session);
  AddChannelCommands(app, session);
  AddSchemaCommands(app, session);
  AddAccountCommands(app, session);
  AddPutCommand(app, session);
  AddGetCommand(app, session);
  AddTailCommand(app, session);
  AddSearchCommand(app, session);
  AddClusterCommands(app, session);
  AddKeyCommands(app, session);
  AddRoleCommands(app, session);
  AddAccessCommands(app, session);
  AddContextCommands(app, session);
  AddCertCommands(app, session);
  AddVerifyCommand(app, session);
  AddNodeCommands(app, session);
  AddBalanceCommands(app, session);
  AddCellCommands(app, session);
  AddBackupCommands(app, session);
  AddDebugCommand(app, session);
  AddBenchCommand(app, session);
  AddDemoCommand(app, session);
  AddCompletionCommand(app, session);
  AddVersionCommand(app, session);
  AddListAliases(app);
  if (!arguments.empty() && arguments[0] == kCompleteCommand) {
    PrintCompletions(app, session, absl::MakeSpan(arguments).subspan(1));
    return CheckOutput(session, kExitOk);
  }
  if (!arguments.empty() && arguments[0] == "help") {
    arguments.erase(arguments.begin());
    arguments.emplace_back("--help");
  }
  session.program = TakeProgram(arguments);
  std::reverse(arguments.begin(), arguments.end());  // As CLI11 wants them.
  try {
    app.parse(std::move(arguments));
  } catch (const CLI::Success& asked) {  // For help, or the version.
    return CheckOutput(session, app.exit(asked, console.out, console.err));
  } catch (const CLI::ParseError& error) {
    session.command_name = ParsedCommandName(app);
    return session.FailUsage(ExplainUsageError(app, error));
  }
  session.command_name = ParsedCommandName(app);
  const int code = CheckOutput(session, session.command());
  return code == kExitOk && session.cleanup_failed ? kExitFailed : code;
}

}  // namespace trireme::cli
