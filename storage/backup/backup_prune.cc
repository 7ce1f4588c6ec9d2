#include "storage/backup/backup_prune.h"

#include <algorithm>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "storage/backup/backup_leftovers.h"
#include "storage/backup/backup_parts.h"
#include "storage/base/status_macros.h"
#include "storage/shards/retention.h"

namespace trireme {
namespace {

constexpr int kCommitAttempts = 5;

using Trims = std::map<StreamId, int64_t>;  // Stream::trimmed_until_ms.

// Writes one object that has a group as of the run `base`, with all its
// records.
absl::StatusOr<BackupPart> FoldGroup(const OpenedBackup& backup, size_t base,
                                     GroupId group, const Trims& trims,
                                     absl::Time now,
                                     const std::string& directory) {
  const BackupRun& run = backup.index.runs[base];
  BackupPart part = run.groups[group.value()];
  ASSIGN_OR_RETURN(const GroupInstall header,
                   ReadPartHeader(backup, run, part));
  part.directory = directory;
  part.fills.clear();
  ASSIGN_OR_RETURN(std::unique_ptr<ObjectWriter> object,
                   backup.store->Create(run.NameOf(part)));
  ChunkWriter writer(std::move(object));
  const auto write = [&writer](absl::string_view chunk) {
    return writer.Add(chunk);
  };
  ChunkStream chunks(group, header.position(), write);
  chunks.AddRowsOf(header);
  // The clocks may have been ahead during the run.
  const int64_t now_ms =
      absl::ToUnixMillis(std::min(run.expiry_time(), now)) - kExpirySlackMs;
  RETURN_IF_ERROR(
      ReadBlocksUpTo(backup, base, group, [&](const BlockView& block) {
        const ShardRecord log = header.RecordOf(block.id.shard);
        // A salvaged run may be behind the run before it.
        const bool is_ahead = !log.imported && CounterIndex(block.id.first) >
                                                   header.position().index;
        if (is_ahead) {
          return absl::FailedPreconditionError(
              absl::StrCat("cannot prune: run ", run.name,
                           " lacks records that an older run has, as can "
                           "happen after a salvage; keep the older run too"));
        }
        const auto trim = trims.find(block.id.shard.stream);
        if (log.exists() &&
            block.arrival_ms >= HorizonOf(log.retention, now_ms) &&
            (trim == trims.end() || block.arrival_ms >= trim->second))
          chunks.Next().AddBlock(block);
        return chunks.status();
      }));
  RETURN_IF_ERROR(chunks.Finish());
  RETURN_IF_ERROR(writer.Finish(&part));
  return part;
}

absl::StatusOr<std::vector<RunDirectory>> ListAllDirectories(
    ObjectStore& store, const std::set<std::string>& traces) {
  ASSIGN_OR_RETURN(const std::vector<std::string> names,
                   ListRunDirectories(store, traces));
  std::vector<RunDirectory> directories;
  for (const std::string& name : names) {
    ASSIGN_OR_RETURN(directories.emplace_back(), ListRunDirectory(store, name));
  }
  return directories;
}

}  // namespace

size_t CountRunsBefore(const BackupIndex& index, absl::Time time) {
  size_t count = 0;
  while (count + 1 < index.runs.size() && index.runs[count].started() < time)
    ++count;
  return count;
}

absl::Status PruneBackup(OpenedBackup* backup, size_t count, absl::Time now) {
  ObjectStore& store = *backup->store;
  const std::string directory = BackupRun::NewName(now);
  BackupRun base = backup->index.runs[count];
  if (count > 0) {
    base.resumed.clear();
    ASSIGN_OR_RETURN(const GroupInstall meta,
                     ReadPartHeader(*backup, base, base.groups.front()));
    Trims trims;
    for (const auto& stream : meta.streams())
      trims[stream->id] = stream->trimmed_until_ms;
    for (uint32_t group = 1; group < base.groups.size(); ++group) {
      ASSIGN_OR_RETURN(
          base.groups[group],
          FoldGroup(*backup, count, GroupId(group), trims, now, directory));
    }
  }
  for (int attempt = 0; attempt < kCommitAttempts; ++attempt) {
    ASSIGN_OR_RETURN(BackupIndex index, BackupIndex::Read(store));
    if (index.prune_id != backup->index.prune_id ||
        index.runs.size() <= count || index.runs[count].name != base.name)
      break;
    std::set<std::string> traces;
    absl::Status traced = store.ListTraces("", &traces);
    if (!TracesRemain(traced)) RETURN_IF_ERROR(traced);
    ASSIGN_OR_RETURN(const std::vector<RunDirectory> directories,
                     ListAllDirectories(store, traces));
    index.runs.erase(index.runs.begin(),
                     index.runs.begin() + static_cast<std::ptrdiff_t>(count));
    index.runs.front() = base;
    index.prune_id = directory;
    const absl::Status written = index.Write(store);
    if (absl::IsAborted(written)) continue;
    RETURN_IF_ERROR(written);
    backup->index = std::move(index);
    RETURN_IF_ERROR(RemoveUnnamed(store, backup->index, directories));
    return traced;
  }
  return absl::AbortedError(
      "the backup changed during the prune; it is intact, so run this command "
      "again");
}

}  // namespace trireme
