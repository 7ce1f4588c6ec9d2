#include "storage/backup/run_writer.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <set>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "proto/common/crypto/sha256.h"
#include "storage/backup/backup_holes.h"
#include "storage/backup/backup_leftovers.h"
#include "storage/backup/plain_secrets.h"
#include "storage/base/sequence_number.h"
#include "storage/base/status_macros.h"
#include "storage/catalog/account_settings.h"
#include "storage/state/group_install.h"
#include "storage/tables/system_tables.h"
#include "trireme/internal/queue_rows.pb.h"

namespace trireme {
namespace {

constexpr int kReadAttempts = 3;
constexpr absl::string_view kProgressSuffix = ".json";

absl::Status CheckPresent(ObjectStore& store, const std::string& name,
                          const BackupPart& part) {
  const absl::StatusOr<uint64_t> size = store.SizeOf(name);
  if (!size.ok() && !absl::IsNotFound(size.status())) return size.status();
  if (size.ok() && *size == part.bytes) return absl::OkStatus();
  return absl::FailedPreconditionError(absl::StrCat(
      store.PathOf(name), size.ok() ? " has the wrong size" : " is missing",
      ", so this backup cannot be restored; start a new backup in another "
      "location"));
}

std::set<GroupId> GroupsWithJournals(const GroupInstall& meta) {
  std::set<GroupId> groups;
  for (const auto& [key, item] :
       ItemsWithPrefix(meta.tables(), kQueueTable, kQueueRowPrefix)) {
    v1::QueueRow queue;
    if (!queue.ParseFromString(*item.bytes)) continue;
    for (const v1::QueueJournalPlace& journal : queue.journals())
      groups.emplace(journal.group());
  }
  return groups;
}

// Claims to hold every record of a group's streams, so that only the journals
// are sent.
std::string HoldingAllRecords(const GroupInstall& meta, GroupId group) {
  std::vector<ShardChange> logs;
  for (const auto& stream : meta.streams()) {
    for (const Shard& shard : stream->shards) {
      for (const Extent& extent : shard.Extents()) {
        if (extent.group == group)
          logs.push_back({{stream->id, extent.log}, {.next = kCounterMax}});
      }
    }
  }
  return EncodeHeld(logs);
}

// Queues must not wait for records that a log has lost at its end.
std::string HeldWithout(const std::vector<LogGap>& gaps,
                        const GroupInstall& state) {
  std::vector<ShardChange> logs(state.shards().begin(), state.shards().end());
  for (const LogGap& gap : gaps) {
    for (ShardChange& log : logs) {
      if (gap.is_at_end && log.shard == gap.log) log.record.next = gap.from;
    }
  }
  return EncodeHeld(logs);
}

// Claims to hold every record but those of the hole.
std::string HoldingAllBut(const LogHole& hole, const GroupInstall& state) {
  std::vector<ShardChange> logs;
  for (const ShardChange& log : state.shards()) {
    logs.push_back(
        {log.shard, {.next = log.shard == hole.log ? hole.from : kCounterMax}});
  }
  return AcceptingHoles(EncodeHeld(logs), hole.until);
}

class RunWriter {
 public:
  RunWriter(ObjectStore& store, const BackupSource& source, BackupIndex index,
            absl::Time now)
      : store_(store), source_(source), index_(std::move(index)) {
    run_.name = BackupRun::NewName(now);
    run_.is_salvaged = source.salvages != nullptr;
    basis_ = ToHex(Sha256(absl::StrCat(index_.Text(), run_.is_salvaged)));
  }

  absl::StatusOr<AddedRun> Write() {
    AddedRun added{.is_incremental = !index_.runs.empty()};
    // A cluster that rejects the backup does so before anything is written.
    GroupInstall meta;
    if (!run_.is_salvaged)
      RETURN_IF_ERROR(Copy(kMetaGroup, "", "", nullptr, &meta));
    absl::Status written = Resume();
    for (const BackupPart& part : run_.resumed)
      added.resumed_bytes += part.bytes;
    if (written.ok()) written = CopyGroups(std::move(meta), &added);
    if (written.ok() && !added.missing_groups.empty()) return added;
    std::vector<RunDirectory> attempts;
    if (written.ok()) written = Commit(&attempts);
    if (!written.ok()) RETURN_IF_ERROR(Explain(written));
    added.run = run_;
    added.holes = DescribeHoles(run_, streams_, ExpiryTime(run_.expiry_time()));
    added.cleanup = RemoveUnnamed(store_, index_, attempts);
    return added;
  }

 private:
  bool Has(GroupId group) const {
    return source_.salvages == nullptr || source_.salvages(group);
  }

  // The directories of attempts that did not become runs, oldest first.
  absl::StatusOr<std::vector<RunDirectory>> ListAttempts() const {
    ASSIGN_OR_RETURN(const std::vector<std::string> names,
                     ListRunDirectories(store_));
    std::set<std::string> runs;
    for (const BackupRun& run : index_.runs) runs.insert(run.name);
    std::vector<RunDirectory> attempts;
    for (const std::string& name : names) {
      if (runs.contains(name)) continue;
      ASSIGN_OR_RETURN(RunDirectory directory, ListRunDirectory(store_, name));
      if (directory.HasMarker()) attempts.push_back(std::move(directory));
    }
    return attempts;
  }

  // Nothing if the attempt continues another index, or is not whole.
  absl::StatusOr<std::vector<BackupPart>> PartsOf(
      const RunDirectory& attempt) const {
    std::vector<BackupPart> parts;
    // The marker sorts first, and has what the attempt itself had resumed.
    for (const std::string& name : attempt.objects) {
      if (!absl::EndsWith(name, kProgressSuffix)) continue;
      ASSIGN_OR_RETURN(const SmallObject object, store_.Get(name));
      const auto progress = BackupProgress::Parse(object.bytes);
      if (!progress.ok() || progress->basis != basis_)
        return std::vector<BackupPart>();
      parts.insert(parts.end(), progress->parts.begin(), progress->parts.end());
    }
    BackupRun earlier;
    earlier.resumed = parts;
    for (const BackupPart* part : earlier.AllParts()) {
      const absl::Status present =
          CheckPresent(store_, run_.NameOf(*part), *part);
      if (absl::IsFailedPrecondition(present)) return std::vector<BackupPart>();
      RETURN_IF_ERROR(present);
    }
    return parts;
  }

  absl::Status Resume() {
    ASSIGN_OR_RETURN(const std::vector<RunDirectory> attempts, ListAttempts());
    for (const RunDirectory& attempt : attempts) {
      ASSIGN_OR_RETURN(std::vector<BackupPart> parts, PartsOf(attempt));
      if (parts.size() >= run_.resumed.size()) run_.resumed = std::move(parts);
    }
    return WriteProgress(kAttemptMarker, run_.resumed);
  }

  absl::Status WriteProgress(absl::string_view file,
                             std::vector<BackupPart> parts) {
    for (BackupPart& part : parts) {
      if (!part.directory.empty()) continue;
      part.directory = run_.name;
      for (BackupPart& fill : part.fills) fill.directory = run_.name;
    }
    ASSIGN_OR_RETURN(const std::unique_ptr<ObjectWriter> object,
                     store_.Create(absl::StrCat(run_.name, "/", file)));
    RETURN_IF_ERROR(
        object->Write(BackupProgress{basis_, std::move(parts)}.Text()));
    return object->Finish();
  }

  // The order matters. Whatever a queue or a consumer has acknowledged is read
  // before the records, so that its results are in the run too.
  absl::Status CopyGroups(GroupInstall meta, AddedRun* result) {
    std::vector<GroupId>* const missing = &result->missing_groups;
    uint32_t count = source_.group_count;
    if (source_.open != nullptr) {
      ASSIGN_OR_RETURN(count, source_.open());
    }
    if (!index_.runs.empty())
      count = std::max<uint32_t>(count, index_.runs.back().groups.size());
    if (!run_.is_salvaged) RETURN_IF_ERROR(CopyJournals(meta));
    if (Has(kMetaGroup)) {
      RETURN_IF_ERROR(
          Copy(kMetaGroup, "group-0", "", &run_.groups.emplace_back(), &meta));
    } else {
      run_.groups.emplace_back();
      missing->push_back(kMetaGroup);
    }
    result->left_out_secrets = DescribeLeftOutSecrets(meta.tables());
    for (const AddedGroups& added : meta.account().added_groups)
      count = std::max(count, added.until);
    for (uint32_t group = 1; group < count; ++group)
      RETURN_IF_ERROR(CopyRecords(GroupId(group), missing));
    if (!run_.is_salvaged) {
      RETURN_IF_ERROR(Copy(kMetaGroup, "group-0-after", "",
                           &run_.meta_after.emplace(), &meta));
    }
    for (const auto& stream : meta.streams()) {
      if (stream->status != StreamStatus::kDeleting)
        streams_[stream->id] = stream;
    }
    return absl::OkStatus();
  }

  absl::Status CopyJournals(const GroupInstall& meta) {
    for (const GroupId group : GroupsWithJournals(meta)) {
      GroupInstall state;
      BackupPart& part = run_.journals.emplace_back();
      RETURN_IF_ERROR(Copy(group, absl::StrCat("journals-", group.value()),
                           HoldingAllRecords(meta, group), &part, &state));
      part.held.clear();
    }
    return absl::OkStatus();
  }

  absl::Status CopyRecords(GroupId group, std::vector<GroupId>* missing) {
    const auto resumed = std::find_if(
        run_.resumed.rbegin(), run_.resumed.rend(),
        [&](const BackupPart& part) { return part.group == group.value(); });
    const bool is_resumed = resumed != run_.resumed.rend();
    BackupPart& part = run_.groups.emplace_back();
    if (!Has(group)) {
      if (!is_resumed) {
        missing->push_back(group);
        return absl::OkStatus();
      }
      part = *resumed;
      run_.resumed.erase(std::next(resumed).base());
      return absl::OkStatus();
    }
    BackupPart before;
    if (is_resumed) {
      before = *resumed;
    } else if (!index_.runs.empty() &&
               group.value() < index_.runs.back().groups.size()) {
      before = index_.runs.back().groups[group.value()];
    }
    GroupInstall state;
    RETURN_IF_ERROR(Copy(group, absl::StrCat("group-", group.value()),
                         AcceptingHoles(before.held, kCounterMax), &part,
                         &state));
    // A gap at the end of a log was not held, so it has been read again.
    for (const LogGap& gap : before.gaps) {
      if (!gap.is_at_end) part.gaps.push_back(gap);
    }
    for (size_t i = 0; i < before.holes.size(); ++i)
      RETURN_IF_ERROR(Refill(before.holes[i], i, state, &part));
    return WriteProgress(absl::StrCat(part.file, kProgressSuffix), {part});
  }

  // Asks for the records of an earlier hole again, and gives `part` what is
  // left of the hole. A fill that the part does not name becomes a leftover.
  absl::Status Refill(const LogHole& hole, size_t number,
                      const GroupInstall& state, BackupPart* part) {
    if (!state.RecordOf(hole.log).exists()) return absl::OkStatus();
    BackupPart fill;
    GroupInstall ignored;
    RETURN_IF_ERROR(Copy(GroupId(part->group),
                         absl::StrCat(part->file, "-fill-", number),
                         HoldingAllBut(hole, state), &fill, &ignored));
    const bool is_unchanged = fill.holes.size() == 1 &&
                              fill.holes.front().from == hole.from &&
                              fill.holes.front().until == hole.until;
    if (is_unchanged || !fill.gaps.empty()) {
      part->holes.push_back(hole);
      return absl::OkStatus();
    }
    for (LogHole& left : std::exchange(fill.holes, {})) {
      if (left.log == hole.log) part->holes.push_back(std::move(left));
    }
    fill.held.clear();
    fill.filled = hole;
    part->fills.push_back(std::move(fill));
    return absl::OkStatus();
  }

  // Without a `part`, the state is only read.
  absl::Status Copy(GroupId group, const std::string& file,
                    absl::string_view held, BackupPart* part,
                    GroupInstall* state) {
    for (int attempt = 1;; ++attempt) {
      absl::Status copied = CopyOnce(group, file, held, part, state);
      if (!copied.ok() && group != kMetaGroup && source_.read_intact != nullptr)
        copied = CopyOnce(group, file, held, part, state, /*only_intact=*/true);
      const bool may_pass =
          absl::IsUnavailable(copied) || absl::IsDeadlineExceeded(copied);
      if (!may_pass || attempt == kReadAttempts) return copied;
    }
  }

  absl::Status CopyOnce(GroupId group, const std::string& file,
                        absl::string_view held, BackupPart* part,
                        GroupInstall* state, bool only_intact = false) {
    std::optional<ChunkWriter> chunks;
    if (part != nullptr) {
      ASSIGN_OR_RETURN(std::unique_ptr<ObjectWriter> object,
                       store_.Create(absl::StrCat(run_.name, "/", file)));
      chunks.emplace(std::move(object));
    }
    *state = GroupInstall();
    const auto take = [&](absl::string_view chunk) {
      std::vector<BlockView> blocks;
      // The holes, which follow the end, go to the index instead.
      const bool is_stored = chunks.has_value() && !state->complete();
      RETURN_IF_ERROR(state->Add(group, chunk, &blocks));
      return is_stored ? chunks->Add(chunk) : absl::OkStatus();
    };
    std::vector<LogGap> gaps;
    if (only_intact) {
      ASSIGN_OR_RETURN(gaps, source_.read_intact(group, held, take));
    } else {
      RETURN_IF_ERROR(source_.read(group, held, take));
    }
    if (!state->complete()) {
      return absl::DataLossError(
          absl::StrCat("the snapshot of group ", group.value(),
                       " ended early; run the backup again"));
    }
    if (HasPlainSecrets(state->tables())) {
      return absl::FailedPreconditionError(
          "cannot back up the cluster: the node runs release 0.4 or earlier, "
          "and sends secrets in plaintext; give all nodes a master key and run "
          "`trireme cluster rewrap-keys`, or use an upgraded node");
    }
    if (part == nullptr) return absl::OkStatus();
    *part = {.file = file,
             .index = state->position().index,
             .term = state->position().term,
             .stamp_ms = state->position().stamp_ms,
             .held = HeldWithout(gaps, *state),
             .group = group.value(),
             .gaps = gaps,
             .holes = state->holes()};
    return chunks->Finish(part);
  }

  absl::Status Commit(std::vector<RunDirectory>* attempts) {
    ASSIGN_OR_RETURN(*attempts, ListAttempts());
    index_.runs.push_back(run_);
    return index_.Write(store_);
  }

  // OK if the index has the run after all, because only a response was lost.
  absl::Status Explain(const absl::Status& failure) {
    if (absl::IsCancelled(failure)) return failure;
    const absl::StatusOr<BackupIndex> now = BackupIndex::Read(store_);
    if (!now.ok() || now->version == index_.version) return failure;
    if (absl::c_any_of(now->runs, [&](const BackupRun& run) {
          return run.name == run_.name;
        }))
      return absl::OkStatus();
    // The next run removes what is left if this fails.
    if (const auto own = ListRunDirectory(store_, run_.name); own.ok())
      RemoveUnnamed(store_, *now, {*own}).IgnoreError();
    return absl::AbortedError(
        "another run or a prune changed the backup at the same time; it is "
        "intact, so run this command again");
  }

  ObjectStore& store_;
  const BackupSource& source_;
  BackupIndex index_;
  BackupRun run_;
  std::string basis_;
  StreamsById streams_;  // At the end of the run.
};

}  // namespace

uint32_t BackupFormatLevel() { return kFormatLevel; }

absl::StatusOr<AddedRun> AddRun(ObjectStore& store, const BackupSource& source,
                                absl::Time now) {
  ASSIGN_OR_RETURN(BackupIndex index, BackupIndex::Read(store));
  if (index.runs.empty()) {
    index.cluster = source.cluster;
    index.cluster_id = source.cluster_id;
  } else if (index.cluster_id != source.cluster_id) {
    return absl::InvalidArgumentError(
        absl::StrCat(store.PathOf(""),
                     " contains a backup of another cluster, or of this one "
                     "before it was restored; choose another location"));
  }
  // A run is worth nothing without those before it.
  for (const BackupRun& run : index.runs) {
    for (const BackupPart* part : run.AllParts())
      RETURN_IF_ERROR(CheckPresent(store, run.NameOf(*part), *part));
  }
  return RunWriter(store, source, std::move(index), now).Write();
}

}  // namespace trireme
