// ShardBacklog counts the records of one shard that a queue has not delivered
// yet. Counters are not dense, so the only way to count is to read the blocks.
// It remembers their sizes, and reads only what has changed since the last
// update.
//
// Owned by a BacklogMeter. Not thread-safe; nothing survives a crash.
#ifndef TRIREME_SERVER_QUEUES_SHARD_BACKLOG_H_
#define TRIREME_SERVER_QUEUES_SHARD_BACKLOG_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "storage/base/ids.h"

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

class ShardBacklog {
 public:
  // Forgets the records that are before `position` or have expired.
  absl::Status Trim(Counter position, int64_t horizon_ms, ReadBlocks read);
  // Counts about `bytes_max` of further records. Returns the bytes read, which
  // are 0 only if no record is left to count.
  absl::StatusOr<size_t> Extend(size_t bytes_max, ReadBlocks read);

  uint64_t records() const { return records_; }
  Counter counted_to() const { return counted_to_; }
  std::optional<int64_t> oldest_arrival_ms() const;

 private:
  // Counts the first span again, from `position_` on.
  absl::Status RecountFirst(ReadBlocks read);

  std::deque<BlockSpan> spans_;
  uint64_t records_ = 0;  // In `spans_`.
  Counter position_ = 0;
  Counter counted_to_ = 0;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_QUEUES_SHARD_BACKLOG_H_
