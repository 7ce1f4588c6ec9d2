#include "server/cluster/balance_operations.h"

#include <utility>

#include "server/base/api/replica_tasks.h"
#include "server/streams/reading/other_cells.h"
#include "storage/base/errors.h"
#include "storage/base/status_macros.h"
#include "trireme/internal/command.pb.h"

namespace trireme {
namespace {

constexpr absl::Duration kPollPause = absl::Milliseconds(5);

// Also what it took where it was a moment ago.
double LoadOf(StreamId stream, const Shard& shard,
              const absl::flat_hash_map<ShardKey, double>& loads) {
  double load = 0;
  for (const Extent& extent : shard.Extents()) {
    const auto found = loads.find({stream, extent.log});
    if (found != loads.end()) load += found->second;
  }
  return load;
}

std::map<StreamId, v1::Command> MoveCommandsOf(const BalancePlan& plan) {
  std::map<StreamId, v1::Command> commands;
  for (const PlannedMove& move : plan.moves) {
    const StreamId stream = move.shard.stream;
    v1::MoveShardsCommand& moves = *commands[stream].mutable_move_shards();
    moves.set_stream_id(stream.value());
    v1::ShardMove& moved = *moves.add_moves();
    moved.set_shard(move.shard.shard.value());
    moved.set_group(move.to.value());
  }
  return commands;
}

}  // namespace

Task<absl::StatusOr<BalancedGroups>> BalanceOperations::Balance(
    BalanceRequest request, RequestContext context) {
  CO_RETURN_IF_ERROR(co_await parts_.router->Refresh(context));
  CO_ASSIGN_OR_RETURN(const Loads loads, co_await GatherLoads(context));
  CO_ASSIGN_OR_RETURN(BalancedGroups balanced, Plan(request, loads));
  if (request.dry_run) co_return balanced;
  const auto commands = MoveCommandsOf(balanced.plan);
  for (const auto& [stream, command] : commands) {
    const ProposalOutcome outcome =
        co_await ProposeCommand(parts_.replicas, kMetaGroup, command, context);
    CO_RETURN_IF_ERROR(outcome.status);
    CO_RETURN_IF_ERROR(co_await AwaitMoves(stream, context));
  }
  co_return balanced;
}

Task<absl::StatusOr<BalanceOperations::Loads>> BalanceOperations::GatherLoads(
    RequestContext context) const {
  Loads loads =
      parts_.meter->Loads(absl::ToUnixMillis(parts_.clock->WallNow()));
  if (parts_.remote == nullptr) co_return loads;
  const std::vector<GroupId> elsewhere =
      GroupsOfOtherCells(parts_.router->catalog().cells(), *parts_.replicas);
  for (auto group = elsewhere.rbegin(); group != elsewhere.rend(); ++group) {
    v1::NodeCall question;
    question.set_group(group->value());
    question.set_loads(true);
    CO_ASSIGN_OR_RETURN(
        const v1::NodeReply answer,
        co_await parts_.remote->Ask(std::move(question), context));
    for (const v1::LogLoad& load : answer.loads()) {
      loads[{StreamId(load.log().stream()), ShardIndex(load.log().log())}] =
          load.load();
    }
  }
  co_return loads;
}

// Whether each can be done is said by the catalogue.
absl::Status BalanceOperations::PlanPlacements(
    const std::vector<WantedPlacement>& placements, const Loads& loads,
    BalancePlan* plan) const {
  for (const WantedPlacement& wanted : placements) {
    const StreamPtr stream = parts_.router->FindHere(wanted.stream_name);
    if (stream == nullptr)
      return StreamNotFound(wanted.stream_name, parts_.router->account());
    ASSIGN_OR_RETURN(const Shard* shard, FindShard(*stream, wanted.shard_id,
                                                   parts_.router->account()));
    plan->moves.push_back({{stream->id, shard->index},
                           shard->group,
                           wanted.group,
                           LoadOf(stream->id, *shard, loads)});
    plan->after[shard->group.value()] -= plan->moves.back().load;
    if (wanted.group.value() < plan->after.size())
      plan->after[wanted.group.value()] += plan->moves.back().load;
  }
  return absl::OkStatus();
}

absl::StatusOr<BalancedGroups> BalanceOperations::Plan(
    const BalanceRequest& request, const Loads& loads) const {
  const Catalog& catalog = parts_.router->catalog();
  const Cells cells = catalog.cells();
  std::vector<PlacedLoad> shards;
  for (const StreamPtr& stream : catalog.List("", catalog.stream_count())) {
    const bool is_resting =
        stream->status == StreamStatus::kActive && stream->reshards.empty();
    for (const uint32_t position : stream->open) {
      const Shard& shard = stream->shards[position];
      const double load = LoadOf(stream->id, shard, loads);
      // To even out they are of no use.
      if (load == 0 && !cells.IsDrained(shard.group)) continue;
      shards.push_back(
          {{stream->id, shard.index}, shard.group, load, is_resting});
    }
  }
  BalancedGroups balanced;
  BalancePlan& plan = balanced.plan;
  const std::vector<WantedPlacement>& placements = request.placements;
  BalanceRules rules = request.rules;
  if (placements.empty()) {
    for (uint32_t i = 0; i < catalog.group_count(); ++i) {
      rules.drained.push_back(cells.IsDrained(GroupId(i)));
      rules.cells.push_back(static_cast<uint32_t>(cells.CellOf(GroupId(i))));
    }
  } else {
    rules.moves_max = 0;
  }
  plan = PlanBalance(std::move(shards), catalog.group_count(), rules);
  RETURN_IF_ERROR(PlanPlacements(placements, loads, &plan));
  for (const PlannedMove& move : plan.moves) {
    const StreamId stream = move.shard.stream;
    const StreamPtr found = catalog.Find(stream);
    if (found == nullptr) {
      return MakeError(ErrorReason::kResourceInUse,
                       "a stream was deleted while its shards were being "
                       "balanced; try again");
    }
    balanced.stream_names[stream] = found->name;
  }
  return balanced;
}

Task<absl::Status> BalanceOperations::AwaitMoves(StreamId id,
                                                 RequestContext context) const {
  while (true) {
    const absl::StatusOr<StreamPtr> stream =
        co_await parts_.router->FindFresh(id, context);
    // Deleted meanwhile: nothing of it is anywhere.
    if (ReasonOf(stream.status()) == ErrorReason::kResourceNotFound)
      co_return absl::OkStatus();
    CO_RETURN_IF_ERROR(stream.status());
    const bool is_moving = (*stream)->status == StreamStatus::kActive &&
                           !(*stream)->reshards.empty();
    if (!is_moving) co_return absl::OkStatus();
    co_await parts_.timers->Sleep(kPollPause);
  }
}

}  // namespace trireme
