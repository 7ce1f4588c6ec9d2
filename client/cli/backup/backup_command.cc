// trireme backup, and its subcommand create
#include <memory>
#include <string>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "client/cli/output/progress.h"
#include "client/cli/session/commands.h"
#include "client/cli/session/conclude.h"
#include "storage/backup/run_writer.h"
#include "storage/objects/object_store.h"

namespace trireme::cli {
namespace {

int ReportHoles(Session& session, const AddedRun& added) {
  for (const std::string& hole : added.holes) Warn(session, hole);
  session.Fail(absl::FailedPreconditionError(absl::StrCat(
      "run ", added.run.name, " has ", Counted(added.holes.size(), "hole"),
      ", because objects in the tier are missing or corrupt; it has all other "
      "records; put the objects back and run this command again, or trim the "
      "lost records")));
  return kExitPartial;
}

int CreateBackup(Session& session, client::Client& client,
                 const std::string& place) {
  const auto store = ObjectStore::Open(place);
  if (!store.ok()) return session.Fail(store.status());
  const auto status = client.GetClusterStatus();
  if (!status.ok()) return session.Fail(status.status());
  Progress progress(session.console(), "copying", 0);
  uint64_t copied = 0;
  absl::Time progress_at = absl::Now();
  absl::Status failure;
  const BackupSource source{
      .cluster = status->cluster_name(),
      .cluster_id = status->cluster_id(),
      .group_count = static_cast<uint32_t>(status->groups_size()),
      .read = [&](GroupId group, absl::string_view held, TakeChunk take) {
        // The writer retries, but not beyond --timeout without progress.
        if (!failure.ok() && absl::Now() - progress_at > session.timeout)
          return failure;
        absl::Status taken;
        const auto end = client.BackupGroup(
            group.value(), held,
            [&](absl::string_view chunk) {
              taken.Update(take(chunk));
              progress_at = absl::Now();
              copied += chunk.size();
              progress.Update(copied, FormatBytes(copied));
              return taken.ok();
            },
            BackupFormatLevel());
        failure = taken.ok() ? end.status() : taken;
        return failure;
      }};
  const absl::StatusOr<AddedRun> added = AddRun(**store, source, absl::Now());
  progress.Finish();
  if (!added.ok()) return session.Fail(added.status());
  const BackupRun& run = added->run;
  if (!added->cleanup.ok())
    Warn(session,
         absl::StrCat("cannot remove leftover objects from the backup: ",
                      added->cleanup.message()));
  for (const std::string& sentence : added->left_out_secrets)
    Warn(session, sentence);
  // The status shows the last run that was complete.
  const absl::Status recorded =
      added->holes.empty() ? client.RecordBackup(run.name) : absl::OkStatus();
  if (!recorded.ok()) {
    Warn(session, absl::StrCat("the run is complete, but cannot be recorded in "
                               "the cluster's status and metrics: ",
                               recorded.message()));
  }
  const int code = Conclude(
      session, absl::OkStatus(),
      {{"Backup", run.name},
       {"Bytes", run.bytes()},
       {"IsIncremental", added->is_incremental},
       {"ResumedBytes", added->resumed_bytes},
       {"Holes", added->holes},
       {"LeftOutSecrets", added->left_out_secrets}},
      absl::StrCat(
          "backed up ", FormatBytes(run.bytes()), " to ",
          (*store)->PathOf(run.name),
          added->is_incremental ? " (incremental)"
                                : " (full, the first run of a new backup)",
          added->resumed_bytes == 0
              ? ""
              : absl::StrCat("; an interrupted run had already copied ",
                             FormatBytes(added->resumed_bytes))));
  return added->holes.empty() ? code : ReportHoles(session, *added);
}

}  // namespace

void AddBackupCommands(CLI::App& app, Session& session) {
  CLI::App* const backup = app.add_subcommand(
      "backup",
      "Back up the cluster to a directory or to S3, and restore streams");
  backup->require_subcommand(1);
  backup->footer(R"(
A backup consists of runs. The first run is a full copy, and each later run is
incremental.

LOCATION is a directory or s3://BUCKET/PREFIX. The credentials and endpoint for
S3 come from the AWS environment variables and profile. These take precedence:
TRIREME_S3_ACCESS_KEY_ID, TRIREME_S3_SECRET_ACCESS_KEY and AWS_ENDPOINT_URL_S3.
See docs/operate/object-stores.md.

To restore a whole cluster, start three new nodes with
`triremed --config FILE --restore LOCATION`. Add `--drill DIRECTORY` to rehearse
that in a scratch directory.

Examples:
  trireme backup create /mnt/backup
  trireme backup create s3://backups/trireme
)");
  const auto place = std::make_shared<std::string>();
  CLI::App* const create = backup->add_subcommand(
      "create", "Back up everything that is new since the last run");
  create->footer(R"(
If the previous run was interrupted, the command resumes it.

A run has no secret in plaintext. Without a master key, it leaves out the access
keys, and the command fails if the cluster has an encrypted stream.

Exit code 5 means that the run has holes, because objects in the tier are
missing or corrupt. It has all other records. Once the objects are back, the
next run fills the holes.

Examples:
  trireme backup create /mnt/backup
)");
  create
      ->add_option("LOCATION", *place,
                   "Location of the backup: a directory or s3://BUCKET/PREFIX")
      ->required();
  RunWithClient(*create, session, [&session, place](client::Client& client) {
    return CreateBackup(session, client, *place);
  });
  AddBackupVerifyCommand(*backup, session);
  AddRestoreCommand(*backup, session);
  AddBackupRunCommands(*backup, session);
}

}  // namespace trireme::cli
