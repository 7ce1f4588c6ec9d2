#include "server/streams/leader/autoscaler.h"

#include <algorithm>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "proto/common/text/quantity.h"
#include "server/base/api/replica_tasks.h"
#include "server/base/api/shard_limit.h"
#include "storage/base/hash_key.h"
#include "storage/base/logging.h"
#include "trireme/internal/command.pb.h"

namespace trireme {
namespace {

constexpr absl::Duration kScalingPeriod = absl::Seconds(1);
constexpr absl::Duration kScalingTimeout = absl::Seconds(10);
constexpr absl::Duration kPauseAfterRefusal = absl::Minutes(1);

v1::Command ToCommand(const Stream& stream, const ScalingPlan& plan,
                      uint64_t shards_max) {
  v1::Command command;
  if (plan.adjacent.has_value()) {
    v1::MergeShardsCommand& merge = *command.mutable_merge_shards();
    merge.set_stream_id(stream.id.value());
    merge.set_shard(plan.shard.value());
    merge.set_adjacent_shard(plan.adjacent->value());
    merge.set_reason(plan.reason);
    return command;
  }
  v1::SplitShardCommand& split = *command.mutable_split_shard();
  split.set_stream_id(stream.id.value());
  split.set_shard(plan.shard.value());
  split.set_new_starting_hash_key(HashKeyToBytes(plan.new_start));
  split.set_shards_open_max(shards_max);
  split.set_reason(plan.reason);
  return command;
}

v1::Command WarmUp(const Stream& stream, uint32_t shards, uint64_t shards_max) {
  v1::Command command;
  v1::UpdateShardCountCommand& update = *command.mutable_update_shard_count();
  update.set_stream_id(stream.id.value());
  update.set_target(shards);
  update.set_shards_open_max(shards_max);
  update.set_reason(absl::StrFormat("warm throughput of %d MiB/s",
                                    stream.warm->target_mibps));
  return command;
}

// For the log.
std::string Describe(const v1::Command& command) {
  if (command.has_split_shard()) {
    return absl::StrCat("split shard ", command.split_shard().shard(), ", ",
                        command.split_shard().reason());
  }
  if (command.has_merge_shards()) {
    return absl::StrCat("merged shards ", command.merge_shards().shard(),
                        " and ", command.merge_shards().adjacent_shard(), ", ",
                        command.merge_shards().reason());
  }
  return absl::StrCat("scaled to ",
                      Quantity(command.update_shard_count().target(), "shard"),
                      " for a ", command.update_shard_count().reason());
}

}  // namespace

void Autoscaler::Start() { Tick(); }

void Autoscaler::Tick() {
  RunOnce();
  timers_->After(kScalingPeriod, [this] { Tick(); });
}

void Autoscaler::RunOnce() {
  const absl::Time now = clock_->WallNow();
  const bool leads = replicas_->LeaderOf(kMetaGroup) == replicas_->self();
  std::vector<std::shared_ptr<const Stream>> streams;
  if (leads) streams = catalog_->List("", catalog_->stream_count());
  std::erase_if(streams, [](const auto& stream) {
    return stream->mode != StreamMode::kOnDemand;
  });
  loads_->Look(streams, now);
  {
    absl::MutexLock lock(&mu_);
    absl::erase_if(not_before_,
                   [now](const auto& pause) { return pause.second <= now; });
  }

  const auto still_cold = std::exchange(cold_since_, {});
  for (const auto& stream : streams) {
    for (const uint32_t position : stream->open) {
      const auto cold =
          still_cold.find({stream->id, stream->shards[position].index});
      if (cold != still_cold.end()) cold_since_.insert(*cold);
    }
    if (stream->status != StreamStatus::kActive || !MayScale(stream->id, now))
      continue;
    const std::optional<v1::Command> command = Plan(*stream, now);
    if (command) trireme::Start(Propose(stream, *command));
  }
}

bool Autoscaler::MayScale(StreamId stream, absl::Time now) {
  absl::MutexLock lock(&mu_);
  const auto found = not_before_.find(stream);
  if (found == not_before_.end()) return true;
  if (now < found->second) return false;
  not_before_.erase(found);
  return true;
}

std::optional<v1::Command> Autoscaler::Plan(const Stream& stream,
                                            absl::Time now) {
  const uint64_t shards_max = ShardsMax(*catalog_);
  // A shard takes 1 MiB/s.
  const auto warm = static_cast<uint32_t>(std::min<uint64_t>(
      stream.warm ? stream.warm->target_mibps : 0, shards_max));
  if (stream.open.size() < warm) return WarmUp(stream, warm, shards_max);
  auto loads = loads_->Of(stream, now);
  if (!loads || loads->seen < LoadMeter::kWindow) return std::nullopt;
  std::vector<MeasuredShard> shards;
  for (size_t i = 0; i < stream.open.size(); ++i) {
    const Shard& shard = stream.shards[stream.open[i]];
    const ShardKey key{stream.id, shard.index};
    MeasuredShard& measured = shards.emplace_back();
    measured.shard = &shard;
    measured.load = std::move(loads->shards[i]);
    // Where its records go does not follow from their keys.
    if (stream.distribution == RecordDistribution::kAuto)
      measured.load.samples.clear();
    if (IsCold(measured.load, rules_)) {
      measured.cold_since = cold_since_.try_emplace(key, now).first->second;
    } else {
      cold_since_.erase(key);
    }
  }
  ScalingRules rules = rules_;
  rules.shards_min = std::max(rules.shards_min, warm);
  const auto plan = PlanScaling(shards, rules, now);
  if (!plan) return std::nullopt;
  return ToCommand(stream, *plan, shards_max);
}

Task<> Autoscaler::Propose(std::shared_ptr<const Stream> stream,
                           v1::Command command) {
  {
    absl::MutexLock lock(&mu_);
    not_before_[stream->id] = absl::InfiniteFuture();
  }
  const ProposalOutcome outcome = co_await ProposeCommand(
      replicas_, kMetaGroup, command, RequestContext(clock_, kScalingTimeout));
  if (outcome.status.ok()) {
    LogInfo(absl::StrCat("autoscaling stream ", stream->name, ": ",
                         Describe(command)));
  } else {
    LogWarning(absl::StrCat("cannot autoscale stream ", stream->name,
                            " now: ", outcome.status.ToString()));
  }
  absl::MutexLock lock(&mu_);
  if (outcome.status.ok()) {
    not_before_.erase(stream->id);
  } else {
    not_before_[stream->id] = clock_->WallNow() + kPauseAfterRefusal;
  }
}

}  // namespace trireme
