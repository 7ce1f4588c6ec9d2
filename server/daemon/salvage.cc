#include "server/daemon/salvage.h"

#include <algorithm>
#include <iostream>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/time/clock.h"
#include "replication/restore.h"
#include "server/cluster/backup_secrets.h"
#include "server/cluster/node_operations.h"
#include "server/daemon/daemon_options.h"
#include "server/daemon/directory_lock.h"
#include "server/daemon/file_modes.h"
#include "server/daemon/intact_records.h"
#include "server/daemon/retirement.h"
#include "server/daemon/secret_sources.h"
#include "server/grpc/peer_transport.h"
#include "server/tier/tier_marker.h"
#include "storage/backup/backup_check.h"
#include "storage/backup/plain_secrets.h"
#include "storage/backup/run_writer.h"
#include "storage/base/entry_payload.h"
#include "storage/base/status_macros.h"
#include "storage/log/segment_log.h"
#include "storage/state/state_machine.h"
#include "trireme/internal/command.pb.h"

namespace trireme {
namespace {

// The disk of a stopped node.
class Survivor {
 public:
  absl::Status Open(const NodeConfig& config) {
    directory_ = config.data_dir;
    ASSIGN_OR_RETURN(identity_,
                     ReadIdentity(PosixFileSystem::Get(), config.data_dir));
    if (!identity_.started || identity_.cluster != config.cluster) {
      return absl::FailedPreconditionError(absl::StrCat(
          config.data_dir, " has no data of cluster '", config.cluster, "'"));
    }
    ASSIGN_OR_RETURN(lock_, DirectoryLock::Acquire(config.data_dir));
    StateMachineOptions options;
    options.group_count = identity_.group_count;
    options.opens_corrupt_files = true;
    options.tier = TierOptionsFor(config.tier, config.memory);
    options.tier.cluster_id = ClusterIdOf(identity_);
    for (const auto& [founder, incarnation] : identity_.founders)
      options.nodes.push_back(founder);
    ASSIGN_OR_RETURN(state_,
                     StateMachine::Open(config.data_dir + "/store", options));
    ASSIGN_OR_RETURN(
        log_, SegmentLog::Open(PosixFileSystem::Get(), config.data_dir + "/log",
                               {}, &replay_));
    return absl::OkStatus();
  }

  const Identity& identity() const { return identity_; }
  StateMachine& state() { return *state_; }

  // The first cell's nodes also speak for the empty groups of a removed cell.
  bool Has(GroupId group) const {
    const Cells cells = state_->catalog().cells();
    const std::vector<NodeId>& nodes = cells.NodesOf(group);
    return nodes.empty() ? identity_.cell == 0
                         : absl::c_linear_search(nodes, identity_.node);
  }

  // Where the other nodes of its cell are.
  std::map<NodeId, std::string> PeerAddresses(const NodeConfig& config) const {
    std::map<NodeId, std::string> addresses;
    for (const auto& [node, peer] : identity_.peers) {
      if (peer.cell == identity_.cell) addresses[node] = peer.address;
    }
    for (const PeerConfig& peer : config.peers)
      addresses[peer.node] = peer.address;
    for (const auto& [node, kept] :
         ReadKeptNodes(state_->tables(), ClusterIdOf(identity_))) {
      if (addresses.contains(node) && !kept.peer_address.empty())
        addresses[node] = kept.peer_address;
    }
    return addresses;
  }

  absl::StatusOr<absl::Time> NewestStamp() const {
    int64_t newest_ms = 0;
    for (const auto& [group, replayed] : replay_.groups) {
      newest_ms = std::max(newest_ms, state_->Applied(group).stamp_ms);
      const std::vector<raft::Entry> tail = TailOf(group);
      const auto last = std::find_if(tail.rbegin(), tail.rend(), HasPayload);
      if (last == tail.rend()) continue;
      ASSIGN_OR_RETURN(const Payload payload, log_->Read(group, last->index));
      ASSIGN_OR_RETURN(const DecodedPayload decoded, DecodePayload(*payload));
      newest_ms = std::max(newest_ms, decoded.stamp_ms);
    }
    return absl::FromUnixMillis(newest_ms);
  }

  // The groups in which this replica knows that it is incomplete.
  std::vector<uint32_t> IncompleteGroups() const {
    std::vector<uint32_t> groups;
    for (const auto& [group, replayed] : replay_.groups) {
      if (!replay_.damage.ok() || replayed.hard_state.recovering ||
          RestoreGroup(replayed, state_->Applied(group)).damaged)
        groups.push_back(group.value());
    }
    absl::c_sort(groups);
    return groups;
  }

  // Whether the part has entries that this node lacks. A longer log of an
  // earlier term lacks them too (Raft §5.4.1).
  bool IsBehind(const BackupPart& part) const {
    const GroupId group(part.group);
    const Cells cells = state_->catalog().cells();
    const bool has_log = replay_.groups.contains(group);
    // The catalog of the last flush may not know yet that the group is here.
    const bool is_here =
        absl::c_linear_search(cells.NodesOf(group), identity_.node) ||
        (has_log && group != kMetaGroup);
    if (!is_here) return false;
    const auto is_before = [&part](const auto& last) {
      return last.index < part.index || last.term < part.term;
    };
    const auto tail = has_log ? TailOf(group) : std::vector<raft::Entry>();
    return tail.empty() ? is_before(state_->Applied(group))
                        : is_before(tail.back());
  }

  // Whether any records have moved to the tier, also by the log's tails.
  absl::StatusOr<bool> NeedsTier() const {
    if (!state_->tier().index().totals().empty()) return true;
    for (const auto& [group, replayed] : replay_.groups) {
      for (const raft::Entry& entry : TailOf(group)) {
        if (!HasPayload(entry)) continue;
        ASSIGN_OR_RETURN(const Payload payload, log_->Read(group, entry.index));
        ASSIGN_OR_RETURN(const DecodedPayload decoded, DecodePayload(*payload));
        v1::Command command;
        if (decoded.kind == PayloadKind::kCommand &&
            command.ParseFromString(std::string(decoded.command)) &&
            command.command_case() == v1::Command::kRegisterTierObject)
          return true;
      }
    }
    return false;
  }

  bool has_retired() const { return has_retired_; }

  // Then it applies the tails of its log. Any entry may have been acknowledged
  // with this node's vote, so all count.
  absl::Status Retire() {
    RETURN_IF_ERROR(SaveRetirement(
        directory_,
        "it was salvaged (keep its data until the new cluster serves)"));
    has_retired_ = true;
    for (const auto& [group, replayed] : replay_.groups) {
      for (const raft::Entry& entry : TailOf(group)) {
        CommittedEntry committed{group, entry.index, entry.term,
                                 HasPayload(entry), nullptr};
        if (committed.has_payload) {
          ASSIGN_OR_RETURN(committed.payload, log_->Read(group, entry.index));
        }
        RETURN_IF_ERROR(state_->Apply(committed).status());
        if (state_->flusher().FlushDue()) RETURN_IF_ERROR(state_->Flush());
      }
    }
    return absl::OkStatus();
  }

 private:
  static bool HasPayload(const raft::Entry& entry) {
    return entry.type == raft::EntryType::kData;
  }

  // The entries of the log that follow the store's state.
  std::vector<raft::Entry> TailOf(GroupId group) const {
    const AppliedPosition applied = state_->Applied(group);
    std::vector<raft::Entry> tail =
        RestoreGroup(replay_.groups.at(group), applied).core.entries;
    std::erase_if(tail, [&](const raft::Entry& entry) {
      return entry.index <= applied.index;
    });
    return tail;
  }

  std::string directory_;
  bool has_retired_ = false;
  Identity identity_;
  std::unique_ptr<DirectoryLock> lock_;
  std::unique_ptr<StateMachine> state_;
  std::unique_ptr<SegmentLog> log_;
  Replay replay_;
};

// A peer with a new, empty disk does not restore the quorum.
absl::Status CheckPeersAreGone(NodeConfig config, const Survivor& survivor) {
  for (const auto& [node, address] : survivor.PeerAddresses(config)) {
    config.join = address;
    const absl::StatusOr<Identity> peer =
        AskWhoIsThere(config, survivor.identity());
    if (!peer.ok() || ClusterIdOf(*peer) != ClusterIdOf(survivor.identity()))
      continue;
    return absl::FailedPreconditionError(absl::StrCat(
        "cannot salvage: node ", node.value(), " still responds at ", address,
        "; if it has its data, start this node instead, because two nodes are "
        "a quorum and nothing is lost; if its disk is new, stop it and run "
        "this command again"));
  }
  return absl::OkStatus();
}

// A restore takes the catalog and the logs from the last run, so a run from a
// stale node would hide what the earlier runs have.
absl::Status CheckBackupIsOlder(ObjectStore& store, const Survivor& survivor) {
  ASSIGN_OR_RETURN(const BackupIndex index, BackupIndex::Read(store));
  // AddRun rejects the backup of another cluster.
  if (index.cluster_id != ClusterIdOf(survivor.identity()))
    return absl::OkStatus();
  for (auto run = index.runs.rbegin(); run != index.runs.rend(); ++run) {
    for (const BackupPart* part : run->AllParts()) {
      if (!survivor.IsBehind(*part)) continue;
      return absl::FailedPreconditionError(absl::StrCat(
          "cannot salvage to ", store.PathOf(""), ": its run ", run->name,
          " is newer than this node in replication group ", part->group,
          ", and a salvage would hide the newer records; restore that run "
          "instead, or salvage to a new location to keep both"));
    }
  }
  return absl::OkStatus();
}

// Otherwise the copying would fail only after the node has retired.
absl::Status CheckTierIsThere(Survivor& survivor) {
  ASSIGN_OR_RETURN(const bool needs_tier, survivor.NeedsTier());
  if (!needs_tier) return absl::OkStatus();
  const TierOptions& options = survivor.state().tier_options();
  absl::Status checked = absl::FailedPreconditionError(
      "this node has no `tier` in its configuration; add it");
  if (options.is_configured()) {
    TierStore store(
        &options, [] { return false; }, WarnOfRetry);
    checked = options.recorded_marker().empty()
                  ? CheckTierLocation(survivor.state(), &store)
                  : store.CheckMarker();
  }
  if (checked.ok()) return checked;
  return {checked.code(),
          absl::StrCat("cannot salvage the records that have moved to the "
                       "tier: ",
                       checked.message())};
}

absl::Status DescribeRisk(const Survivor& survivor, const std::string& place) {
  ASSIGN_OR_RETURN(const absl::Time newest, survivor.NewestStamp());
  const Identity& self = survivor.identity();
  std::cout
      << "This writes the data of node " << self.node.value() << " of cluster '"
      << self.cluster << "' to " << place
      << ", for a new cluster.\n\nThe newest write that this node has is from "
      << absl::FormatTime("%Y-%m-%d %H:%M:%E3S UTC", newest,
                          absl::UTCTimeZone())
      << R"(.
- Every later write is lost, even if it was acknowledged.
- If this node was lagging, some earlier writes are lost too.
- Some writes that were never acknowledged may appear.
- This node retires, and can never rejoin the old cluster.
)";
  const std::vector<uint32_t> incomplete = survivor.IncompleteGroups();
  if (!incomplete.empty()) {
    std::cout << "- This node was corrupt or still catching up in the groups "
              << absl::StrJoin(incomplete, ", ")
              << ". Any of their records may be missing.\n";
  }
  if (!self.retired.empty())
    std::cout << "- This node has already retired, because " << self.retired
              << ".\n";
  std::cout << "\nIf the disk of one of the other two nodes can be brought "
               "back, do that instead.\n";
  return absl::OkStatus();
}

absl::Status Confirm(const std::string& cluster, std::string answer) {
  if (answer.empty()) {
    std::cout << "Type the cluster's name to continue: " << std::flush;
    std::getline(std::cin, answer);
    std::cout << "\n";
  }
  if (absl::StripAsciiWhitespace(answer) == cluster) return absl::OkStatus();
  return absl::FailedPreconditionError(absl::StrCat(
      "the salvage was not confirmed, so nothing was changed; type '", cluster,
      "' or pass --confirm ", cluster));
}

// If the secrets are wrapped already, a salvage works without the master keys,
// whose KMS may have been lost with the zones.
absl::Status SendMetaGroup(Survivor& survivor, const MasterKeySource& keys,
                           TakeChunk take) {
  ASSIGN_OR_RETURN(const std::unique_ptr<StateSource> source,
                   survivor.state().OpenSource(kMetaGroup, ""));
  ASSIGN_OR_RETURN(const GroupInstall meta, ReadMetaGroup(source.get()));
  const absl::StatusOr<MasterKeys> loaded =
      LoadMasterKeys(keys, [] { return false; });
  if (!loaded.ok() && HasPlainSecrets(meta.tables())) return loaded.status();
  return SendWithoutUsableSecrets(meta, loaded.value_or(MasterKeys()), take);
}

// The node retires only when the place has proved to be usable. Until then its
// catalog is as of the last flush, and may lack groups and cells.
BackupSource SourceOf(Survivor* survivor, const MasterKeySource& keys) {
  return {
      .cluster = survivor->identity().cluster,
      .cluster_id = ClusterIdOf(survivor->identity()),
      .open = [survivor]() -> absl::StatusOr<uint32_t> {
        RETURN_IF_ERROR(survivor->Retire());
        // Only now does it know the objects and the marker of its log's tails.
        RETURN_IF_ERROR(CheckTierIsThere(*survivor));
        return survivor->state().catalog().group_count();
      },
      .read = [survivor, keys](GroupId group, absl::string_view held,
                               TakeChunk take) -> absl::Status {
        std::cout << "Copying group " << group.value() << "\n" << std::flush;
        if (group == kMetaGroup) return SendMetaGroup(*survivor, keys, take);
        ASSIGN_OR_RETURN(
            const std::unique_ptr<StateSource> source,
            survivor->state().OpenSource(group, WithExactLinks(held)));
        while (true) {
          ASSIGN_OR_RETURN(const std::string chunk, source->Next());
          if (chunk.empty()) return absl::OkStatus();
          RETURN_IF_ERROR(take(chunk));
        }
      },
      .salvages = [survivor](GroupId group) { return survivor->Has(group); },
      .read_intact =
          [survivor](GroupId group, absl::string_view held, TakeChunk take) {
            std::cout << "Copying the intact records of group " << group.value()
                      << "\n"
                      << std::flush;
            return ReadIntactRecords(survivor->state(), group, held, take);
          }};
}

absl::Status DescribeResult(const std::string& place, const AddedRun& added) {
  if (!added.missing_groups.empty()) {
    std::cout
        << "This cell's groups are saved, but " << added.missing_groups.size()
        << " groups of other cells are still missing. Salvage one node of each "
           "cell to the same location, and that of the first cell last.\n";
    return added.missing_groups.front() == kMetaGroup
               ? absl::OkStatus()
               : absl::FailedPreconditionError(
                     "the backup is incomplete; salvage the other cells, and "
                     "then this node again");
  }
  std::cout << "Checking the backup\n" << std::flush;
  ASSIGN_OR_RETURN(const OpenedBackup backup, OpenBackup(place));
  ASSIGN_OR_RETURN(const std::vector<RunCheck> checks, CheckBackup(backup));
  for (const std::string& loss : checks.back().losses)
    std::cout << "Lost: " << loss << "\n";
  for (const std::string& hole : checks.back().holes)
    std::cout << "Lost: " << hole << "\n";
  for (const std::string& warning : checks.back().warnings)
    std::cout << warning << "\n";
  const bool has_holes = !checks.back().holes.empty();
  std::cout << "Run " << added.run.name
            << (has_holes ? " has holes." : " is complete.")
            << " Start three nodes with empty "
            << "data directories and `--restore " << place << "`.\n";
  if (!has_holes) return absl::OkStatus();
  return absl::DataLossError(
      "the run can be restored, but lacks the records of lost objects; if you "
      "have them, put them back into the tier and salvage again first");
}

}  // namespace

absl::Status Salvage(const NodeConfig& config, const DaemonFlags& flags) {
  MakeDataPrivate(config.data_dir, config.channels.buckets);
  ASSIGN_OR_RETURN(const std::unique_ptr<ObjectStore> store,
                   ObjectStore::Open(flags.salvage));
  Survivor survivor;
  RETURN_IF_ERROR(survivor.Open(config));
  RETURN_IF_ERROR(CheckPeersAreGone(config, survivor));
  const auto explain = [&survivor](const absl::Status& status) {
    return absl::Status(
        status.code(),
        absl::StrCat(status.message(), "\n",
                     survivor.has_retired()
                         ? "The node has retired, but keeps its data. Run the "
                           "salvage again."
                         : "The node is unchanged."));
  };
  const absl::Status is_older = CheckBackupIsOlder(*store, survivor);
  if (!is_older.ok()) return explain(is_older);
  const absl::Status has_tier = CheckTierIsThere(survivor);
  if (!has_tier.ok()) return explain(has_tier);
  if (survivor.Has(kMetaGroup)) {
    const absl::Status has_keys =
        SendMetaGroup(survivor, config.master_keys,
                      [](absl::string_view) { return absl::OkStatus(); });
    if (!has_keys.ok()) return explain(has_keys);
  }
  RETURN_IF_ERROR(DescribeRisk(survivor, flags.salvage));
  RETURN_IF_ERROR(Confirm(config.cluster, flags.confirm));
  const absl::StatusOr<AddedRun> added =
      AddRun(*store, SourceOf(&survivor, config.master_keys), absl::Now());
  if (added.ok()) return DescribeResult(flags.salvage, *added);
  return explain(added.status());
}

}  // namespace trireme
