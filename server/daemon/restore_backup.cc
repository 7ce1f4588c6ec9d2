#include "server/daemon/restore_backup.h"

#include <algorithm>
#include <filesystem>
#include <memory>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "proto/common/crypto/sha256.h"
#include "proto/common/text/quantity.h"
#include "storage/backup/restored_index.h"
#include "storage/backup/run_choice.h"
#include "storage/base/logging.h"
#include "storage/base/status_macros.h"
#include "storage/state/state_machine.h"

namespace trireme {
namespace {

constexpr char kHalfFilled[] = "half of one";
constexpr size_t kDigestCharacters = 8;

// All founders must have the same state. It differs between releases, and when
// a later run brings other wrappings of the keys. FinishRestore reads the
// index at its end.
absl::StatusOr<std::string> NameOfState(RestorePoint* point) {
  Sha256Sum sum;
  RETURN_IF_ERROR(point->Send(kMetaGroup, [&sum](absl::string_view chunk) {
    sum.Add(chunk);
    return absl::OkStatus();
  }));
  return absl::StrCat(point->run().name, "/",
                      sum.Finish().substr(0, kDigestCharacters), "@",
                      point->PositionOf(kMetaGroup).index);
}

absl::Status CheckDiskIsNew(const std::string& place,
                            const std::string& data_directory,
                            const Identity& identity) {
  if (!identity.formed && !identity.started) return absl::OkStatus();
  return absl::FailedPreconditionError(
      absl::StrCat("cannot restore ", place, ": ", data_directory,
                   " already belongs to a cluster; a restore needs a new "
                   "cluster with empty data directories"));
}

}  // namespace

absl::StatusOr<RestorePoint> LoadRestorePoint(const OpenedBackup* backup,
                                              const DaemonFlags& flags,
                                              uint32_t formed_groups) {
  ASSIGN_OR_RETURN(
      const size_t run,
      ChooseRun(backup->index, {flags.restore_run, flags.restore_at}));
  LogInfo(absl::StrCat("restoring run ", backup->index.runs[run].name, " of ",
                       flags.restore, ", a backup of cluster '",
                       backup->index.cluster, "'"));
  ASSIGN_OR_RETURN(const KeyWrappings wrappings,
                   KeyWrappings::Read(*backup, run));
  ASSIGN_OR_RETURN(RestorePoint point,
                   RestorePoint::Load(backup, run, wrappings));
  RETURN_IF_ERROR(point.PrepareCluster(formed_groups));
  for (const std::string& warning : point.warnings()) LogWarning(warning);
  return point;
}

absl::Status CheckMasterKeys(const RestorePoint& point,
                             const MasterKeys& keys) {
  const NeededMasterKeys needed = NeededMasterKeys::Of(point.catalog().tables);
  for (const std::string& id : needed.for_access) {
    if (keys.Has(id)) continue;
    LogWarning(
        absl::StrCat("some restored access keys or roles need the master key ",
                     id, ", which this node lacks; add it to `master_keys`"));
  }
  std::vector<std::string> missing;
  for (const std::string& id : needed.for_records) {
    if (!keys.Has(id)) missing.push_back(id);
  }
  if (missing.empty()) return absl::OkStatus();
  return absl::FailedPreconditionError(absl::StrCat(
      "the encrypted records of run ", point.run().name,
      " cannot be read without the master key ",
      absl::StrJoin(missing, " and "), "; add it to `master_keys`"));
}

absl::Status FillStore(RestorePoint* point, const std::string& directory,
                       uint32_t formed_groups, bool (*stops)()) {
  std::error_code ignored;  // Opening the store reports what is in the way.
  std::filesystem::remove_all(directory, ignored);
  StateMachineOptions options;
  options.group_count = formed_groups;
  options.stop_opening = stops;
  ASSIGN_OR_RETURN(const std::unique_ptr<StateMachine> state,
                   StateMachine::Open(directory, options));
  const uint32_t count = std::max(formed_groups, point->group_count());
  for (uint32_t number = 0; number < count; ++number) {
    const GroupId group(number);
    RETURN_IF_ERROR(point->Send(group, [&](absl::string_view chunk) {
      if (stops()) return absl::CancelledError("the restore was interrupted");
      return state->InstallChunk(group, chunk);
    }));
    RETURN_IF_ERROR(state->FinishInstall(group, point->PositionOf(group)));
    LogInfo(absl::StrCat("restored ", number + 1, " of ", count,
                         " groups, with ",
                         Quantity(point->records_sent(), "record"), " so far"));
  }
  for (const std::string& loss : point->losses())
    LogWarning(absl::StrCat("the backup is incomplete: ", loss));
  return absl::OkStatus();
}

absl::Status RestoreBackup(const DaemonFlags& flags,
                           const std::string& data_directory,
                           const MasterKeys& keys, bool (*stops)(),
                           Identity* identity) {
  if (flags.restore.empty()) {
    if (identity->backup != kHalfFilled) return absl::OkStatus();
    return absl::FailedPreconditionError(
        absl::StrCat("a restore into ", data_directory,
                     " was interrupted; start with --restore again, or empty "
                     "the directory"));
  }
  if (!identity->backup.empty() && identity->backup != kHalfFilled) {
    LogInfo(absl::StrCat("--restore has no effect: ", data_directory,
                         " was already restored from ", identity->backup));
    return absl::OkStatus();
  }
  if (identity->cell > 0) {
    LogInfo("--restore has no effect: only the first cell is restored");
    return absl::OkStatus();
  }
  RETURN_IF_ERROR(CheckDiskIsNew(flags.restore, data_directory, *identity));
  ASSIGN_OR_RETURN(const OpenedBackup backup, OpenBackup(flags.restore));
  ASSIGN_OR_RETURN(RestorePoint point,
                   LoadRestorePoint(&backup, flags, identity->group_count));
  // The other streams are still worth restoring if that key is lost.
  if (const absl::Status keyed = CheckMasterKeys(point, keys); !keyed.ok())
    LogError(keyed.message());
  identity->backup = kHalfFilled;
  RETURN_IF_ERROR(
      SaveIdentity(PosixFileSystem::Get(), data_directory, *identity));
  RETURN_IF_ERROR(FillStore(&point, data_directory + "/store",
                            identity->group_count, stops));
  ASSIGN_OR_RETURN(identity->backup, NameOfState(&point));
  identity->replaced_cluster_id =
      point.run().is_salvaged ? backup.index.cluster_id : "";
  return SaveIdentity(PosixFileSystem::Get(), data_directory, *identity);
}

absl::Status FinishRestore(const std::string& data_directory,
                           const Identity& identity, bool (*stops)()) {
  // If release 0.3 has filled the disks, there is no index and no node skips.
  const size_t at = identity.backup.rfind('@');
  LogIndex lowest = 0;
  if (identity.started || at == std::string::npos ||
      !absl::SimpleAtoi(identity.backup.substr(at + 1), &lowest))
    return absl::OkStatus();
  // The founders agree on their incarnations, which are the times at which
  // their disks were created. The median tolerates one wrong clock.
  std::vector<int64_t> times_ms;
  times_ms.reserve(identity.founders.size());
  for (const auto& [node, incarnation] : identity.founders)
    times_ms.push_back(static_cast<int64_t>(incarnation / 1000));
  std::ranges::sort(times_ms);
  StateMachineOptions options;
  options.group_count = identity.group_count;
  options.stop_opening = stops;
  ASSIGN_OR_RETURN(const std::unique_ptr<StateMachine> state,
                   StateMachine::Open(data_directory + "/store", options));
  const AppliedPosition meta = state->Applied(kMetaGroup);
  if (meta.index < lowest) {
    return absl::DataLossError(
        absl::StrCat("the restored store in ", data_directory,
                     " is missing; empty the directory, and restore it again"));
  }
  return state->SkipTo(
      RestoredIndex(lowest, meta.stamp_ms, times_ms[times_ms.size() / 2]));
}

}  // namespace trireme
