// trireme group list | describe | reset | skip | delete
#include <memory>
#include <optional>
#include <sstream>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/time/clock.h"
#include "client/cli/consumers/group_text.h"
#include "client/cli/output/exit_code.h"
#include "client/cli/output/format.h"
#include "client/cli/output/table.h"
#include "client/cli/session/commands.h"
#include "client/cli/session/conclude.h"
#include "client/internal/format/aggregation.h"

namespace trireme::cli {
namespace {

constexpr absl::Duration kWatchPeriod = absl::Seconds(1);
// What fits on most screens.
constexpr size_t kWatchedLeasesMax = 30;
constexpr size_t kResetSequenceDigits = 56;

struct GroupOptions {
  std::string stream;  // Empty: all, of `list`.
  std::string group;
  std::string from;
  std::string sequence_number;
  std::string shard;  // Empty: all, or that of a sequence number.
  std::optional<uint64_t> sub_sequence;
  bool include_children = false;
  bool all = false;
  bool watch = false;
};
using GroupRun = int (*)(Session&, client::Client&, const GroupOptions&);

// --- list ---

struct Row {
  std::string stream;
  v1::ConsumerGroupSummary group;
};

absl::StatusOr<std::vector<Row>> FindGroups(client::Client& client,
                                            const std::string& stream) {
  std::vector<std::string> streams = {stream};
  if (stream.empty()) {
    const auto listed = client.ListStreams();
    if (!listed.ok()) return listed.status();
    streams.clear();
    for (const v1::StreamSummary& one : *listed) {
      streams.push_back(one.stream_name());
    }
  }
  std::vector<Row> rows;
  for (const std::string& name : streams) {
    auto groups = client.ListConsumerGroups(name);
    // Deleted since it was listed.
    if (stream.empty() && absl::IsNotFound(groups.status())) continue;
    if (!groups.ok()) return groups.status();
    for (v1::ConsumerGroupSummary& group : *groups) {
      rows.push_back({name, std::move(group)});
    }
  }
  return rows;
}

int List(Session& session, client::Client& client,
         const GroupOptions& options) {
  const auto rows = FindGroups(client, options.stream);
  if (!rows.ok()) return session.Fail(rows.status());
  if (session.json()) {
    Json all = Json::array();
    for (const auto& [stream, group] : *rows) {
      all.push_back({{"StreamName", stream},
                     {"GroupName", group.group_name()},
                     {"WorkerCount", group.worker_count()},
                     {"LeaseCount", group.lease_count()},
                     {"FreeLeaseCount", group.free_lease_count()}});
    }
    return ShowJson(session, {{"ConsumerGroups", all}});
  }
  Table table({{"STREAM"},
               {"GROUP"},
               {"WORKERS", Align::kRight},
               {"LEASES", Align::kRight},
               {"FREE", Align::kRight}});
  for (const auto& [stream, group] : *rows) {
    table.AddRow({stream, group.group_name(),
                  absl::StrCat(group.worker_count()),
                  absl::StrCat(group.lease_count()),
                  absl::StrCat(group.free_lease_count())});
  }
  return ShowTable(session, table);
}

// --- describe ---

int Describe(Session& session, client::Client& client,
             const GroupOptions& options) {
  const auto group =
      client.DescribeConsumerGroup(options.stream, options.group);
  if (!group.ok()) return session.Fail(group.status());
  Console& console = session.console();
  if (session.json()) {
    console.out
        << Dump({{"ConsumerGroupDescription", ConsumerGroupJson(*group)}}, true)
        << "\n";
  } else {
    PrintGroup(*group,
               {.boxed = console.out_is_terminal, .ended_shards = options.all},
               console.out);
  }
  return kExitOk;
}

// The newest picture in place of the one before, line by line so that nothing
// flickers; elsewhere than on a terminal one after the other.
void Redraw(Console& console, const std::string& picture) {
  if (!console.out_is_terminal) {
    console.out << picture << std::endl;
    return;
  }
  console.out << "\033[H" << absl::StrReplaceAll(picture, {{"\n", "\033[K\n"}})
              << "\033[J" << std::flush;
}

int Watch(Session& session, client::Client& client,
          const GroupOptions& options) {
  Console& console = session.console();
  if (console.out_is_terminal) console.out << "\033[2J";
  do {
    const auto group =
        client.DescribeConsumerGroup(options.stream, options.group);
    if (session.interrupt().cancelled()) break;
    if (!group.ok()) return session.Fail(group.status());
    if (session.json()) {
      console.out << Dump({{"ConsumerGroupDescription",
                            ConsumerGroupJson(*group)}},
                          false)
                  << std::endl;
      continue;
    }
    std::ostringstream picture;
    PrintGroup(*group,
               {.boxed = console.out_is_terminal,
                .ended_shards = options.all,
                .bars = true,
                .leases_max = kWatchedLeasesMax},
               picture);
    Redraw(console, picture.str());
  } while (console.out.good() && session.interrupt().WaitFor(kWatchPeriod));
  return kExitOk;
}

int DescribeOrWatch(Session& session, client::Client& client,
                    const GroupOptions& options) {
  return options.watch ? Watch(session, client, options)
                       : Describe(session, client, options);
}

// --- reset and delete ---

// In full, so that it can be given to --from to undo a reset.
std::string FullCheckpointText(const v1::ShardPosition& position) {
  if (position.sequence_number().empty()) return CheckpointText(position);
  if (position.sub_sequence_number() == client::kWholeRecord)
    return position.sequence_number();
  return absl::StrCat(position.sequence_number(), ", sub-sequence number ",
                      position.sub_sequence_number());
}

int ResetShard(Session& session, client::Client& client,
               const GroupOptions& options, const v1::StartingPosition& from) {
  v1::ResetConsumerGroupShardRequest request;
  request.set_stream_name(options.stream);
  request.set_group_name(options.group);
  request.set_shard_id(options.shard);
  *request.mutable_starting_position() = from;
  request.set_include_children(options.include_children);
  std::string to = StartText(from);
  if (options.sub_sequence.has_value()) {
    request.set_sub_sequence_number(*options.sub_sequence);
    absl::StrAppend(&to, ", sub-sequence number ", *options.sub_sequence);
  }
  const auto reset = client.ResetConsumerGroupShard(request);
  if (!reset.ok()) return session.Fail(reset.status());
  if (reset->checkpoint().kind() == v1::ShardPosition::SHARD_END) {
    to = "the end of the shard";
  }
  std::string text = absl::StrCat(
      "reset ", reset->shard_id(), " of group ", options.group, " on stream ",
      options.stream, " to ", to, "\nprevious checkpoint: ",
      FullCheckpointText(reset->previous_checkpoint()));
  const std::vector<std::string> children(reset->child_shard_ids().begin(),
                                          reset->child_shard_ids().end());
  if (!children.empty()) {
    absl::StrAppend(&text, "\nchild shards that will be read again: ",
                    absl::StrJoin(children, ", "));
  }
  return Conclude(
      session, absl::OkStatus(),
      {{"StreamName", options.stream},
       {"GroupName", options.group},
       {"From", StartText(from)},
       {"ShardId", reset->shard_id()},
       {"Checkpoint", PositionJson(reset->checkpoint())},
       {"PreviousCheckpoint", PositionJson(reset->previous_checkpoint())},
       {"ChildShardIds", children}},
      text);
}

int Reset(Session& session, client::Client& client,
          const GroupOptions& options) {
  const auto from = ParseFrom(options.from);
  if (!from.ok()) return session.Fail(from.status());
  const bool has_number = !from->sequence_number().empty();
  if (options.sub_sequence.has_value() && !has_number) {
    return session.FailUsage(
        "--sub-sequence requires a sequence number in --from");
  }
  if (has_number || !options.shard.empty()) {
    return ResetShard(session, client, options, *from);
  }
  if (options.include_children) {
    return session.FailUsage(
        "--include-children requires --shard, or a sequence number in --from");
  }
  return Conclude(
      session, client.ResetConsumerGroup(options.stream, options.group, *from),
      {{"StreamName", options.stream},
       {"GroupName", options.group},
       {"From", StartText(*from)}},
      absl::StrCat("reset all shards of group ", options.group, " on stream ",
                   options.stream, " to ", StartText(*from)));
}

int Skip(Session& session, client::Client& client,
         const GroupOptions& options) {
  v1::SkipRecordRequest request;
  request.set_stream_name(options.stream);
  request.set_group_name(options.group);
  request.set_sequence_number(options.sequence_number);
  Json json = {{"StreamName", options.stream},
               {"GroupName", options.group},
               {"SequenceNumber", options.sequence_number}};
  if (options.sub_sequence.has_value()) {
    request.set_sub_sequence_number(*options.sub_sequence);
    json["SubSequenceNumber"] = *options.sub_sequence;
  }
  const auto skipped = client.SkipRecord(request);
  if (!skipped.ok()) return session.Fail(skipped.status());
  json["ShardId"] = skipped->shard_id();
  return Conclude(
      session, absl::OkStatus(), json,
      absl::StrCat("group ", options.group, " on stream ", options.stream,
                   " will skip record ", options.sequence_number, " of ",
                   skipped->shard_id()));
}

int Delete(Session& session, client::Client& client,
           const GroupOptions& options) {
  return Conclude(session,
                  client.DeleteConsumerGroup(options.stream, options.group),
                  {{"StreamName", options.stream},
                   {"GroupName", options.group},
                   {"GroupStatus", "DELETED"}},
                  absl::StrCat("deleted group ", options.group, " on stream ",
                               options.stream, " and its checkpoints"));
}

CLI::App* Add(CLI::App& parent, Session& session, const std::string& name,
              const std::string& help, const std::string& examples,
              const std::shared_ptr<GroupOptions>& options, GroupRun run) {
  CLI::App* const app = parent.add_subcommand(name, help);
  app->footer("\nExamples:\n" + examples);
  RunWithClient(*app, session, options, run);
  return app;
}

CLI::App* AddOfOne(CLI::App& parent, Session& session, const std::string& name,
                   const std::string& help, const std::string& examples,
                   const std::shared_ptr<GroupOptions>& options, GroupRun run) {
  CLI::App* const app =
      Add(parent, session, name, help, examples, options, run);
  app->add_option("STREAM", options->stream, "Name of the stream")->required();
  app->add_option("GROUP", options->group, "Name of the consumer group")
      ->required();
  return app;
}

// Returns why `text` is no position to reset to, or nothing.
std::string CheckResetPosition(const std::string& text) {
  const auto from = ParseFrom(text);
  if (!from.ok()) return std::string(from.status().message());
  const size_t digits = from->sequence_number().size();
  if (digits != 0 && digits != kResetSequenceDigits) {
    return absl::StrCat("'", text, "' is not a sequence number, which has ",
                        kResetSequenceDigits,
                        " digits; write a Unix time as @SECONDS");
  }
  const absl::Time now = absl::Now();
  if (absl::FromUnixSeconds(from->timestamp().seconds()) > now) {
    return absl::StrCat("'", text, "' is in the future: it is now ",
                        TimeText(now));
  }
  return "";
}

constexpr char kGroupResetFooter[] = R"(
Stop the group's workers first. With --shard or a sequence number, only that
shard is reset. Otherwise all shards are reset.
See docs/guides/consumer-groups.md.

Examples:
  trireme group reset orders billing --from trim-horizon
  trireme group reset orders billing --from 2h
  trireme group reset orders billing --shard 3 --from latest
  trireme group reset orders billing --from after:$SEQUENCE_NUMBER
  trireme group reset orders billing --shard 0 --from 1h --include-children
)";

void AddSubSequenceOption(CLI::App& app,
                          const std::shared_ptr<GroupOptions>& options,
                          const std::string& naming) {
  app.add_option_function<uint64_t>(
         "--sub-sequence",
         [options](const uint64_t& number) { options->sub_sequence = number; },
         "Sub-sequence number of one user record in the aggregated record "
         "that " +
             naming + " names [default: the whole record]")
      ->type_name("NUMBER")
      ->check(InRange(0));
}

void AddGroupSkip(CLI::App& group, Session& session,
                  const std::shared_ptr<GroupOptions>& options) {
  CLI::App* const skip = AddOfOne(
      group, session, "skip",
      "Let a running consumer group leave out one record",
      "  trireme group skip orders billing $SEQUENCE_NUMBER\n", options, Skip);
  skip->add_option("SEQUENCE_NUMBER", options->sequence_number,
                   "Sequence number of the record")
      ->required();
  AddSubSequenceOption(*skip, options, "SEQUENCE_NUMBER");
}

void AddGroupReset(CLI::App& group, Session& session,
                   const std::shared_ptr<GroupOptions>& options) {
  CLI::App* const reset =
      AddOfOne(group, session, "reset",
               "Move a consumer group's checkpoints to replay or skip records",
               "", options, Reset);
  reset->footer(kGroupResetFooter);
  reset
      ->add_option("--from", options->from,
                   "New position: trim-horizon, latest, a time (RFC 3339, "
                   "\"2026-11-23 17:00\" in UTC, 10m for ten minutes ago, or "
                   "@SECONDS), a sequence number, or after:SEQUENCE_NUMBER")
      ->type_name("POSITION")
      ->check(CheckResetPosition)
      ->required();
  AddShardOption(*reset, "--shard", options->shard, "The only shard to reset");
  AddSubSequenceOption(*reset, options, "--from");
  reset->add_flag(
      "--include-children", options->include_children,
      "Also replay the shard's children and their descendants. Required to "
      "rewind a closed shard whose children the group has started");
}

}  // namespace

void AddGroupCommands(CLI::App& app, Session& session) {
  CLI::App& group = *app.add_subcommand(
      "group", "List, describe, reset and delete consumer groups");
  group.footer(
      "\n"
      "The first worker creates a group: see `trireme consume --help`.\n\n"
      "Examples:\n"
      "  trireme group list orders\n");
  group.require_subcommand(1);
  const auto options = std::make_shared<GroupOptions>();
  Add(group, session, "list", "List consumer groups",
      "  trireme group list\n  trireme group list orders\n", options, List)
      ->add_option("STREAM", options->stream,
                   "Name of the stream [default: all streams]");
  CLI::App* const describe =
      AddOfOne(group, session, "describe",
               "Show a consumer group's workers, leases, checkpoints and lag",
               "  trireme group describe orders billing\n"
               "  trireme group describe orders billing --watch\n",
               options, DescribeOrWatch);
  describe->add_flag(
      "--all", options->all,
      "Include closed shards that the group has read to the end");
  describe->add_flag(
      "--watch", options->watch,
      "Refresh every second until Ctrl-C, with the highest lag first");
  AddGroupReset(group, session, options);
  AddGroupSkip(group, session, options);
  AddOfOne(group, session, "delete",
           "Delete a consumer group that has no workers, and its checkpoints",
           "  trireme group delete orders billing\n", options, Delete);
}

}  // namespace trireme::cli
