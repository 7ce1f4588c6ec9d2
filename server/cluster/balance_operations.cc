#include "server/cluster/balance_operations.h"

#include <utility>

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

}  // namespace

struct BalanceOperations::Call {
  BalanceRequest request;
  absl::Duration deadline;         // Monotonic.
  std::vector<GroupId> elsewhere;  // Cells that have not told theirs.
  absl::flat_hash_map<ShardKey, double> loads;  // As WriteMeter's.
  BalancedGroups balanced;
  std::map<StreamId, v1::Command> commands;  // Still to be proposed.
  Done<BalancedGroups> done;
};

void BalanceOperations::Balance(BalanceRequest request, absl::Duration timeout,
                                Done<BalancedGroups> done) {
  auto call = std::make_shared<Call>();
  call->request = std::move(request);
  call->deadline = clock_->MonotonicNow() + timeout;
  call->done = std::move(done);
  router_->Refresh(timeout, [this, call](const absl::Status& fresh) {
    if (!fresh.ok()) return call->done(fresh);
    call->loads = meter_->Loads(absl::ToUnixMillis(clock_->WallNow()));
    if (remote_ != nullptr) {
      call->elsewhere =
          GroupsOfOtherCells(router_->catalog().cells(), *replicas_);
    }
    GatherLoads(call);
  });
}

void BalanceOperations::GatherLoads(const CallPtr& call) {
  if (call->elsewhere.empty()) return Begin(call);
  v1::NodeCall question;
  question.set_group(call->elsewhere.back().value());
  call->elsewhere.pop_back();
  question.set_loads(true);
  remote_->Ask(question, call->deadline - clock_->MonotonicNow(),
               [this, call](const absl::StatusOr<v1::NodeReply>& answer) {
                 if (!answer.ok()) return call->done(answer.status());
                 for (const v1::LogLoad& load : answer->loads()) {
                   call->loads[{StreamId(load.log().stream()),
                                ShardIndex(load.log().log())}] = load.load();
                 }
                 GatherLoads(call);
               });
}

void BalanceOperations::Begin(const CallPtr& call) {
  absl::Status planned = Plan(call.get());
  if (!planned.ok()) return call->done(std::move(planned));
  if (call->request.dry_run) return call->done(std::move(call->balanced));
  MoveNext(call);
}

// Whether each can be done is said by the catalogue.
absl::Status BalanceOperations::PlanPlacements(
    const std::vector<WantedPlacement>& placements,
    const absl::flat_hash_map<ShardKey, double>& loads,
    BalancePlan* plan) const {
  for (const WantedPlacement& wanted : placements) {
    const StreamPtr stream = router_->FindHere(wanted.stream_name);
    if (stream == nullptr)
      return StreamNotFound(wanted.stream_name, router_->account());
    ASSIGN_OR_RETURN(const Shard* shard,
                     FindShard(*stream, wanted.shard_id, router_->account()));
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

absl::Status BalanceOperations::Plan(Call* call) const {
  const absl::flat_hash_map<ShardKey, double>& loads = call->loads;
  const Catalog& catalog = router_->catalog();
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
  BalancePlan& plan = call->balanced.plan;
  const std::vector<WantedPlacement>& placements = call->request.placements;
  BalanceRules rules = call->request.rules;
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
    call->balanced.stream_names[stream] = found->name;
    v1::MoveShardsCommand& moves =
        *call->commands[stream].mutable_move_shards();
    moves.set_stream_id(stream.value());
    v1::ShardMove& moved = *moves.add_moves();
    moved.set_shard(move.shard.shard.value());
    moved.set_group(move.to.value());
  }
  return absl::OkStatus();
}

void BalanceOperations::MoveNext(const CallPtr& call) {
  if (call->commands.empty()) return call->done(std::move(call->balanced));
  const auto next = call->commands.extract(call->commands.begin());
  replicas_->Propose(ProposalOfCommand(
      kMetaGroup, next.mapped().SerializeAsString(),
      call->deadline - clock_->MonotonicNow(),
      [this, call, stream = next.key()](const ProposalOutcome& outcome) {
        if (!outcome.status.ok()) return call->done(outcome.status);
        AwaitMoves(call, stream);
      }));
}

void BalanceOperations::AwaitMoves(const CallPtr& call, StreamId id) {
  const absl::Duration left = call->deadline - clock_->MonotonicNow();
  router_->FindFresh(
      id, left, [this, call, id](const absl::StatusOr<StreamPtr>& stream) {
        if (!stream.ok()) {
          // Deleted meanwhile: nothing of it is anywhere.
          if (ReasonOf(stream.status()) == ErrorReason::kResourceNotFound)
            return MoveNext(call);
          return call->done(stream.status());
        }
        const bool is_moving = (*stream)->status == StreamStatus::kActive &&
                               !(*stream)->reshards.empty();
        if (!is_moving) return MoveNext(call);
        timers_->After(kPollPause, [this, call, id] { AwaitMoves(call, id); });
      });
}

}  // namespace trireme
