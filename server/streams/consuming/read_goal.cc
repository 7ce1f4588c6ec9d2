#include "server/streams/consuming/read_goal.h"

#include <algorithm>
#include <limits>
#include <set>

#include "server/streams/reading/read_operations.h"
#include "server/streams/reading/shard_extents.h"

namespace trireme {
namespace {

constexpr absl::Duration kGoalRetry = absl::Milliseconds(20);
constexpr absl::Duration kUntilCheckPeriod = absl::Seconds(1);

// The position after an open shard's newest record. While its newest log is
// empty, `state.next` can be higher, and falls when an empty extent is removed.
// A reader would then never reach it.
Counter TipOfRecords(const ShardLogs& logs, StreamId stream, const Shard& shard,
                     const ShardState& state) {
  const Extent newest = shard.NewestExtent();
  // A move below format level 4 has left no link.
  if (newest.link == 0 && state.last_arrival_ms != 0) return state.next;
  const ShardState log = logs.StateOf({newest.group, {stream, newest.log}});
  return log.last_arrival_ms == 0 ? newest.link : state.next;
}

// Sets `unsettled` to an open shard that is being moved or closed.
ReadGoal GoalOf(const ShardLogs& logs, const Stream& stream,
                const Shard** unsettled) {
  ReadGoal goal;
  for (const Shard& shard : stream.shards) {
    const ShardState state = StateOfShard(logs, stream.id, shard);
    const bool is_open = !shard.end.has_value();
    if (is_open && (stream.restoring || !state.exists || state.end.has_value()))
      *unsettled = &shard;
    goal.tips[shard.index] = is_open
                                 ? TipOfRecords(logs, stream.id, shard, state)
                                 : std::numeric_limits<Counter>::max();
    goal.newest_arrival_ms =
        std::max(goal.newest_arrival_ms, state.last_arrival_ms);
  }
  return goal;
}

Task<absl::StatusOr<StreamPtr>> FindOpenedStream(ConsumeScope* scope,
                                                 RequestContext context) {
  co_return co_await scope->Wait(scope->parts().router->FindFresh(
      absl::string_view(scope->open().stream_name()), context));
}

}  // namespace

Task<absl::StatusOr<ReadGoal>> FindReadGoal(ConsumeScope* scope) {
  const ShardLogs& logs = *scope->parts().logs;
  const RequestContext context = scope->Context();
  for (;;) {
    CO_ASSIGN_OR_RETURN(const StreamPtr stream,
                        co_await FindOpenedStream(scope, context));
    const uint64_t placement = logs.placement_version();
    CO_RETURN_IF_ERROR(
        co_await scope->Wait(logs.AwaitFresh(LogsOf(*stream), context)));
    const Shard* unsettled = nullptr;
    ReadGoal goal = GoalOf(logs, *stream, &unsettled);
    if (unsettled == nullptr && placement == logs.placement_version())
      co_return goal;
    if (unsettled != nullptr && context.TimeLeft() < 2 * kGoalRetry)
      co_return NotHereYet(*stream, *unsettled);
    co_await scope->Sleep(kGoalRetry);
  }
}

Task<absl::Status> AwaitUntil(ConsumeScope* scope) {
  const ConsumeParts& parts = scope->parts();
  while (!scope->has_ended()) {
    absl::Duration left = scope->until() - parts.clock->WallNow();
    if (left <= absl::ZeroDuration()) {
      CO_ASSIGN_OR_RETURN(const StreamPtr stream,
                          co_await FindOpenedStream(scope, scope->Context()));
      std::set<GroupId> groups;
      for (const Shard& shard : stream->shards) {
        if (!shard.end.has_value()) groups.insert(shard.group);
      }
      // A put may have an earlier time and still be on its way to the log.
      for (const GroupId group : groups) {
        CO_ASSIGN_OR_RETURN(const int64_t stamp_ms,
                            co_await scope->Wait(parts.reads->StampLog(
                                group, scope->Context())));
        left = std::max(left, scope->until() - absl::FromUnixMillis(stamp_ms));
      }
      if (left <= absl::ZeroDuration()) break;
    }
    co_await scope->Sleep(std::min(left, kUntilCheckPeriod));
  }
  co_return absl::OkStatus();
}

}  // namespace trireme
