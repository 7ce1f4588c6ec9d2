#include "storage/backup/backup_parts.h"

#include <string>
#include <vector>

#include "absl/container/flat_hash_map.h"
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

absl::Status ReadBlocksUpTo(const OpenedBackup& backup, size_t last_run,
                            GroupId group, TakeBlock take) {
  absl::flat_hash_map<ShardKey, Counter> next;
  const auto take_new = [&](const BlockView& block) {
    Counter& expected = next[block.id.shard];
    if (block.id.first < expected) return absl::OkStatus();
    expected = block.last() + 1;
    return take(block);
  };
  for (size_t i = 0; i <= last_run; ++i) {
    const BackupRun& run = backup.index.runs[i];
    for (const BackupPart* part : run.PartsOf(group.value()))
      RETURN_IF_ERROR(ReadPart(backup, run, *part, take_new).status());
  }
  return absl::OkStatus();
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
