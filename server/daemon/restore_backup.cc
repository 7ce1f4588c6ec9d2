#include "server/daemon/restore_backup.h"

#include <algorithm>
#include <filesystem>
#include <memory>
#include <optional>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "proto/common/crypto/sha256.h"
#include "proto/common/text/quantity.h"
#include "server/daemon/daemon_options.h"
#include "storage/backup/restored_index.h"
#include "storage/backup/run_choice.h"
#include "storage/base/logging.h"
#include "storage/base/status_macros.h"
#include "storage/state/state_machine.h"

namespace trireme {
namespace {

constexpr char kHalfFilled[] = "half of one";
constexpr char kWithTier[] = "+tier";
constexpr size_t kDigestCharacters = 8;

// All founders must have the same state. It differs between releases, and when
// a later run brings other wrappings of the keys. FinishRestore reads the
// index at its end.
absl::StatusOr<std::string> NameOfState(RestorePoint* point,
                                        const TierConfig& tier) {
  const bool has_tier = !tier.location.empty();
  Sha256Sum sum;
  if (has_tier) sum.Add(absl::FormatDuration(tier.local_retention));
  RETURN_IF_ERROR(point->Send(kMetaGroup, [&sum](absl::string_view chunk) {
    sum.Add(chunk);
    return absl::OkStatus();
  }));
  return absl::StrCat(
      point->run().name, "/", sum.Finish().substr(0, kDigestCharacters),
      has_tier ? kWithTier : "", "@", point->PositionOf(kMetaGroup).index);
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

bool AwaitsFilling(const NodeConfig& config, const Identity& identity) {
  std::error_code ignored;
  return !identity.started && absl::StrContains(identity.backup, kWithTier) &&
         !std::filesystem::exists(config.data_dir + "/store", ignored);
}

absl::Status InterruptedRestoreError(const std::string& data_directory) {
  return absl::FailedPreconditionError(
      absl::StrCat("a restore into ", data_directory,
                   " was interrupted; start with --restore again, or empty "
                   "the directory"));
}

// The store gets its name once it is complete, and its objects are in the tier.
absl::Status FillStoreAndTier(const DaemonFlags& flags,
                              const NodeConfig& config,
                              const Identity& identity, bool (*stops)()) {
  if (flags.restore.empty()) return InterruptedRestoreError(config.data_dir);
  ASSIGN_OR_RETURN(const OpenedBackup backup, OpenBackup(flags.restore));
  ASSIGN_OR_RETURN(RestorePoint point,
                   LoadRestorePoint(&backup, flags, identity.group_count));
  ASSIGN_OR_RETURN(const std::string name, NameOfState(&point, config.tier));
  if (name != identity.backup) {
    return absl::FailedPreconditionError(absl::StrCat(
        "the nodes have agreed to restore ", identity.backup, ", not ", name,
        "; choose that run with --run, and keep `tier` and `local_retention` "
        "as they were"));
  }
  TierFiller::Options tiering{TierOptionsFor(config.tier, config.memory),
                              identity.node, identity.founders.begin()->first,
                              stops};
  tiering.tier.cluster_id = ClusterIdOf(identity);
  const std::string unfinished = config.data_dir + "/store.new";
  RETURN_IF_ERROR(
      FillStore(&point, unfinished, identity.group_count, stops, &tiering));
  return PosixFileSystem::Get()->RenameFile(unfinished,
                                            config.data_dir + "/store");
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
                     id, ", which this node lacks; add it to `master_keys`",
                     kGeneratedMasterKeyHint));
  }
  std::vector<std::string> missing;
  for (const std::string& id : needed.for_records) {
    if (!keys.Has(id)) missing.push_back(id);
  }
  if (missing.empty()) return absl::OkStatus();
  return absl::FailedPreconditionError(
      absl::StrCat("the encrypted records of run ", point.run().name,
                   " cannot be read without the master key ",
                   absl::StrJoin(missing, " and "), "; add it to `master_keys`",
                   kGeneratedMasterKeyHint));
}

absl::Status FillStore(RestorePoint* point, const std::string& directory,
                       uint32_t formed_groups, bool (*stops)(),
                       const TierFiller::Options* tiering) {
  std::error_code ignored;  // Opening the store reports what is in the way.
  std::filesystem::remove_all(directory, ignored);
  StateMachineOptions options;
  options.group_count = formed_groups;
  options.stop_opening = stops;
  ASSIGN_OR_RETURN(const std::unique_ptr<StateMachine> state,
                   StateMachine::Open(directory, options));
  std::optional<TierFiller> tier;
  RestorePoint::DivertBlock divert;
  if (tiering != nullptr) {
    tier.emplace(state.get(), tiering, point->PositionOf(kMetaGroup).index,
                 point->run().expiry_time());
    divert = [&tier](const Stream& stream, const BlockView& block) {
      return tier->Take(stream, block);
    };
  }
  const uint32_t count = std::max(formed_groups, point->group_count());
  for (uint32_t number = 0; number < count; ++number) {
    const GroupId group(number);
    const auto install = [&](absl::string_view chunk) {
      if (stops()) return absl::CancelledError("the restore was interrupted");
      return state->InstallChunk(group, chunk);
    };
    RETURN_IF_ERROR(point->Send(group, install, divert));
    if (tier.has_value()) RETURN_IF_ERROR(tier->FinishGroup());
    RETURN_IF_ERROR(state->FinishInstall(group, point->PositionOf(group)));
    LogInfo(absl::StrCat("restored ", number + 1, " of ", count,
                         " groups, with ",
                         Quantity(point->records_sent(), "record"), " so far"));
  }
  for (const std::string& loss : point->losses())
    LogWarning(absl::StrCat("the backup is incomplete: ", loss));
  for (const std::string& hole : point->holes())
    LogWarning(absl::StrCat("the backup is incomplete: ", hole));
  return tier.has_value() ? tier->Finish() : absl::OkStatus();
}

absl::Status RestoreBackup(const DaemonFlags& flags, const NodeConfig& config,
                           const MasterKeys& keys, bool (*stops)(),
                           Identity* identity) {
  const std::string& data_directory = config.data_dir;
  const bool is_unfinished =
      identity->backup == kHalfFilled || AwaitsFilling(config, *identity);
  if (is_unfinished && identity->formed) return absl::OkStatus();
  if (flags.restore.empty()) {
    return is_unfinished ? InterruptedRestoreError(data_directory)
                         : absl::OkStatus();
  }
  if (!identity->backup.empty() && !is_unfinished) {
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
  const std::string store = data_directory + "/store";
  std::error_code error;
  std::filesystem::remove_all(store, error);
  if (error)
    return absl::ErrnoToStatus(error.value(), "cannot remove " + store);
  if (config.tier.location.empty())
    RETURN_IF_ERROR(FillStore(&point, store, identity->group_count, stops));
  ASSIGN_OR_RETURN(identity->backup, NameOfState(&point, config.tier));
  identity->replaced_cluster_id =
      point.run().is_salvaged ? backup.index.cluster_id : "";
  return SaveIdentity(PosixFileSystem::Get(), data_directory, *identity);
}

absl::Status FinishRestore(const DaemonFlags& flags, const NodeConfig& config,
                           const Identity& identity, bool (*stops)()) {
  const std::string& data_directory = config.data_dir;
  if (AwaitsFilling(config, identity)) {
    // It copies the state from the nodes that are running.
    if (identity.rejoined) return absl::OkStatus();
    RETURN_IF_ERROR(FillStoreAndTier(flags, config, identity, stops));
  }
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
  return state->installer().SkipTo(
      RestoredIndex(lowest, meta.stamp_ms, times_ms[times_ms.size() / 2]));
}

}  // namespace trireme
