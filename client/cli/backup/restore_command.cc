// trireme backup restore
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/time/clock.h"
#include "client/cli/backup/backup_meter.h"
#include "client/cli/session/commands.h"
#include "client/cli/session/conclude.h"
#include "client/status_macros.h"
#include "proto/common/text/time_text.h"
#include "storage/backup/restore_point.h"
#include "storage/backup/run_choice.h"

namespace trireme::cli {
namespace {

using RestoredReaders = google::protobuf::RepeatedPtrField<v1::RestoredReader>;

struct RestoreOptions {
  std::string place;
  RunChoice run;
  v1::RestoreStreamRequest request;
};

absl::StatusOr<RestorePoint> LoadStream(const OpenedBackup* backup,
                                        const StreamInRun& stream) {
  CLIENT_ASSIGN_OR_RETURN(const KeyWrappings wrappings,
                          KeyWrappings::Read(*backup, stream.run));
  CLIENT_ASSIGN_OR_RETURN(RestorePoint point,
                          RestorePoint::Load(backup, stream.run, wrappings));
  CLIENT_RETURN_IF_ERROR(point.PrepareStream(stream.id));
  return point;
}

absl::Status SendGroup(RestorePoint& point, GroupId group,
                       client::Client::ChunkTaker take) {
  bool has_ended = false;
  const auto send = [&](absl::string_view chunk) {
    has_ended = !take(chunk);
    return has_ended ? absl::CancelledError() : absl::OkStatus();
  };
  const absl::Status sent = point.Send(group, send);
  // The call's own status says why it has ended.
  return has_ended ? absl::OkStatus() : sent;
}

Json ReadersJson(const RestoredReaders& readers) {
  Json json = Json::array();
  for (const v1::RestoredReader& reader : readers) {
    json.push_back(
        {{"Name", reader.name()}, {"Restored", reader.error().empty()}});
    if (!reader.error().empty()) json.back()["Reason"] = reader.error();
  }
  return json;
}

std::string ReadersText(absl::string_view kind,
                        const RestoredReaders& readers) {
  std::string text;
  for (const v1::RestoredReader& reader : readers) {
    absl::StrAppend(
        &text, "\n", kind, " ", reader.name(),
        reader.error().empty() ? " was restored" : " was NOT restored: ",
        reader.error());
  }
  return text;
}

// Fails if the restore left out something that the user asked for.
absl::Status CheckRestoreIsComplete(const v1::RestoreStreamRequest& request,
                                    const RestorePoint& point,
                                    const v1::RestoredStream& restored) {
  std::vector<std::string> gaps;
  if (!point.losses().empty() || !point.holes().empty())
    gaps.push_back(
        absl::StrCat("run ", point.run().name, " is missing records"));
  const auto add_failed = [&gaps](absl::string_view kind,
                                  const RestoredReaders& readers) {
    for (const v1::RestoredReader& reader : readers) {
      if (reader.error().empty()) continue;
      gaps.push_back(
          absl::StrCat(kind, " '", reader.name(), "' was not restored"));
    }
  };
  // A copy under another name is not meant to have queues or channels.
  if (request.stream_name() == request.backup_stream_name()) {
    add_failed("queue", restored.queues());
    add_failed("channel", restored.channels());
  }
  if (gaps.empty()) return absl::OkStatus();
  return absl::FailedPreconditionError(absl::StrCat(
      "stream '", request.stream_name(),
      "' was only partly restored: ", absl::StrJoin(gaps, ", "),
      "; the stream is usable, but delete it first if you want to try again"));
}

void WarnOfRestore(Session& session, const BackupIndex& index,
                   const ChosenStream& chosen, const RestorePoint& point) {
  for (const std::string& loss : point.losses())
    Warn(session, absl::StrCat("the backup is incomplete: ", loss));
  for (const std::string& hole : point.holes())
    Warn(session, absl::StrCat("the backup is incomplete: ", hole));
  for (const std::string& warning : point.warnings()) Warn(session, warning);
  if (!chosen.namesake.has_value()) return;
  const StreamInRun& other = *chosen.namesake;
  Warn(session,
       absl::StrCat(
           "the backup also has ",
           other.created < chosen.stream.created ? "an older" : "a newer",
           " stream with this name, created ", TimeText(other.created),
           other.has_records ? "" : ", without records",
           "; to restore that one, use --run ", index.runs[other.run].name));
}

int RestoreStream(Session& session, client::Client& client,
                  const RestoreOptions& options) {
  absl::StatusOr<OpenedBackup> backup = OpenBackup(options.place);
  if (!backup.ok()) return session.Fail(backup.status());
  BackupMeter meter(session, "restoring", 0, &*backup);
  const absl::StatusOr<ChosenStream> chosen =
      ChooseStream(*backup, options.request.backup_stream_name(), options.run);
  if (!chosen.ok()) return session.Fail(chosen.status());
  absl::StatusOr<RestorePoint> point = LoadStream(&*backup, chosen->stream);
  if (!point.ok()) return session.Fail(point.status());
  const auto restored = client.RestoreStream(
      options.request, [&](uint32_t group, client::Client::ChunkTaker take) {
        return SendGroup(*point, GroupId(group), take);
      });
  meter.Finish();
  if (!restored.ok()) return session.Fail(restored.status());
  WarnOfRestore(session, backup->index, *chosen, *point);
  const uint64_t expired = restored->expired_record_count();
  const int code = Conclude(
      session, absl::OkStatus(),
      {{"StreamName", options.request.stream_name()},
       {"Records", restored->record_count()},
       {"ExpiredRecords", expired},
       {"Run", point->run().name},
       {"Queues", ReadersJson(restored->queues())},
       {"Channels", ReadersJson(restored->channels())}},
      absl::StrCat(
          "restored ", Counted(restored->record_count(), "record"),
          " to stream ", options.request.stream_name(), " from run ",
          point->run().name,
          expired == 0
              ? ""
              : absl::StrCat(
                    "; skipped ", Counted(expired, "expired record"),
                    " (a larger --retention-period-hours restores them, unless "
                    "they were trimmed; then choose an earlier run)"),
          ReadersText("queue", restored->queues()),
          ReadersText("channel", restored->channels())));
  const absl::Status complete =
      CheckRestoreIsComplete(options.request, *point, *restored);
  if (complete.ok()) return code;
  // Unlike after a failure, the stream exists. The exit code says so.
  session.Fail(complete);
  return kExitPartial;
}

}  // namespace

void AddRestoreCommand(CLI::App& backup, Session& session) {
  CLI::App* const restore = backup.add_subcommand(
      "restore", "Restore one stream into the running cluster");
  restore->footer(R"(
By default, the command uses the newest run that contains the stream. It also
restores the stream's consumer groups, queues and channels.

Exit code 5 means a partial restore. The stream exists, but the run is missing
records, or a queue or channel could not be restored. Expired records, and the
queues and channels that --as skips, do not make a restore partial.

Examples:
  trireme backup restore /mnt/backup orders
  trireme backup restore /mnt/backup orders --at 2026-11-23T17:00:00Z \
    --as orders-of-monday
)");
  const auto options = std::make_shared<RestoreOptions>();
  restore
      ->add_option("LOCATION", options->place,
                   "Location of the backup: a directory or s3://BUCKET/PREFIX")
      ->required();
  const auto stream = std::make_shared<std::string>();
  const auto name = std::make_shared<std::string>();
  const auto hours = std::make_shared<int>(0);
  restore->add_option("STREAM", *stream, "Name of the stream in the backup")
      ->required();
  restore->add_option("--as", *name,
                      "New name for the restored stream. Queues and channels "
                      "are not restored under a new name");
  restore->add_option("--hours,--retention-period-hours", *hours,
                      "Retention period of the restored stream in hours "
                      "[default: the period in the backup]");
  CLI::Option* const run =
      restore
          ->add_option("--run", options->run.name,
                       "Run to restore from, as `trireme backup list` names it")
          ->check([](const std::string& text) {
            return text.empty() ? "must not be empty" : "";
          });
  restore
      ->add_option_function<std::string>(
          "--at",
          [options](const std::string& text) {
            options->run.at = ParseTimeText(text, absl::Now());
            if (options->run.at.has_value()) return;
            throw CLI::ValidationError(
                "--at",
                absl::StrCat("'", text, "' is not a valid time (examples: ",
                             kTimeExamples, ")"));
          },
          "Restore from the newest run that had started by this time and "
          "contains the stream")
      ->type_name("TIME")
      ->excludes(run);
  RunWithClient(*restore, session, [=, &session](client::Client& client) {
    options->request.set_backup_stream_name(*stream);
    options->request.set_stream_name(name->empty() ? *stream : *name);
    options->request.set_retention_period_hours(*hours);
    return RestoreStream(session, client, *options);
  });
}

}  // namespace trireme::cli
