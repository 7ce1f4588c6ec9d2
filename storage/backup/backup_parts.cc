#include "storage/backup/backup_parts.h"

#include <algorithm>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "storage/base/sequence_number.h"
#include "storage/base/status_macros.h"

namespace trireme {
namespace {

absl::StatusOr<GroupInstall> ReadState(const OpenedBackup& backup,
                                       const BackupRun& run,
                                       const BackupPart& part,
                                       bool stops_at_blocks, TakeBlock take) {
  const std::string name = run.NameOf(part);
  GroupInstall state;
  bool has_stopped = false;
  const absl::Status read =
      ReadChunks(*backup.store, name, part, [&](absl::string_view chunk) {
        std::vector<BlockView> blocks;
        const absl::Status added =
            state.Add(GroupId(part.group), chunk, &blocks);
        if (!added.ok())
          return DamagedObjectError(*backup.store, name, added.message());
        has_stopped = stops_at_blocks && !blocks.empty();
        if (has_stopped) return absl::CancelledError();
        for (const BlockView& block : blocks) RETURN_IF_ERROR(take(block));
        return backup.on_read ? backup.on_read(chunk.size()) : absl::OkStatus();
      });
  if (has_stopped) return state;
  RETURN_IF_ERROR(read);
  if (state.complete()) return state;
  return DamagedObjectError(*backup.store, name, "it is truncated");
}

struct PartOfRun {
  const BackupRun* run = nullptr;
  const BackupPart* part = nullptr;
};

// Passes each log's blocks on once and in order, so it reads a later run's fill
// when it comes to the hole.
class OrderedBlocks {
 public:
  OrderedBlocks(const OpenedBackup* backup, TakeBlock take)
      : backup_(*backup), take_(take) {}

  // `parts` are of one group, oldest first.
  absl::Status Read(const std::vector<PartOfRun>& parts) {
    for (const auto& [run, part] : parts) {
      for (const BackupPart& fill : part->fills) {
        const LogHole hole = fill.filled.value_or(LogHole());
        fills_.insert({{hole.log, hole.from}, {run, &fill}});
      }
    }
    const auto take = [this](const BlockView& block) { return Take(block); };
    for (const auto& [run, part] : parts)
      RETURN_IF_ERROR(ReadPart(backup_, *run, *part, take).status());
    while (!fills_.empty())
      RETURN_IF_ERROR(FillUpTo(fills_.begin()->first.first, kCounterMax));
    return absl::OkStatus();
  }

 private:
  absl::Status Take(const BlockView& block) {
    RETURN_IF_ERROR(FillUpTo(block.id.shard, block.id.first));
    Counter& expected = next_[block.id.shard];
    if (block.id.first < expected) return absl::OkStatus();
    expected = block.last() + 1;
    return take_(block);
  }

  // A fill may have holes itself, which later ones fill.
  absl::Status FillUpTo(ShardKey log, Counter counter) {
    while (true) {
      const auto first = fills_.lower_bound({log, 0});
      if (first == fills_.end() || first->first.first != log ||
          std::min(first->first.second, kCounterMax) > counter)
        return absl::OkStatus();
      const PartOfRun fill = fills_.extract(first).mapped();
      RETURN_IF_ERROR(
          ReadFill(backup_, *fill.run, *fill.part,
                   [this](const BlockView& block) { return Take(block); }));
    }
  }

  const OpenedBackup& backup_;
  const TakeBlock take_;
  // By where their holes begin, and then oldest first.
  std::multimap<std::pair<ShardKey, Counter>, PartOfRun> fills_;
  absl::flat_hash_map<ShardKey, Counter> next_;
};

}  // namespace

absl::StatusOr<GroupInstall> ReadPart(const OpenedBackup& backup,
                                      const BackupRun& run,
                                      const BackupPart& part, TakeBlock take) {
  return ReadState(backup, run, part, /*stops_at_blocks=*/false, take);
}

absl::StatusOr<GroupInstall> ReadPartHeader(const OpenedBackup& backup,
                                            const BackupRun& run,
                                            const BackupPart& part) {
  return ReadState(backup, run, part, /*stops_at_blocks=*/true,
                   [](const BlockView&) { return absl::OkStatus(); });
}

absl::Status ReadFill(const OpenedBackup& backup, const BackupRun& run,
                      const BackupPart& fill, TakeBlock take) {
  return ReadPart(backup, run, fill,
                  [&](const BlockView& block) {
                    const bool is_wanted = fill.filled.has_value() &&
                                           block.id.shard == fill.filled->log &&
                                           block.id.first < fill.filled->until;
                    return is_wanted ? take(block) : absl::OkStatus();
                  })
      .status();
}

absl::Status ReadBlocksUpTo(const OpenedBackup& backup, size_t last_run,
                            GroupId group, TakeBlock take) {
  std::vector<PartOfRun> parts;
  for (size_t i = 0; i <= last_run; ++i) {
    const BackupRun& run = backup.index.runs[i];
    for (const BackupPart* part : run.PartsOf(group.value()))
      parts.push_back({&run, part});
  }
  return OrderedBlocks(&backup, take).Read(parts);
}

ChunkStream::ChunkStream(GroupId group, const AppliedPosition& position,
                         TakeChunk take)
    : group_(group), take_(take), chunk_(group) {
  chunk_.Begin(position);
}

TransferChunk& ChunkStream::Next() {
  if (chunk_.full()) Flush();
  return chunk_;
}

void ChunkStream::AddRowsOf(const GroupInstall& header) {
  for (const ShardChange& log : header.shards()) Next().AddShard(log);
  for (const PlacedProducerRow& producer : header.producers()) {
    Next().AddProducer({group_, producer.shard, producer.id},
                       EncodeProducerRow(producer.row));
  }
}

absl::Status ChunkStream::Finish() {
  Next().End();
  Flush();
  return status_;
}

void ChunkStream::Flush() {
  if (status_.ok()) status_ = take_(chunk_.Take());
  chunk_ = TransferChunk(group_);
}

}  // namespace trireme
