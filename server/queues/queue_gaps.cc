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

uint64_t CountStored(const ShardLogs& logs, StreamId stream, const Shard& shard,
                     const QueueGap& gap, size_t* bytes_left) {
  uint64_t records = 0;
  for (const Extent& extent : shard.Extents()) {
    const LogPlace place{extent.group, {stream, extent.log}};
    if (*bytes_left == 0 || !logs.IsHere(place.group)) continue;
    const auto count = [&](const StoredBlock& stored) -> absl::StatusOr<bool> {
      const BlockView& block = stored.stored;
      const Counter first = extent.InShard(block.id.first);
      if (first >= gap.until) return false;
      records += std::min(gap.until, first + block.record_count) -
                 std::max(gap.from, first);
      *bytes_left -=
          std::min(*bytes_left, stored.batch_bytes + kGapBlockCostBytes);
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

absl::StatusOr<std::optional<QueueGap>> QueueGapFinder::FindIn(
    const Stream& stream, const Shard& shard, Counter from, Next* next) const {
  const int64_t horizon_ms = absl::ToUnixMillis(reader_->ExpiredBefore(stream));
  if (next->from == from && next->arrival_ms >= horizon_ms)
    return std::optional<QueueGap>();
  // The index shows that nothing is missing, without a download.
  ASSIGN_OR_RETURN(
      const std::optional<TieredBacklog> tiered,
      FindTieredBacklog(reader_->logs(), stream.id, shard, from, horizon_ms));
  if (tiered.has_value() && tiered->oldest_ms > horizon_ms &&
      !tiered->has_missed) {
    *next = {from, tiered->oldest_ms};
    return std::optional<QueueGap>();
  }
  ASSIGN_OR_RETURN(const ShardRead read,
                   reader_->ReadLog(stream, shard, from, {1, 1}));
  if (read.outcome == ReadOutcome::kNotHereYet)
    return NotHereYet(stream, shard);
  if (read.skipped_expired)
    return std::optional(
        QueueGap{shard.index, from, read.run.next - read.run.record_count});
  if (read.run.record_count > 0) *next = {from, read.run.last_arrival_ms};
  return std::optional<QueueGap>();
}

std::vector<QueueGap> QueueGapFinder::Find(
    const Stream& stream, const std::map<ShardIndex, Counter>& positions,
    bool* is_complete) {
  std::erase_if(next_, [&](const auto& known) {
    return !positions.contains(known.first);
  });
  std::vector<QueueGap> gaps;
  for (const auto& [index, from] : positions) {
    const Shard* const shard = stream.FindShard(index);
    if (shard == nullptr || from == 0) continue;
    // Each further read of a cell that is down would wait for its timeout.
    if (reader_->IsElsewhere(*shard, from)
            ? !*is_complete
            : from >= reader_->StateOf(stream, *shard).next)
      continue;
    const auto gap = FindIn(stream, *shard, from, &next_[index]);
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
