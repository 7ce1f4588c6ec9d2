#include "storage/backup/queue_progress.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "storage/backup/backup_parts.h"
#include "storage/base/status_macros.h"
#include "storage/queues/journal_replay.h"
#include "storage/tables/system_tables.h"
#include "trireme/internal/queue_rows.pb.h"

namespace trireme {
namespace {

using ShardEnds = std::map<ShardIndex, Counter>;
using Journals = std::map<ShardKey, JournalReplay>;

StreamId JournalStreamOf(const v1::QueueRow& queue) {
  return StreamId(kFirstJournalStream.value() + queue.number());
}

// The newest journal that has its whole snapshot; null: there is none.
const JournalReplay* NewestOf(const Journals& journals, StreamId queue) {
  const JournalReplay* newest = nullptr;
  for (auto at = journals.lower_bound({queue, ShardIndex(0)});
       at != journals.end() && at->first.stream == queue; ++at) {
    if (at->second.begins) newest = &at->second;
  }
  return newest;
}

absl::StatusOr<Journals> ReadJournalParts(const OpenedBackup& backup,
                                          const BackupRun& run) {
  Journals journals;
  for (const BackupPart& part : run.journals) {
    RETURN_IF_ERROR(ReadPart(backup, run, part, [&](const BlockView& block) {
                      return block.id.shard.stream < kFirstJournalStream
                                 ? absl::OkStatus()
                                 : journals[block.id.shard].Add(block.batch);
                    }).status());
  }
  return journals;
}

// Runs of release 0.2 have journals only among the records of their groups. The
// queue's row may name an older journal than the group has.
absl::Status SearchGroups(const OpenedBackup& backup, size_t last_run,
                          const std::set<StreamId>& queues,
                          Journals* journals) {
  const BackupRun& run = backup.index.runs[last_run];
  for (uint32_t group = 1; group < run.groups.size(); ++group) {
    ASSIGN_OR_RETURN(const GroupInstall header,
                     ReadPartHeader(backup, run, run.groups[group]));
    Journals found;
    for (const ShardChange& log : header.shards()) {
      if (queues.contains(log.shard.stream) && log.record.exists())
        found.try_emplace(log.shard);
    }
    if (found.empty()) continue;
    RETURN_IF_ERROR(ReadBlocksUpTo(
        backup, last_run, GroupId(group), [&](const BlockView& block) {
          const auto journal = found.find(block.id.shard);
          return journal == found.end() ? absl::OkStatus()
                                        : journal->second.Add(block.batch);
        }));
    for (auto& [log, journal] : found) (*journals)[log] = std::move(journal);
  }
  return absl::OkStatus();
}

v1::QueueSnapshot Clipped(const v1::QueueSnapshot& part,
                          const ShardEnds& ends) {
  v1::QueueSnapshot clipped;
  clipped.set_at_ms(part.at_ms());
  for (const v1::QueueShard& shard : part.shards()) {
    const auto end = ends.find(ShardIndex(shard.shard()));
    if (end == ends.end()) continue;
    v1::QueueShard& added = *clipped.add_shards();
    added.set_shard(shard.shard());
    added.set_next(std::min(shard.next(), end->second));
  }
  for (const v1::OpenQueueRecord& record : part.records()) {
    const auto end = ends.find(ShardIndex(record.shard()));
    if (end != ends.end() && record.counter() < end->second)
      *clipped.add_records() = record;
  }
  return clipped;
}

StoredItem ItemOf(const google::protobuf::MessageLite& row,
                  ItemVersion version) {
  return {version,
          std::make_shared<const std::string>(row.SerializeAsString())};
}

struct BackedUpQueue {
  std::string key;
  ItemVersion version = 0;
  v1::QueueRow row;
};

void ReplaceState(const BackedUpQueue& queue, const QueueState& state,
                  const ShardEnds& ends, TableNumber table,
                  ItemTables* tables) {
  const std::string prefix =
      QueueStatePrefix(absl::StripPrefix(queue.key, kQueueRowPrefix));
  for (const auto& [key, item] : ItemsWithPrefix(*tables, kQueueTable, prefix))
    tables->Apply({.table = table, .items = {{key, std::nullopt}}});
  size_t number = 0;
  for (const v1::QueueSnapshot& part : state.Snapshot(kQueueSnapshotRecords)) {
    tables->Apply(
        {.table = table,
         .items = {{absl::StrCat(prefix, absl::Dec(number++, absl::kZeroPad6)),
                    ItemOf(Clipped(part, ends), queue.version)}}});
  }
}

}  // namespace

absl::StatusOr<std::map<ShardIndex, Counter>> ShardEndsIn(
    const BackupRun& run, const Stream& stream) {
  std::map<GroupId, HeldShards> held;
  ShardEnds ends;
  for (const Shard& shard : stream.shards) {
    Counter& end = ends[shard.index];
    for (const Extent& extent : shard.Extents()) {
      if (extent.group.value() >= run.groups.size()) continue;
      const auto [logs, is_new] = held.try_emplace(extent.group);
      if (is_new) {
        ASSIGN_OR_RETURN(logs->second,
                         DecodeHeld(run.groups[extent.group.value()].held));
      }
      const Counter next = logs->second[{stream.id, extent.log}];
      if (next > 0) end = std::max(end, extent.InShard(next));
    }
  }
  return ends;
}

absl::StatusOr<std::vector<std::string>> RestoreQueueProgress(
    const OpenedBackup& backup, size_t run, RestoredCatalog* catalog) {
  std::vector<BackedUpQueue> queues;
  for (const auto& [key, item] :
       ItemsWithPrefix(catalog->tables, kQueueTable, kQueueRowPrefix)) {
    BackedUpQueue queue{key, item.version, {}};
    if (queue.row.ParseFromString(*item.bytes) && queue.row.journals_size() > 0)
      queues.push_back(std::move(queue));
  }
  std::vector<std::string> without_journal;
  if (queues.empty()) return without_journal;
  ASSIGN_OR_RETURN(Journals journals,
                   ReadJournalParts(backup, backup.index.runs[run]));
  std::set<StreamId> missing;
  for (const BackedUpQueue& queue : queues) {
    if (NewestOf(journals, JournalStreamOf(queue.row)) == nullptr)
      missing.insert(JournalStreamOf(queue.row));
  }
  if (!missing.empty())
    RETURN_IF_ERROR(SearchGroups(backup, run, missing, &journals));

  const TableNumber table = catalog->tables.Find(kQueueTable)->first;
  for (BackedUpQueue& queue : queues) {
    queue.row.clear_journals();
    catalog->tables.Apply(
        {.table = table,
         .items = {{queue.key, ItemOf(queue.row, queue.version)}}});
    const auto stream = catalog->streams.find(StreamId(queue.row.stream_id()));
    if (stream == catalog->streams.end()) continue;
    const JournalReplay* const journal =
        NewestOf(journals, JournalStreamOf(queue.row));
    if (journal == nullptr) {
      without_journal.push_back(queue.row.name());
      continue;
    }
    ASSIGN_OR_RETURN(const ShardEnds ends,
                     ShardEndsIn(backup.index.runs[run], *stream->second));
    ReplaceState(queue, journal->state, ends, table, &catalog->tables);
  }
  return without_journal;
}

}  // namespace trireme
