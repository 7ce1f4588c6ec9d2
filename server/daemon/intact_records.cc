#include "server/daemon/intact_records.h"

#include <algorithm>
#include <limits>
#include <optional>
#include <string>
#include <utility>

#include "storage/backup/backup_parts.h"
#include "storage/base/status_macros.h"

namespace trireme {
namespace {

absl::StatusOr<GroupInstall> ReadWithoutBlocks(StateMachine& state,
                                               GroupId group) {
  ASSIGN_OR_RETURN(const std::string all, state.DescribeHeld(group));
  ASSIGN_OR_RETURN(const auto source, state.OpenSource(group, all));
  GroupInstall header;
  while (!header.complete()) {
    ASSIGN_OR_RETURN(const std::string chunk, source->Next());
    std::vector<BlockView> none;
    RETURN_IF_ERROR(header.Add(group, chunk, &none));
  }
  return header;
}

// A missing or corrupt object leaves a gap. A store that fails must not pass
// for records that are lost.
absl::Status CopyTieredBlocks(const TierReader& tier, TierSpan span,
                              Counter end, ShardLog::Take copy,
                              std::vector<LogGap>* gaps) {
  bool wants_more = true;
  absl::Status copied;
  bool is_in_gap = false;
  while (wants_more && span.from < end) {
    const absl::StatusOr<bool> has_read =
        tier.Read(span, Patience::kOfScan, [&](const StoredBlock& block) {
          span.from = block.stored.last() + 1;
          is_in_gap = false;
          const absl::StatusOr<bool> goes_on = copy(block);
          copied = goes_on.status();
          return wants_more = goes_on.value_or(false);
        });
    RETURN_IF_ERROR(copied);
    if (has_read.ok()) {
      wants_more = wants_more && *has_read;
      continue;
    }
    const std::optional<TierCache::Failure> damage = tier.DamagedFrameOf(span);
    if (!damage.has_value()) return has_read.status();
    const TierFrame* const lost = &damage->frame.frame;
    if (!std::exchange(is_in_gap, true))
      gaps->push_back({span.place.log, span.from, lost->first_ms});
    gaps->back().until_ms = lost->last_ms;
    gaps->back().is_at_end = lost->until >= end;
    span.from = lost->until;
  }
  return absl::OkStatus();
}

absl::Status CopyIntactBlocks(const StateMachine& state, GroupId group,
                              const ShardChange& log, Counter next,
                              ChunkStream* chunks, std::vector<LogGap>* gaps) {
  const Counter local_from = log.record.local_from;
  int64_t last_ms = 0;
  const auto copy = [&](const BlockView& block) {
    if (block.id.first >= log.record.next) return false;
    chunks->Next().AddBlock(block);
    next = block.last() + 1;
    last_ms = block.arrival_ms;
    return chunks->status().ok();
  };
  std::string expanded;
  const auto expand = [&](const StoredBlock& stored) -> absl::StatusOr<bool> {
    ASSIGN_OR_RETURN(const BlockView block, stored.Expand(&expanded));
    return copy(block);
  };
  RETURN_IF_ERROR(CopyTieredBlocks(state.tier(),
                                   {{group, log.shard}, next, local_from},
                                   log.record.next, expand, gaps));
  next = std::max(next, local_from);
  const absl::StatusOr<bool> is_whole = state.shard_log().TryRead(
      group, log.shard, next, std::numeric_limits<size_t>::max(),
      /*horizon_ms=*/0, expand);
  if (is_whole.ok()) return chunks->status();

  bool is_unlinked = false;
  const auto copy_intact = [&](const BlockView& block) {
    if (!block.link.IsTo(next)) {
      // A queue would take the records that a gap in its journal names for
      // acknowledged, so a journal ends at its first gap.
      if (log.shard.stream >= kFirstJournalStream) return absl::OkStatus();
      // Without links, one gap covers all blocks that may have lost neighbors.
      if (!is_unlinked) gaps->push_back({log.shard, next, last_ms});
      gaps->back().until_ms = block.arrival_ms;
    }
    is_unlinked = !block.link.is_known();
    copy(block);
    return chunks->status();
  };
  RETURN_IF_ERROR(
      state.store().ReadIntactBlocks({group, log.shard, next}, copy_intact));
  if (next < log.record.next) {
    gaps->push_back({log.shard, next, last_ms, log.record.last_arrival_ms,
                     /*is_at_end=*/true});
  }
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<std::vector<LogGap>> ReadIntactRecords(StateMachine& state,
                                                      GroupId group,
                                                      absl::string_view held,
                                                      TakeChunk take) {
  ASSIGN_OR_RETURN(HeldShards from, DecodeHeld(held));
  ASSIGN_OR_RETURN(const GroupInstall header, ReadWithoutBlocks(state, group));
  ChunkStream chunks(group, header.position(), take);
  chunks.AddRowsOf(header);
  std::vector<LogGap> gaps;
  for (const ShardChange& log : header.shards()) {
    if (log.record.dropped) continue;
    RETURN_IF_ERROR(
        CopyIntactBlocks(state, group, log, from[log.shard], &chunks, &gaps));
  }
  RETURN_IF_ERROR(chunks.Finish());
  return gaps;
}

}  // namespace trireme
