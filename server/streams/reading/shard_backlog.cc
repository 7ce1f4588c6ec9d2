#include "server/streams/reading/shard_backlog.h"

#include <algorithm>

#include "server/streams/reading/shard_extents.h"
#include "storage/base/record.h"
#include "storage/base/status_macros.h"
#include "storage/shards/retention.h"

namespace trireme {
namespace {

// Merging small blocks bounds the memory. The size of a span bounds what is
// read again when the reader's position is inside it.
constexpr size_t kSpanBytesMax = 32u << 10;
// Reading a block costs about this much, however small it is.
constexpr size_t kBlockCostBytes = 256;
constexpr size_t kCountStepBytes = 1u << 20;
// Counting stops at about this many records of a reader, to bound its cost.
constexpr uint64_t kBacklogCountMax = 1'000'000;

// The part of a single block from `position` on.
BlockSpan BlockFrom(Counter position, BlockSpan block) {
  block.first = std::max(block.first, position);
  block.records = block.end - block.first;
  return block;
}

void Merge(const BlockSpan& next, BlockSpan* span) {
  span->end = next.end;
  span->records += next.records;
  span->bytes += next.bytes;
  span->last_arrival_ms = next.last_arrival_ms;
}

}  // namespace

std::vector<Extent> LiveExtents(const Shard& shard, int64_t horizon_ms) {
  std::vector<Extent> extents;
  for (const Extent& extent : shard.earlier) {
    if (extent.closed_s != 0 && !EndedBefore(horizon_ms, extent.closed_s))
      extents.push_back(extent);
  }
  extents.push_back(shard.NewestExtent());
  return extents;
}

absl::StatusOr<std::vector<BlockSpan>> ReadBlockSpans(
    const ShardLogs& logs, StreamId stream, const Shard& shard, Counter from,
    size_t bytes_max, int64_t horizon_ms) {
  std::vector<BlockSpan> blocks;
  for (const Extent& extent : LiveExtents(shard, horizon_ms)) {
    if (extent.end != 0 && from >= extent.end) continue;
    const auto take = [&](const StoredBlock& stored) -> absl::StatusOr<bool> {
      const BlockView& block = stored.stored;
      const Counter first = extent.InShard(block.id.first);
      blocks.push_back({first, first + block.record_count, block.record_count,
                        stored.batch_bytes, block.arrival_ms,
                        block.arrival_ms});
      return true;
    };
    ShardState state;
    for (bool is_whole = false; !is_whole;) {
      blocks.clear();
      ASSIGN_OR_RETURN(
          is_whole,
          logs.TryRead({extent.group, {stream, extent.log}}, extent.InLog(from),
                       bytes_max, horizon_ms, take, &state));
    }
    // Until this replica has the extent's seal, it may lack some of its
    // records, and counting the next extent would skip them for good.
    if (!blocks.empty() || !state.end.has_value()) break;
  }
  return blocks;
}

absl::Status ShardBacklog::Update(const ShardLogs& logs, StreamId stream,
                                  const Shard& shard, Counter position,
                                  BacklogTally* tally) {
  const auto read = [&](Counter from, size_t bytes_max) {
    return ReadBlockSpans(logs, stream, shard, from, bytes_max,
                          tally->horizon_ms);
  };
  ASSIGN_OR_RETURN(
      const std::optional<TieredBacklog> tiered,
      FindTieredBacklog(logs, stream, shard, position, tally->horizon_ms));
  tally->records -= records();
  tiered_ = tiered;
  if (tiered.has_value()) {
    tally->is_lower_bound = true;
    tally->records += tiered->records_min;
    position = tiered->until;
  }
  absl::Status status = Trim(position, tally->horizon_ms, read);
  const Counter end = StateOfShard(logs, stream, shard).next;
  while (status.ok() && counted_to_ < end) {
    const bool must_stop =
        tally->bytes_left == 0 || tally->records + records_ >= kBacklogCountMax;
    // The first block is read in any case, because it gives the age.
    if (must_stop && records_ > 0) {
      tally->is_lower_bound = true;
      break;
    }
    const absl::StatusOr<size_t> bytes = Extend(
        must_stop ? 1 : std::min(kCountStepBytes, tally->bytes_left), read);
    status = bytes.status();
    if (bytes.value_or(0) == 0) break;
    tally->bytes_left -= std::min(tally->bytes_left, *bytes);
  }
  tally->records += records_;
  return status;
}

absl::Status ShardBacklog::Trim(Counter position, int64_t horizon_ms,
                                ReadBlocks read) {
  // A delivery that did not reach the journal is undone by the next takeover.
  if (position < position_) {
    spans_.clear();
    records_ = counted_to_ = 0;
  }
  position_ = position;
  counted_to_ = std::max(counted_to_, position);
  while (!spans_.empty() && (spans_.front().end <= position ||
                             spans_.front().last_arrival_ms < horizon_ms)) {
    records_ -= spans_.front().records;
    spans_.pop_front();
  }
  if (spans_.empty()) return absl::OkStatus();
  BlockSpan& first = spans_.front();
  if (first.first >= position && first.first_arrival_ms >= horizon_ms)
    return absl::OkStatus();
  const bool is_dense = first.end - first.first == first.records;
  if (!is_dense || first.first_arrival_ms != first.last_arrival_ms)
    return RecountFirst(read);
  records_ -= position - first.first;
  first = BlockFrom(position, first);
  return absl::OkStatus();
}

absl::Status ShardBacklog::RecountFirst(ReadBlocks read) {
  const BlockSpan before = spans_.front();
  std::optional<BlockSpan> rest;
  // One read does not continue into the next extent of a moved shard.
  for (Counter from = std::max(position_, before.first); from < before.end;) {
    ASSIGN_OR_RETURN(const std::vector<BlockSpan> blocks,
                     read(from, before.bytes));
    if (blocks.empty()) break;
    for (const BlockSpan& block : blocks) {
      if (block.first >= before.end) break;
      if (rest.has_value()) {
        Merge(block, &*rest);
      } else {
        rest = BlockFrom(from, block);
      }
    }
    from = blocks.back().end;
  }
  records_ -= before.records;
  spans_.pop_front();
  if (!rest.has_value()) return absl::OkStatus();
  records_ += rest->records;
  spans_.push_front(*rest);
  return absl::OkStatus();
}

absl::StatusOr<size_t> ShardBacklog::Extend(size_t bytes_max, ReadBlocks read) {
  ASSIGN_OR_RETURN(const std::vector<BlockSpan> blocks,
                   read(counted_to_, bytes_max));
  size_t cost = 0;
  for (const BlockSpan& whole : blocks) {
    const BlockSpan block = BlockFrom(counted_to_, whole);
    if (spans_.empty() || spans_.back().bytes + block.bytes > kSpanBytesMax) {
      spans_.push_back(block);
    } else {
      Merge(block, &spans_.back());
    }
    records_ += block.records;
    counted_to_ = block.end;
    cost += block.bytes + kBlockCostBytes;
  }
  return cost;
}

std::optional<int64_t> ShardBacklog::oldest_arrival_ms() const {
  if (tiered_.has_value()) return tiered_->oldest_ms;
  if (spans_.empty()) return std::nullopt;
  return spans_.front().first_arrival_ms;
}

}  // namespace trireme
