// trireme backup list | prune
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/time/clock.h"
#include "client/cli/backup/backup_meter.h"
#include "client/cli/output/table.h"
#include "client/cli/session/commands.h"
#include "client/cli/session/conclude.h"
#include "storage/backup/backup_prune.h"
#include "storage/backup/run_choice.h"

namespace trireme::cli {
namespace {

struct ListRunsOptions {
  std::string place;
  bool with_streams = false;
  std::string stream;  // Empty: the runs of any.
};

Json StreamsJson(const std::vector<StreamInRun>& streams) {
  Json json = Json::array();
  for (const StreamInRun& stream : streams) {
    json.push_back({{"StreamName", stream.name},
                    {"Created", TimeText(stream.created)},
                    {"HasRecords", stream.has_records}});
  }
  return json;
}

// With a filter, the creation time tells streams of one name apart.
std::string StreamsText(const std::vector<StreamInRun>& streams,
                        bool is_filtered) {
  return absl::StrJoin(
      streams, ", ", [&](std::string* out, const StreamInRun& stream) {
        absl::StrAppend(
            out, stream.name,
            is_filtered ? " created " + TimeText(stream.created) : "",
            stream.has_records ? "" : " (empty)");
      });
}

int ListRuns(Session& session, const ListRunsOptions& options) {
  const absl::StatusOr<OpenedBackup> backup = OpenBackup(options.place);
  if (!backup.ok()) return session.Fail(backup.status());
  const bool is_filtered = !options.stream.empty();
  const bool with_streams = options.with_streams || is_filtered;
  std::vector<Table::Column> columns = {
      {"RUN"}, {"STARTED (UTC)"}, {"SIZE", Align::kRight}};
  if (with_streams) columns.push_back({"STREAMS"});
  Table table(columns);
  Json runs = Json::array();
  for (size_t i = 0; i < backup->index.runs.size(); ++i) {
    const BackupRun& run = backup->index.runs[i];
    std::vector<std::string> row = {run.name, TimeText(run.started()),
                                    FormatBytes(run.bytes())};
    Json json{{"Run", run.name},
              {"Started", TimeText(run.started())},
              {"Bytes", run.bytes()},
              {"Salvaged", run.is_salvaged}};
    if (with_streams) {
      absl::StatusOr<std::vector<StreamInRun>> streams =
          StreamsOfRun(*backup, i);
      if (!streams.ok()) return session.Fail(streams.status());
      std::erase_if(*streams, [&](const StreamInRun& stream) {
        return is_filtered && stream.name != options.stream;
      });
      if (is_filtered && streams->empty()) continue;
      row.push_back(StreamsText(*streams, is_filtered));
      json["Streams"] = StreamsJson(*streams);
    }
    table.AddRow(std::move(row));
    runs.push_back(std::move(json));
  }
  if (runs.empty())
    Warn(session, "no run contains a stream named '" + options.stream + "'");
  if (session.json())
    return ShowJson(session,
                    {{"Cluster", backup->index.cluster}, {"Runs", runs}});
  return ShowTable(session, table);
}

struct PruneOptions {
  std::string place;
  absl::Duration keep;
  bool is_dry_run = false;
};

uint64_t BytesOf(const BackupIndex& index) {
  uint64_t bytes = 0;
  for (const BackupRun& run : index.runs) bytes += run.bytes();
  return bytes;
}

int PruneRuns(Session& session, const PruneOptions& options) {
  absl::StatusOr<OpenedBackup> backup = OpenBackup(options.place);
  if (!backup.ok()) return session.Fail(backup.status());
  const BackupIndex& index = backup->index;
  const absl::Time now = absl::Now();
  const size_t count = CountRunsBefore(index, now - options.keep);
  std::vector<std::string> names;
  names.reserve(count);
  for (size_t i = 0; i < count; ++i) names.push_back(index.runs[i].name);
  const std::string oldest = index.runs[count].name;
  const uint64_t before = BytesOf(index);
  BackupMeter meter(session, "rewriting", 0, &*backup);
  const absl::Status pruned =
      options.is_dry_run ? absl::OkStatus() : PruneBackup(&*backup, count, now);
  meter.Finish();
  const int code = Conclude(
      session, TracesRemain(pruned) ? absl::OkStatus() : pruned,
      {{"RemovedRuns", names},
       {"OldestRun", oldest},
       {"BytesBefore", before},
       {"Bytes", BytesOf(index)},
       {"DryRun", options.is_dry_run}},
      absl::StrCat(
          options.is_dry_run ? "would remove " : "removed ",
          Counted(count, "run"), " from before ", TimeText(now - options.keep),
          "; the oldest remaining run is ", oldest,
          options.is_dry_run ? ""
                             : absl::StrCat("; the backup's size went from ",
                                            FormatBytes(before), " to ",
                                            FormatBytes(BytesOf(index)))));
  if (!TracesRemain(pruned)) return code;
  session.Fail(absl::FailedPreconditionError(
      absl::StrCat("the backup is pruned, but ", pruned.message(),
                   "; then run this command again")));
  return kExitPartial;
}

}  // namespace

void AddBackupRunCommands(CLI::App& backup, Session& session) {
  CLI::App* const list =
      backup.add_subcommand("list", "List the runs of a backup, oldest first");
  list->footer(
      "\nExamples:\n  trireme backup list /mnt/backup\n"
      "  trireme backup list /mnt/backup --stream orders\n");
  const auto listed = std::make_shared<ListRunsOptions>();
  list->add_option("LOCATION", listed->place,
                   "Location of the backup: a directory or s3://BUCKET/PREFIX")
      ->required();
  list->add_flag("--streams", listed->with_streams,
                 "Also list the streams in each run");
  list->add_option("--stream", listed->stream,
                   "List only the runs that contain this stream");
  RunWithoutClient(*list, session, listed, ListRuns);

  CLI::App* const prune =
      backup.add_subcommand("prune", "Remove old runs from a backup");
  prune->footer(R"(
The newest run is always kept. The oldest remaining run is rewritten to include
the records that it needs from the removed runs, so LOCATION needs free space
for them. A concurrent `trireme backup create` fails.

In a bucket with versioning, the command also deletes the versions of removed
objects. Exit code 5 means that the bucket still keeps some.

Examples:
  trireme backup prune /mnt/backup --keep 30d
)");
  const auto pruned = std::make_shared<PruneOptions>();
  prune
      ->add_option("LOCATION", pruned->place,
                   "Location of the backup: a directory or s3://BUCKET/PREFIX")
      ->required();
  AddDurationOption(*prune, "--keep", pruned->keep,
                    "Age of the oldest runs to keep, such as 30d or 12h")
      ->check([](const std::string& text) {
        const bool has_unit = !text.empty() && absl::ascii_isalpha(text.back());
        return has_unit ? ""
                        : "'" + text + "' needs a unit, such as 30d or 12h";
      })
      ->required();
  prune->add_flag("--dry-run", pruned->is_dry_run,
                  "Show what would be removed without removing it");
  RunWithoutClient(*prune, session, pruned, PruneRuns);
}

}  // namespace trireme::cli
