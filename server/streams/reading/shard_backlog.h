// ShardBacklog counts the records of one shard that a reader has not handled
// yet. Counters are not dense, so the only way to count is to read the blocks.
// It remembers their sizes, and reads only what has changed since the last
// update.
//
// Owned by a BacklogMeter or a LagMeter. Not thread-safe; nothing survives a
// crash.
#ifndef TRIREME_SERVER_STREAMS_READING_SHARD_BACKLOG_H_
#define TRIREME_SERVER_STREAMS_READING_SHARD_BACKLOG_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "server/streams/reading/shard_logs.h"
#include "server/streams/reading/tiered_backlog.h"
#include "storage/base/ids.h"
#include "storage/catalog/catalog.h"

namespace trireme {

// One block, or several small ones in a row.
struct BlockSpan {
  Counter first = 0;
  Counter end = 0;  // One beyond the last record.
  uint64_t records = 0;
  size_t bytes = 0;
  int64_t first_arrival_ms = 0;
  int64_t last_arrival_ms = 0;
};

// Returns the unexpired blocks that have records at or after `from`: about
// `bytes_max` of them, and at least one if there is any.
using ReadBlocks = absl::FunctionRef<absl::StatusOr<std::vector<BlockSpan>>(
    Counter from, size_t bytes_max)>;

// The extents that may still have unexpired records.
std::vector<Extent> LiveExtents(const Shard& shard, int64_t horizon_ms);
// ReadBlocks for a shard's logs. Blocks.
absl::StatusOr<std::vector<BlockSpan>> ReadBlockSpans(
    const ShardLogs& logs, StreamId stream, const Shard& shard, Counter from,
    size_t bytes_max, int64_t horizon_ms);

// One measurement of all shards of a reader.
struct BacklogTally {
  int64_t horizon_ms = 0;
  size_t bytes_left = 0;  // To read. The next measurement continues from there.
  uint64_t records = 0;   // The sum of its ShardBacklogs.
  bool is_lower_bound = false;
};

class ShardBacklog {
 public:
  // Trim, and then Extend as far as the tally allows. Blocks.
  absl::Status Update(const ShardLogs& logs, StreamId stream,
                      const Shard& shard, Counter position,
                      BacklogTally* tally);
  // Forgets the records that are before `position` or have expired.
  absl::Status Trim(Counter position, int64_t horizon_ms, ReadBlocks read);
  // Counts about `bytes_max` of further records. Returns the bytes read, which
  // are 0 only if no record is left to count.
  absl::StatusOr<size_t> Extend(size_t bytes_max, ReadBlocks read);

  uint64_t records() const {
    return records_ + (tiered_ ? tiered_->records_min : 0);
  }
  size_t span_count() const { return spans_.size(); }
  std::optional<int64_t> oldest_arrival_ms() const;

 private:
  // Counts the first span again, from `position_` on.
  absl::Status RecountFirst(ReadBlocks read);

  std::optional<TieredBacklog> tiered_;  // It precedes the spans.
  std::deque<BlockSpan> spans_;
  uint64_t records_ = 0;  // In `spans_`.
  Counter position_ = 0;
  Counter counted_to_ = 0;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_STREAMS_READING_SHARD_BACKLOG_H_
