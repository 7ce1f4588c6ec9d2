// Where a queue or a channel begins in each shard of its stream
// (docs/internals/storage-format.md#queues).
#ifndef TRIREME_SERVER_STREAMS_READING_START_POSITIONS_H_
#define TRIREME_SERVER_STREAMS_READING_START_POSITIONS_H_

#include <cstdint>
#include <map>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "server/streams/reading/shard_logs.h"
#include "server/streams/reading/shard_reader.h"
#include "storage/catalog/catalog.h"
#include "trireme/internal/queue_rows.pb.h"

namespace trireme {

// The first counter to read. A shard that is not listed is read from its start.
using ShardPositions = std::map<ShardIndex, Counter>;

// The position after the newest record of each shard, as this node knows it.
// Call ShardLogs::AwaitFresh first.
v1::StartPositions NewestPositions(const ShardLogs& logs, const Stream& stream);
ShardPositions PositionsIn(const v1::StartPositions& message);

// The position of the first record that arrived at or after `time`. Blocks.
// Errors: those of ShardReader::FindTime.
absl::StatusOr<ShardPositions> PositionsAt(const ShardReader& reader,
                                           const Stream& stream,
                                           absl::Time time);

// Nodes of version 0.2 store only the time of creation. This is where to begin
// then, given that the clocks of two nodes differ a little.
inline absl::Time EarliestCreation(int64_t created_ms) {
  return absl::FromUnixMillis(created_ms) - absl::Seconds(1);
}

}  // namespace trireme

#endif  // TRIREME_SERVER_STREAMS_READING_START_POSITIONS_H_
