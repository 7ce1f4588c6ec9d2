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

struct FreshShards::Search {
  StreamPtr stream;
  ShardIndex shard;
  Counter from = 0;
  absl::Duration deadline;  // Monotonic.
  FoundStream found;
};

void FreshShards::Find(StreamPtr stream, ShardIndex shard, Counter from,
                       absl::Duration timeout, FoundStream found) {
  auto search = std::make_shared<Search>();
  search->stream = std::move(stream);
  search->shard = shard;
  search->from = from;
  search->deadline = clock_->MonotonicNow() + timeout;
  search->found = std::move(found);
  Await(search);
}

void FreshShards::Await(const std::shared_ptr<Search>& search) {
  const Shard* const shard = search->stream->FindShard(search->shard);
  if (shard == nullptr) return search->found(std::move(search->stream));
  const StreamId stream = search->stream->id;
  std::vector<LogPlace> places = {
      {shard->group, {stream, shard->NewestExtent().log}}};
  for (const Extent& extent : shard->earlier) {
    if (search->from < extent.end)
      places.push_back({extent.group, {stream, extent.log}});
  }
  logs_->AwaitFresh(places, search->deadline - clock_->MonotonicNow(),
                    [this, search](absl::Status status) {
                      if (!status.ok()) return search->found(std::move(status));
                      if (MayHaveMoved(*search)) return Follow(search);
                      search->found(std::move(search->stream));
                    });
}

bool FreshShards::MayHaveMoved(const Search& search) const {
  const Shard& shard = *search.stream->FindShard(search.shard);
  const Extent newest = shard.NewestExtent();
  const ShardState state =
      logs_->StateOf({newest.group, {search.stream->id, newest.log}});
  return state.end.has_value() && !shard.end.has_value();
}

void FreshShards::Follow(const std::shared_ptr<Search>& search) {
  const absl::Duration left = search->deadline - clock_->MonotonicNow();
  router_->FindFresh(
      search->stream->id, left, [this, search](absl::StatusOr<StreamPtr> now) {
        if (!now.ok()) return search->found(std::move(now));
        const Shard& before = *search->stream->FindShard(search->shard);
        const Shard* const shard = (*now)->FindShard(search->shard);
        const bool has_moved =
            shard != nullptr && shard->moved_log != before.moved_log;
        search->stream = *std::move(now);
        if (has_moved) return Await(search);
        search->found(std::move(search->stream));
      });
}

}  // namespace trireme
