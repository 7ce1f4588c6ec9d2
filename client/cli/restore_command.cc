// trireme backup restore
#include <cstdint>
#include <memory>
#include <string>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "client/cli/backup_meter.h"
#include "client/cli/commands.h"
#include "client/cli/conclude.h"
#include "client/status_macros.h"
#include "storage/backup/restore_point.h"
#include "storage/backup/run_choice.h"
#include "storage/text/time_text.h"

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
  const absl::Status sent = point.Send(group, [&](absl::string_view chunk) {
    has_ended = !take(chunk);
    return has_ended ? absl::CancelledError() : absl::OkStatus();
  });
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
        reader.error().empty() ? " is restored" : " is NOT restored: ",
        reader.error());
  }
  return text;
}

void WarnOfRestore(Session& session, const BackupIndex& index,
                   const ChosenStream& chosen, const RestorePoint& point,
                   const v1::RestoredStream& restored) {
  for (const std::string& loss : point.losses())
    Warn(session, absl::StrCat("The backup is incomplete: ", loss));
  for (const std::string& warning : point.warnings()) Warn(session, warning);
  // A node of release 0.2 says nothing about them.
  if (restored.queues().empty() && restored.channels().empty() &&
      point.catalog().HasReaders())
    Warn(session, "The stream's queues and channels are not restored.");
  if (!chosen.namesake.has_value()) return;
  const StreamInRun& other = *chosen.namesake;
  Warn(session,
       absl::StrCat(
           "The backup also has ",
           other.created < chosen.stream.created ? "an older" : "a newer",
           " stream of this name, created ", TimeText(other.created),
           other.has_records ? "" : ", without records",
           ". To restore that one, use --run ", index.runs[other.run].name,
           "."));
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
  WarnOfRestore(session, backup->index, *chosen, *point, *restored);
  const uint64_t expired = restored->expired_record_count();
  return Conclude(
      session, absl::OkStatus(),
      {{"StreamName", options.request.stream_name()},
       {"Records", restored->record_count()},
       {"ExpiredRecords", expired},
       {"Run", point->run().name},
       {"Queues", ReadersJson(restored->queues())},
       {"Channels", ReadersJson(restored->channels())}},
      absl::StrCat(options.request.stream_name(), " has ",
                   Counted(restored->record_count(), "record"),
                   " again, from run ", point->run().name,
                   expired == 0
                       ? ""
                       : absl::StrCat("; ", expired,
                                      " more have expired, which "
                                      "--retention-period-hours restores too"),
                   ReadersText("queue", restored->queues()),
                   ReadersText("channel", restored->channels())));
}

}  // namespace

void AddRestoreCommand(CLI::App& backup, Session& session) {
  CLI::App* const restore = backup.add_subcommand(
      "restore", "restore one stream into the running cluster");
  restore->footer(
      "\nWithout --run and --at, it uses the newest run that has the stream.\n"
      "\nExamples:\n  trireme backup restore /mnt/backup orders\n"
      "  trireme backup restore /mnt/backup orders --at 2026-11-23T17:00:00Z "
      "--as orders-of-monday\n");
  const auto options = std::make_shared<RestoreOptions>();
  restore->add_option("PLACE", options->place, "the backup's location")
      ->required();
  const auto stream = std::make_shared<std::string>();
  const auto name = std::make_shared<std::string>();
  const auto hours = std::make_shared<int>(0);
  restore->add_option("STREAM", *stream, "its name in the backup")->required();
  restore->add_option("--as", *name, "another name for it");
  restore->add_option("--hours,--retention-period-hours", *hours,
                      "how long it keeps records (default: as it did)");
  CLI::Option* const run =
      restore
          ->add_option("--run", options->run.name,
                       "use this run; `backup list` shows them")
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
                "--at", absl::StrCat("'", text, "' is not a time (",
                                     kTimeExamples, ")"));
          },
          "use the newest run that had begun by this time and has the stream")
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
