// trireme backup verify
#include <algorithm>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "client/cli/backup/backup_meter.h"
#include "client/cli/session/commands.h"
#include "client/cli/session/conclude.h"
#include "client/status_macros.h"
#include "storage/backup/backup_check.h"

namespace trireme::cli {
namespace {

// The check of the keys is optional, so it must not hold the command up.
constexpr absl::Duration kAskKeysTimeout = absl::Seconds(5);
constexpr size_t kProblemsPrinted = 20;

using KeyIds = std::set<std::string>;

// The current one is first.
absl::StatusOr<std::vector<std::string>> MasterKeysOfCluster(
    Session& session, const std::string& cluster) {
  session.timeout = std::min(session.timeout, kAskKeysTimeout);
  CLIENT_ASSIGN_OR_RETURN(client::Client* const client, session.client());
  CLIENT_ASSIGN_OR_RETURN(const v1::GetClusterStatusResponse status,
                          client->GetClusterStatus());
  if (status.cluster_name() != cluster) {
    return absl::FailedPreconditionError(
        absl::StrCat("the endpoint belongs to cluster '", status.cluster_name(),
                     "', not '", cluster, "'"));
  }
  return std::vector<std::string>(status.master_keys().ids().begin(),
                                  status.master_keys().ids().end());
}

struct BackupFindings {
  // `available` is null if the cluster's keys are not known.
  void Add(const BackupRun& run, const RunCheck& check, bool is_newest,
           const std::vector<std::string>* available) {
    const std::string name = absl::StrCat("run ", run.name);
    // A salvage has reported its losses, and nothing can repair them.
    for (const std::string& loss : check.losses)
      (run.is_salvaged ? warnings : problems)
          .push_back(absl::StrCat(name, " is incomplete: ", loss));
    // The same holds for holes, which most runs share with the one before.
    if (is_newest) {
      for (const std::string& hole : check.holes)
        warnings.push_back(absl::StrCat(name, " is incomplete: ", hole));
    } else if (!check.holes.empty()) {
      warnings.push_back(absl::StrCat(name, " has ",
                                      Counted(check.holes.size(), "hole"),
                                      " where the tier had lost records"));
    }
    warnings.insert(warnings.end(), check.warnings.begin(),
                    check.warnings.end());
    if (available == nullptr) return;
    for (const std::string& id : check.master_keys.for_records) {
      if (absl::c_linear_search(*available, id)) continue;
      problems.push_back(absl::StrCat(
          name, " needs the master key ", id,
          ", which the cluster no longer has; ",
          is_newest ? "run `trireme backup create` again, or add the key to "
                      "`master_keys`"
                    : "add the key to `master_keys`, or prune this run"));
    }
    for (const std::string& id : check.master_keys.for_access) {
      if (absl::c_linear_search(*available, id) ||
          check.master_keys.for_records.contains(id))
        continue;
      // In an older run, these have been deleted since.
      (is_newest ? problems : warnings)
          .push_back(absl::StrCat(name,
                                  " has access keys that need the master key ",
                                  id, ", which the cluster no longer has"));
    }
  }

  std::vector<std::string> problems;
  std::vector<std::string> warnings;
};

absl::Status FailureOf(std::vector<std::string> problems) {
  if (problems.empty()) return absl::OkStatus();
  const size_t count = problems.size();
  // Those of the newest runs matter most.
  std::reverse(problems.begin(), problems.end());
  problems.resize(std::min(count, kProblemsPrinted));
  return absl::FailedPreconditionError(absl::StrCat(
      "the backup cannot be fully restored (", Counted(count, "problem"),
      "):\n  ", absl::StrJoin(problems, "\n  "),
      count > problems.size() ? "\n  ...\n" : "\n"));
}

int VerifyBackup(Session& session, const std::string& place) {
  absl::StatusOr<OpenedBackup> backup = OpenBackup(place);
  if (!backup.ok()) return session.Fail(backup.status());
  const std::vector<BackupRun>& runs = backup->index.runs;
  uint64_t bytes = 0;
  for (const BackupRun& run : runs) bytes += run.bytes();
  BackupMeter meter(session, "reading", bytes, &*backup);
  const absl::StatusOr<std::vector<RunCheck>> checks = CheckBackup(*backup);
  meter.Finish();
  if (!checks.ok()) return session.Fail(checks.status());

  KeyIds needed;
  for (const RunCheck& check : *checks) {
    for (const KeyIds* ids :
         {&check.master_keys.for_records, &check.master_keys.for_access})
      needed.insert(ids->begin(), ids->end());
  }
  const absl::StatusOr<std::vector<std::string>> available =
      needed.empty() ? std::vector<std::string>()
                     : MasterKeysOfCluster(session, backup->index.cluster);
  if (!available.ok() && session.interrupt().cancelled())
    return session.Fail(available.status());
  BackupFindings findings;
  for (size_t i = 0; i < runs.size(); ++i)
    findings.Add(runs[i], (*checks)[i], i + 1 == runs.size(),
                 available.ok() ? &*available : nullptr);
  for (size_t i = 1; available.ok() && i < available->size(); ++i) {
    if (!needed.contains((*available)[i])) continue;
    findings.warnings.push_back(
        absl::StrCat("the backup still needs the master key ", (*available)[i],
                     ", which is not the current one; do not destroy it"));
  }
  if (!available.ok()) {
    findings.warnings.push_back(
        absl::StrCat("cannot check that the cluster has the master keys: ",
                     available.status().message(),
                     "; `triremed --config FILE --restore LOCATION --drill "
                     "DIRECTORY` checks them without a cluster"));
  }
  for (const std::string& warning : findings.warnings) Warn(session, warning);
  const int code = Conclude(
      session, FailureOf(findings.problems),
      {{"Runs", runs.size()},
       {"Bytes", bytes},
       {"Holes", checks->back().holes},
       {"MasterKeyIds", needed},
       {"MasterKeysChecked", available.ok()}},
      absl::StrCat(
          "verified ", Counted(runs.size(), "run"), " (", FormatBytes(bytes),
          "): the checksums match and the data is consistent",
          needed.empty() ? ""
                         : absl::StrCat("\nmaster keys that a restore needs: ",
                                        absl::StrJoin(needed, ", "))));
  const size_t holes = checks->back().holes.size();
  if (code != kExitOk || holes == 0) return code;
  session.Fail(absl::FailedPreconditionError(absl::StrCat(
      "the newest run has ", Counted(holes, "hole"),
      "; put the tier's objects back or trim the lost records, and run "
      "`trireme backup create` again")));
  return kExitPartial;
}

}  // namespace

void AddBackupVerifyCommand(CLI::App& backup, Session& session) {
  CLI::App* const verify = backup.add_subcommand(
      "verify", "Check that every run of a backup can be restored");
  verify->footer(R"(
The command reads every object, verifies its checksum, and checks that each run
has the logs and data keys of its streams. If the backup needs master keys, it
asks the cluster whether it still has them.

Exit code 5 means that the backup is intact, but that its newest run has holes.

Examples:
  trireme backup verify /mnt/backup
)");
  const auto place = std::make_shared<std::string>();
  verify
      ->add_option("LOCATION", *place,
                   "Location of the backup: a directory or s3://BUCKET/PREFIX")
      ->required();
  RunWithoutClient(*verify, session, place, VerifyBackup);
}

}  // namespace trireme::cli
