#include "storage/catalog/reshard_commands.h"

#include <algorithm>
#include <memory>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/container/flat_hash_set.h"
#include "absl/strings/str_cat.h"
#include "storage/base/clock.h"
#include "storage/base/hash_key.h"
#include "storage/base/status_macros.h"
#include "storage/catalog/catalog_tables.h"
#include "storage/catalog/resharding.h"
#include "trireme/internal/command.pb.h"

namespace trireme {
namespace {

using Ends = absl::flat_hash_map<ShardIndex, v1::ShardEnd>;

CatalogDecision Begin(std::shared_ptr<Stream> stream,
                      std::vector<Reshard> reshards, int64_t stamp_ms,
                      ShardPlaces places) {
  BeginReshards(std::move(reshards), UnixSecondOf(stamp_ms), &places,
                stream.get());
  CatalogDecision decision;
  decision.put = std::move(stream);
  return decision;
}

// Why, of what the cluster does by itself.
void NoteDecision(const std::string& reason, ScalingAction action,
                  std::vector<ShardIndex> shards, int64_t stamp_ms,
                  Stream* stream) {
  if (reason.empty()) return;
  std::vector<ScalingDecision>& kept = stream->scaling_decisions;
  if (kept.size() == kScalingDecisionsKept) kept.erase(kept.begin());
  kept.push_back(
      {absl::FromUnixMillis(stamp_ms), action, std::move(shards), reason});
}

absl::StatusOr<Reshard> PlanOf(const Stream& stream,
                               const v1::SplitShardCommand& command) {
  HashKey new_start = 0;
  if (!HashKeyFromBytes(command.new_starting_hash_key(), &new_start)) {
    return MakeError(ErrorReason::kInvalidArgument,
                     "a hash key must be 16 bytes long");
  }
  return PlanSplit(stream, ShardIndex(command.shard()), new_start);
}

// The log is dropped once this time has expired, so no record may be later.
uint64_t ClosedSecond(const v1::ShardEnd& end, uint64_t now_s) {
  return std::max(now_s, UnixSecondOf(end.sealed_ms()));
}

// `shard` as it goes on in another log, which counts on from its end here.
Shard GoOn(const Shard& shard, const v1::ShardEnd& end, uint64_t now_s,
           Shard moved) {
  moved.earlier = shard.Extents();
  Extent& ended = moved.earlier.back();
  ended.end = end.end_counter();
  ended.closed_s = end.without_records() ? 0 : ClosedSecond(end, now_s);
  moved.link = std::max(shard.link, end.next_counter());
  // Its records come behind the entry that opened the log.
  const LogIndex begin = end.opened_index();
  const LogIndex next = CounterIndex(ended.end + kEntryPositionsMax - 1);
  moved.shift = next > begin ? next - begin : 0;
  return moved;
}

// Closes the parents that have an end and shows their children; what has not
// stays under way.
void Complete(const Ends& ends, uint64_t now_s, Stream* stream) {
  // One that was sealed before it was moved has another end by now.
  const auto has_end = [&](ShardIndex parent) {
    const auto end = ends.find(parent);
    return end != ends.end() && ShardIndex(end->second.log()) ==
                                    stream->FindShard(parent)->moved_log;
  };
  std::vector<Reshard> under_way;
  std::vector<Shard> shards = stream->shards;
  for (Reshard& reshard : stream->reshards) {
    if (!std::all_of(reshard.parents.begin(), reshard.parents.end(), has_end)) {
      under_way.push_back(std::move(reshard));
      continue;
    }
    const auto known = [&](ShardIndex parent) -> Shard& {
      return shards[static_cast<size_t>(stream->FindShard(parent) -
                                        stream->shards.data())];
    };
    if (reshard.is_move()) {
      Shard& shard = known(reshard.parents.front());
      shard = GoOn(shard, ends.at(shard.index), now_s,
                   std::move(reshard.children.front()));
      continue;
    }
    // The parents of a merge expire together.
    uint64_t closed_s = now_s;
    for (const ShardIndex parent : reshard.parents)
      closed_s = ClosedSecond(ends.at(parent), closed_s);
    for (const ShardIndex parent : reshard.parents) {
      Shard& closed = known(parent);
      closed.end = ends.at(parent).end_counter();
      closed.closed_s = closed_s;
      closed.records_end =
          std::max(closed.link, ends.at(parent).next_counter());
    }
    shards.insert(shards.end(), reshard.children.begin(),
                  reshard.children.end());
  }
  std::sort(shards.begin(), shards.end(),
            [](const Shard& a, const Shard& b) { return a.index < b.index; });
  stream->shards = std::move(shards);
  stream->reshards = std::move(under_way);
  ListOpenShards(stream);
}

}  // namespace

CatalogDecision SplitShard(const CatalogState& state,
                           const v1::SplitShardCommand& command,
                           int64_t stamp_ms) {
  auto stream = TakeResting(state, command.stream_id());
  if (!stream.ok()) return Refuse(stream.status());
  absl::StatusOr<Reshard> plan = PlanOf(**stream, command);
  if (!plan.ok()) return Refuse(plan.status());
  ShardPlaces places = PlacesOf(state);
  absl::Status room = CheckShardRoom(places, 1, command.shards_open_max());
  if (!room.ok()) return Refuse(std::move(room));
  NoteDecision(command.reason(), ScalingAction::kSplitShard, plan->parents,
               stamp_ms, stream->get());
  return Begin(*std::move(stream), {*std::move(plan)}, stamp_ms,
               std::move(places));
}

CatalogDecision MergeShards(const CatalogState& state,
                            const v1::MergeShardsCommand& command,
                            int64_t stamp_ms) {
  auto stream = TakeResting(state, command.stream_id());
  if (!stream.ok()) return Refuse(stream.status());
  absl::StatusOr<Reshard> plan =
      PlanMerge(**stream, ShardIndex(command.shard()),
                ShardIndex(command.adjacent_shard()));
  if (!plan.ok()) return Refuse(plan.status());
  NoteDecision(command.reason(), ScalingAction::kMergeShards, plan->parents,
               stamp_ms, stream->get());
  return Begin(*std::move(stream), {*std::move(plan)}, stamp_ms,
               PlacesOf(state));
}

CatalogDecision UpdateShardCount(const CatalogState& state,
                                 const v1::UpdateShardCountCommand& command,
                                 int64_t stamp_ms) {
  auto found = TakeResting(state, command.stream_id());
  if (!found.ok()) return Refuse(found.status());
  absl::Status count = CheckShardCount(command.target());
  if (!count.ok()) return Refuse(std::move(count));
  std::shared_ptr<Stream> stream = *std::move(found);
  std::vector<Reshard> round = PlanRound(*stream, command.target());
  if (round.empty()) return CatalogDecision();
  ShardPlaces places = PlacesOf(state);
  absl::Status room = CheckShardRoom(
      places, PeakShards(*stream, command.target()) - stream->open.size(),
      command.shards_open_max());
  if (!room.ok()) return Refuse(std::move(room));
  absl::Status often =
      NoteDailyChange(DailyChange::kShardCount, command.times_a_day_max(),
                      stamp_ms, stream->name, &stream->daily_changes);
  if (!often.ok()) return Refuse(std::move(often));
  stream->shard_count_target = command.target();
  NoteDecision(command.reason(), ScalingAction::kUpdateShardCount, {}, stamp_ms,
               stream.get());
  return Begin(std::move(stream), std::move(round), stamp_ms,
               std::move(places));
}

CatalogDecision MoveShards(const CatalogState& state,
                           const v1::MoveShardsCommand& command) {
  auto stream = TakeResting(state, command.stream_id());
  if (!stream.ok()) return Refuse(stream.status());
  std::vector<Reshard> moves;
  absl::flat_hash_set<uint32_t> seen;
  const Cells cells = state.catalog.cells();
  for (const v1::ShardMove& move : command.moves()) {
    if (move.group() == kMetaGroup.value() ||
        move.group() >= state.group_count) {
      return Refuse(ErrorReason::kInvalidArgument,
                    absl::StrCat("cannot move a shard to replication group ",
                                 move.group(), "; use a group from 1 to ",
                                 state.group_count - 1));
    }
    if (cells.IsDrained(GroupId(move.group()))) {
      return Refuse(ErrorReason::kResourceInUse,
                    absl::StrCat("cannot move a shard to replication group ",
                                 move.group(), ": its cell is drained"));
    }
    if (!seen.insert(move.shard()).second) {
      return Refuse(ErrorReason::kInvalidArgument,
                    absl::StrCat("shard ", move.shard(),
                                 " appears twice in the list of moves"));
    }
    absl::StatusOr<Reshard> plan =
        PlanMove(**stream, ShardIndex(move.shard()), GroupId(move.group()));
    if (!plan.ok()) return Refuse(plan.status());
    moves.push_back(*std::move(plan));
  }
  if (moves.empty()) return CatalogDecision();
  BeginMoves(std::move(moves), stream->get());
  CatalogDecision decision;
  decision.put = *std::move(stream);
  return decision;
}

CatalogDecision CompleteReshards(const CatalogState& state,
                                 const v1::CompleteReshardsCommand& command,
                                 int64_t stamp_ms) {
  const auto found = state.catalog.Find(StreamId(command.stream_id()));
  if (found == nullptr) return RefuseUnknown(command.stream_id());
  // Come late, while the stream is UPDATING for something else: not its end.
  const bool is_under_way = found->status == StreamStatus::kActive
                                ? !found->reshards.empty()
                                : found->status == StreamStatus::kUpdating &&
                                      !found->retention_next.has_value();
  if (!is_under_way) return CatalogDecision();
  Ends ends;
  for (const v1::ShardEnd& end : command.ends())
    ends[ShardIndex(end.shard())] = end;
  auto stream = std::make_shared<Stream>(*found);
  Complete(ends, UnixSecondOf(stamp_ms), stream.get());
  CatalogDecision decision;
  if (!stream->reshards.empty()) {
    if (stream->reshards.size() < found->reshards.size())
      decision.put = std::move(stream);
    return decision;
  }
  if (stream->status == StreamStatus::kActive) {
    decision.put = std::move(stream);
    return decision;
  }
  if (stream->shard_count_target != 0) {
    std::vector<Reshard> round = PlanRound(*stream, stream->shard_count_target);
    if (!round.empty()) {
      return Begin(std::move(stream), std::move(round), stamp_ms,
                   PlacesOf(state));
    }
    stream->shard_count_target = 0;
  }
  MakeActive(stream.get());
  decision.put = std::move(stream);
  return decision;
}

CatalogDecision ForgetShards(const CatalogState& state,
                             const v1::ForgetShardsCommand& command,
                             int64_t stamp_ms) {
  auto found = TakeResting(state, command.stream_id());
  if (!found.ok()) return Refuse(found.status());
  std::shared_ptr<Stream> stream = *std::move(found);
  const ExpiryTime now = ExpiryTimeOf(command, *stream, stamp_ms);
  const size_t forgotten = stream->forgotten.size();
  const auto forget = [&stream](const Extent& extent) {
    Shard& log = stream->forgotten.emplace_back();
    log.index = extent.log;
    log.group = extent.group;
  };
  const absl::flat_hash_set<uint32_t> named(command.shards().begin(),
                                            command.shards().end());
  for (Shard& shard : std::exchange(stream->shards, {})) {
    const bool is_named = named.contains(shard.index.value());
    if (is_named && stream->IsExpired(shard, now)) {
      // One that never moved is kept whole, as nodes of version 0.1 have it.
      if (shard.moved_log == ShardIndex()) {
        stream->forgotten.push_back(std::move(shard));
        continue;
      }
      for (const Extent& extent : shard.Extents()) forget(extent);
      continue;
    }
    std::erase_if(shard.earlier, [&](const Extent& extent) {
      const bool is_over = is_named && stream->IsExpired(extent, now);
      if (is_over) forget(extent);
      return is_over;
    });
    stream->shards.push_back(std::move(shard));
  }
  CatalogDecision decision;
  if (stream->forgotten.size() == forgotten) return decision;
  ListOpenShards(stream.get());
  decision.put = std::move(stream);
  return decision;
}

CatalogDecision CompleteForget(const CatalogState& state,
                               const v1::CompleteForgetCommand& command) {
  const auto found = state.catalog.Find(StreamId(command.stream_id()));
  if (found == nullptr) return RefuseUnknown(command.stream_id());
  auto stream = std::make_shared<Stream>(*found);
  const absl::flat_hash_set<uint32_t> named(command.shards().begin(),
                                            command.shards().end());
  const size_t dropped =
      std::erase_if(stream->forgotten, [&named](const Shard& shard) {
        return named.contains(shard.index.value());
      });
  CatalogDecision decision;
  if (dropped > 0) decision.put = std::move(stream);
  return decision;
}

}  // namespace trireme
