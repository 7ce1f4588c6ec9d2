// This file finds and counts the records that a queue has never delivered
// and never will, because they have expired or were trimmed
// (docs/guides/queues.md#missed-records).
#ifndef TRIREME_SERVER_QUEUES_QUEUE_GAPS_H_
#define TRIREME_SERVER_QUEUES_QUEUE_GAPS_H_

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "server/streams/reading/shard_reader.h"
#include "storage/catalog/catalog.h"
#include "storage/queues/queue_state.h"

namespace trireme {

// Counters of one shard that had at least one record, and have none now.
struct QueueGap {
  ShardIndex shard;
  Counter from = 0;
  Counter until = 0;
};

// The counter from which a queue expects every record of the shard. It is 0,
// which expects none in particular, if a queue of release 0.4 or earlier has
// yet to begin a shard that is older than itself.
Counter ExpectedPosition(const QueueState& state, const Shard& shard,
                         int64_t queue_created_ms);

// Not thread-safe.
class QueueGapFinder {
 public:
  // `reader` must outlive it.
  explicit QueueGapFinder(const ShardReader* reader) : reader_(reader) {}

  // The gaps that begin at these positions. Blocks. It leaves out the shards
  // that it cannot read now, and clears `is_complete` then.
  std::vector<QueueGap> Find(const Stream& stream,
                             const std::map<ShardIndex, Counter>& positions,
                             bool* is_complete);

 private:
  // The first record at or after `from`.
  struct Next {
    Counter from = 0;
    int64_t arrival_ms = 0;
  };
  // Updates `next`, if the shard has such a record.
  absl::StatusOr<std::optional<QueueGap>> FindIn(const Stream& stream,
                                                 const Shard& shard,
                                                 Counter from,
                                                 Next* next) const;

  const ShardReader* const reader_;
  // It saves reading a record again before it can have expired.
  std::map<ShardIndex, Next> next_;
};

// How many records the gaps had beyond one each, as far as their blocks are
// still on the disks. Blocks, and reads a bounded amount.
uint64_t CountFurtherRecords(const ShardLogs& logs, const Stream& stream,
                             const std::vector<QueueGap>& gaps);

}  // namespace trireme

#endif  // TRIREME_SERVER_QUEUES_QUEUE_GAPS_H_
