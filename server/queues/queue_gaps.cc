#include "server/queues/queue_gaps.h"

#include <algorithm>
#include <optional>

#include "server/streams/reading/tiered_backlog.h"
#include "storage/base/status_macros.h"
#include "storage/shards/retention.h"

namespace trireme {
namespace {

constexpr size_t kGapCountBytesMax = size_t{64} << 20;
// Reading a block costs about this much, however small it is.
constexpr size_t kGapBlockCostBytes = 256;

absl::StatusOr<std::optional<QueueGap>> FindGap(const ShardReader& reader,
                                                const Stream& stream,
                                                const Shard& shard,
                                                Counter from) {
  // The index shows that nothing is missing, without a download.
  ASSIGN_OR_RETURN(
      const std::optional<TieredBacklog> tiered,
      FindTieredBacklog(reader.logs(), stream.id, shard, from,
                        absl::ToUnixMillis(reader.ExpiredBefore(stream))));
  if (tiered.has_value() &&
      absl::FromUnixMillis(tiered->oldest_ms) > reader.ExpiredBefore(stream) &&
      !tiered->has_missed)
    return std::optional<QueueGap>();
  ASSIGN_OR_RETURN(const ShardRead read,
                   reader.Read(stream, shard, from, {1, 1}));
  if (read.outcome == ReadOutcome::kNotHereYet)
    return NotHereYet(stream, shard);
  if (!read.skipped_expired) return std::optional<QueueGap>();
  return std::optional(
      QueueGap{shard.index, from, read.run.next - read.run.record_count});
}

uint64_t CountStored(const ShardLogs& logs, StreamId stream, const Shard& shard,
                     const QueueGap& gap, size_t* bytes_left) {
  uint64_t records = 0;
  for (const Extent& extent : shard.Extents()) {
    const LogPlace place{extent.group, {stream, extent.log}};
    if (*bytes_left == 0 || !logs.IsHere(place.group)) continue;
    const auto count = [&](const BlockView& block) -> absl::StatusOr<bool> {
      const Counter first = extent.InShard(block.id.first);
      if (first >= gap.until) return false;
      records += std::min(gap.until, first + block.record_count) -
                 std::max(gap.from, first);
      *bytes_left -=
          std::min(*bytes_left, block.batch.size() + kGapBlockCostBytes);
      return *bytes_left > 0;
    };
    // Whatever goes wrong, the result stays a lower bound.
    logs.ScanStored(place, extent.InLog(gap.from), *bytes_left, count)
        .IgnoreError();
  }
  return records;
}

}  // namespace

Counter ExpectedPosition(const QueueState& state, const Shard& shard,
                         int64_t queue_created_ms) {
  if (const std::optional<Counter> next = state.NextOf(shard.index))
    return *next;
  return EndedBefore(queue_created_ms, shard.created_s) ? 0 : kFirstPosition;
}

std::vector<QueueGap> FindQueueGaps(
    const ShardReader& reader, const Stream& stream,
    const std::map<ShardIndex, Counter>& positions, bool* is_complete) {
  std::vector<QueueGap> gaps;
  for (const auto& [index, from] : positions) {
    const Shard* const shard = stream.FindShard(index);
    if (shard == nullptr || from == 0) continue;
    // Each further read of a cell that is down would wait for its timeout.
    if (!*is_complete && reader.IsElsewhere(*shard, from)) continue;
    const auto gap = FindGap(reader, stream, *shard, from);
    if (!gap.ok()) {
      *is_complete = false;
    } else if (const std::optional<QueueGap>& found = *gap) {
      gaps.push_back(*found);
    }
  }
  return gaps;
}

uint64_t CountFurtherRecords(const ShardLogs& logs, const Stream& stream,
                             const std::vector<QueueGap>& gaps) {
  uint64_t further = 0;
  size_t bytes_left = kGapCountBytesMax;
  for (const QueueGap& gap : gaps) {
    const Shard* const shard = stream.FindShard(gap.shard);
    if (shard == nullptr) continue;
    further += std::max<uint64_t>(
                   1, CountStored(logs, stream.id, *shard, gap, &bytes_left)) -
               1;
  }
  return further;
}

}  // namespace trireme
