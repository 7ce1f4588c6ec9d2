#include "server/streams/reading/start_positions.h"

#include <algorithm>

#include "server/streams/reading/shard_extents.h"
#include "storage/base/status_macros.h"

namespace trireme {

v1::StartPositions NewestPositions(const ShardLogs& logs,
                                   const Stream& stream) {
  v1::StartPositions message;
  for (const Shard& shard : stream.shards) {
    const Counter next = StateOfShard(logs, stream.id, shard).next;
    if (next == 0) continue;
    message.add_shards(shard.index.value());
    message.add_counters(next);
  }
  return message;
}

ShardPositions PositionsIn(const v1::StartPositions& message) {
  ShardPositions positions;
  const int count = std::min(message.shards_size(), message.counters_size());
  for (int i = 0; i < count; ++i)
    positions[ShardIndex(message.shards(i))] = message.counters(i);
  return positions;
}

absl::StatusOr<ShardPositions> PositionsAt(const ShardReader& reader,
                                           const Stream& stream,
                                           absl::Time time) {
  ShardPositions positions;
  for (const Shard& shard : stream.shards) {
    ASSIGN_OR_RETURN(positions[shard.index],
                     reader.FindTime(stream, shard, time));
  }
  return positions;
}

}  // namespace trireme
