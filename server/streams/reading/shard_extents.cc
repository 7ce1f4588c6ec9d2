#include "server/streams/reading/shard_extents.h"

#include <algorithm>
#include <utility>
#include <vector>

namespace trireme {

ShardState StateOfShard(const ShardLogs& logs, StreamId stream,
                        const Shard& shard) {
  const Extent newest = shard.NewestExtent();
  ShardState found = logs.StateOf({newest.group, {stream, newest.log}});
  found.next = std::max(newest.InShard(found.next), newest.link);
  if (found.end) found.end = newest.InShard(*found.end);
  if (!shard.earlier.empty())
    found.next = std::max(found.next, shard.earlier.back().end);
  for (auto extent = shard.earlier.rbegin();
       extent != shard.earlier.rend() && found.last_arrival_ms == 0; ++extent) {
    found.last_arrival_ms =
        logs.StateOf({extent->group, {stream, extent->log}}).last_arrival_ms;
  }
  return found;
}

std::vector<LogPlace> LogsOf(const Stream& stream) {
  std::vector<LogPlace> places;
  for (const Shard& shard : stream.shards) {
    for (const Extent& extent : shard.Extents())
      places.push_back({extent.group, {stream.id, extent.log}});
  }
  return places;
}

Task<absl::StatusOr<StreamPtr>> FreshShards::Find(StreamPtr stream,
                                                  ShardIndex index,
                                                  Counter from,
                                                  RequestContext context) {
  const StreamId id = stream->id;
  for (const Shard* shard = stream->FindShard(index); shard != nullptr;) {
    const LogPlace newest{shard->group, {id, shard->NewestExtent().log}};
    std::vector<LogPlace> places(1, newest);
    for (const Extent& extent : shard->earlier) {
      if (from < extent.end) places.push_back({extent.group, {id, extent.log}});
    }
    CO_RETURN_IF_ERROR(co_await logs_->AwaitFresh(std::move(places), context));
    if (shard->end.has_value() || !logs_->StateOf(newest).end.has_value())
      break;
    // Its newest log here was sealed, and the catalog here does not say why.
    const auto log_before = shard->moved_log;
    CO_ASSIGN_OR_RETURN(stream, co_await router_->FindFresh(id, context));
    shard = stream->FindShard(index);
    if (shard != nullptr && shard->moved_log == log_before) break;
  }
  co_return stream;
}

}  // namespace trireme
