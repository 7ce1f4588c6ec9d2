// What the index says of a reader's backlog in the tier. Monitoring uses it, so
// that it does not download objects.
#ifndef TRIREME_SERVER_STREAMS_READING_TIERED_BACKLOG_H_
#define TRIREME_SERVER_STREAMS_READING_TIERED_BACKLOG_H_

#include <cstdint>
#include <optional>

#include "absl/status/statusor.h"
#include "server/streams/reading/shard_logs.h"
#include "storage/catalog/catalog.h"

namespace trireme {

struct TieredBacklog {
  // No later than the arrival of the next record, and no earlier than that of
  // the first in its frame.
  int64_t oldest_ms = 0;
  uint64_t records_min = 0;
  Counter until = 0;        // Where the records in the tier end.
  bool has_missed = false;  // Records after the position have expired.
};

// Nothing unless this node would read the shard's next record from the tier.
// Blocks on the disk.
absl::StatusOr<std::optional<TieredBacklog>> FindTieredBacklog(
    const ShardLogs& logs, StreamId stream, const Shard& shard,
    Counter position, int64_t horizon_ms);

}  // namespace trireme

#endif  // TRIREME_SERVER_STREAMS_READING_TIERED_BACKLOG_H_
