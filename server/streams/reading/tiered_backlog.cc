#include "server/streams/reading/tiered_backlog.h"

#include <algorithm>
#include <vector>

#include "storage/base/status_macros.h"
#include "storage/tier/tier_index.h"

namespace trireme {
namespace {

// Each one may need another row, and a stream may have thousands of shards.
constexpr size_t kCountedFramesMax = 8;

}  // namespace

absl::StatusOr<std::optional<TieredBacklog>> FindTieredBacklog(
    const ShardLogs& logs, StreamId stream, const Shard& shard,
    Counter position, int64_t horizon_ms) {
  std::optional<TieredBacklog> backlog;
  for (const Extent& extent : shard.Extents()) {
    if (extent.end != 0 && position >= extent.end) continue;
    const LogPlace place{extent.group, {stream, extent.log}};
    const Counter from = extent.InLog(position);
    const Counter local_from = logs.LocalFrom(place);
    ASSIGN_OR_RETURN(
        const std::vector<PlacedFrame> frames,
        logs.tier_index().FramesOf({place, from, local_from, horizon_ms},
                                   kCountedFramesMax));
    for (const PlacedFrame& placed : frames) {
      const TierFrame& frame = placed.frame;
      if (backlog.has_value()) {
        backlog->records_min += frame.record_count;
      } else {
        backlog = {.oldest_ms = std::max(frame.first_ms, horizon_ms),
                   .records_min = 1,
                   .has_missed = from < frame.from || position < extent.link};
      }
      backlog->until = extent.InShard(local_from);
    }
    const ShardState state = logs.StateOf(place);
    if (state.next > std::max(from, local_from) &&
        state.last_arrival_ms >= horizon_ms)
      break;
  }
  return backlog;
}

}  // namespace trireme
