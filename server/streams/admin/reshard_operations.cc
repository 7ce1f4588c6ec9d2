#include "server/streams/admin/reshard_operations.h"

#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "server/base/api/shard_limit.h"
#include "server/base/limits/limits.h"
#include "server/streams/admin/capacity_operations.h"
#include "storage/base/errors.h"
#include "storage/base/hash_key.h"
#include "storage/base/shard_id.h"
#include "storage/base/status_macros.h"
#include "storage/base/validation.h"
#include "storage/catalog/resharding.h"
#include "trireme/internal/command.pb.h"

namespace trireme {
namespace {

// "shard S in stream N under account A".
std::string Where(ShardIndex shard, const Stream& stream,
                  const Account& account) {
  return absl::StrCat("shard ", ShardIdToString(shard), " in stream ",
                      stream.name, " under account ", account.id);
}

absl::StatusOr<const Shard*> FindOpenShard(const Stream& stream,
                                           absl::string_view shard_id,
                                           const Account& account) {
  const absl::StatusOr<const Shard*> found =
      FindShard(stream, shard_id, account);
  if (ReasonOf(found.status()) == ErrorReason::kResourceNotFound) {
    return MakeError(
        ErrorReason::kResourceNotFound,
        absl::StrCat("Could not find shard ", shard_id, " in stream ",
                     stream.name, " under account ", account.id, "."));
  }
  RETURN_IF_ERROR(found.status());
  const Shard* const shard = *found;
  if (!shard->end.has_value()) return shard;
  return MakeError(
      ErrorReason::kInvalidArgument,
      absl::StrCat("Shard ", ShardIdToString(shard->index), " in stream ",
                   stream.name, " under account ", account.id,
                   " has already been merged or split, and thus "
                   "is not eligible for merging or splitting."));
}

absl::Status CheckTarget(const Stream& stream, uint32_t target) {
  const size_t open = stream.open.size();
  absl::string_view rule;
  if (target > 2 * open) {
    rule = "scale up over double";
  } else if (2 * size_t{target} < open) {
    rule = "scale down below half";
  } else {
    return absl::OkStatus();
  }
  return MakeError(
      ErrorReason::kInvalidArgument,
      absl::StrCat("UpdateShardCount cannot ", rule,
                   " your current open shard count. Current open shard count: ",
                   open, " Target shard count: ", target));
}

}  // namespace

Task<absl::Status> ReshardOperations::SplitShard(SplitShardRequest request,
                                                 RequestContext context) {
  CO_RETURN_IF_ERROR(co_await parts_.meter->Enter(Operation::kSplitShard,
                                                  request.stream, context));
  Violations violations;
  violations.CheckResourceName("shardToSplit", request.shard_to_split);
  violations.CheckPattern("newStartingHashKey", request.new_starting_hash_key,
                          kHashKeyPattern);
  CO_RETURN_IF_ERROR(violations.ToStatus());
  const auto plan = [&](const Stream& stream) {
    return PlanSplitOf(stream, request.shard_to_split,
                       request.new_starting_hash_key);
  };
  co_return co_await parts_.changes->Apply(request.stream, plan, context);
}

absl::StatusOr<v1::Command> ReshardOperations::PlanSplitOf(
    const Stream& stream, absl::string_view shard_id,
    absl::string_view new_start_text) const {
  const Account& account = parts_.router->account();
  RETURN_IF_ERROR(CheckMode(stream, StreamMode::kProvisioned, account));
  ASSIGN_OR_RETURN(const Shard* shard,
                   FindOpenShard(stream, shard_id, account));
  const absl::StatusOr<HashKey> new_start =
      ParseExplicitHashKey(new_start_text);
  if (!new_start.ok() || !PlanSplit(stream, shard->index, *new_start).ok()) {
    return MakeError(
        ErrorReason::kInvalidArgument,
        absl::StrCat("NewStartingHashKey ", new_start_text,
                     " used in SplitShard() on ",
                     Where(shard->index, stream, account),
                     " is not both greater than one plus the shard's "
                     "StartingHashKey ",
                     HashKeyToString(shard->range.start),
                     " and less than the shard's EndingHashKey ",
                     HashKeyToString(shard->range.end), "."));
  }
  RETURN_IF_ERROR(CheckShardLimit(parts_.router->catalog(), 1, account));
  v1::Command command;
  v1::SplitShardCommand& split = *command.mutable_split_shard();
  split.set_stream_id(stream.id.value());
  split.set_shard(shard->index.value());
  split.set_new_starting_hash_key(HashKeyToBytes(*new_start));
  split.set_shards_open_max(ShardsMax(parts_.router->catalog()));
  return command;
}

Task<absl::Status> ReshardOperations::MergeShards(MergeShardsRequest request,
                                                  RequestContext context) {
  CO_RETURN_IF_ERROR(co_await parts_.meter->Enter(Operation::kMergeShards,
                                                  request.stream, context));
  Violations violations;
  violations.CheckResourceName("shardToMerge", request.shard_to_merge);
  violations.CheckResourceName("adjacentShardToMerge",
                               request.adjacent_shard_to_merge);
  CO_RETURN_IF_ERROR(violations.ToStatus());
  const auto plan = [&](const Stream& stream) {
    return PlanMergeOf(stream, request.shard_to_merge,
                       request.adjacent_shard_to_merge);
  };
  co_return co_await parts_.changes->Apply(request.stream, plan, context);
}

absl::StatusOr<v1::Command> ReshardOperations::PlanMergeOf(
    const Stream& stream, absl::string_view shard_id,
    absl::string_view adjacent_id) const {
  const Account& account = parts_.router->account();
  RETURN_IF_ERROR(CheckMode(stream, StreamMode::kProvisioned, account));
  ASSIGN_OR_RETURN(const Shard* shard,
                   FindOpenShard(stream, shard_id, account));
  ASSIGN_OR_RETURN(const Shard* adjacent,
                   FindOpenShard(stream, adjacent_id, account));
  if (!PlanMerge(stream, shard->index, adjacent->index).ok()) {
    return MakeError(
        ErrorReason::kInvalidArgument,
        absl::StrCat("Shards ", ShardIdToString(shard->index), " and ",
                     ShardIdToString(adjacent->index), " in stream ",
                     stream.name, " under account ", account.id,
                     " are not an adjacent pair of shards eligible for "
                     "merging"));
  }
  v1::Command command;
  v1::MergeShardsCommand& merge = *command.mutable_merge_shards();
  merge.set_stream_id(stream.id.value());
  merge.set_shard(shard->index.value());
  merge.set_adjacent_shard(adjacent->index.value());
  return command;
}

Task<absl::StatusOr<UpdateShardCountResponse>>
ReshardOperations::UpdateShardCount(UpdateShardCountRequest request,
                                    RequestContext context) {
  CO_RETURN_IF_ERROR(co_await parts_.meter->Enter(Operation::kUpdateShardCount,
                                                  request.stream, context));
  Violations violations;
  if (request.target_shard_count < 1) {
    violations.CheckRange(
        "targetShardCount", request.target_shard_count, 1,
        static_cast<int64_t>(ShardsMax(parts_.router->catalog())));
  }
  CO_RETURN_IF_ERROR(violations.ToStatus());
  const auto target = static_cast<uint32_t>(request.target_shard_count);
  const auto plan = [&](const Stream& stream) {
    return PlanCountOf(stream, target);
  };
  CO_ASSIGN_OR_RETURN(
      ChangedStream changed,
      co_await parts_.changes->Change(request.stream, plan, context));
  co_return UpdateShardCountResponse{std::move(changed.before), target};
}

absl::StatusOr<v1::Command> ReshardOperations::PlanCountOf(
    const Stream& stream, uint32_t target) const {
  RETURN_IF_ERROR(
      CheckMode(stream, StreamMode::kProvisioned, parts_.router->account()));
  RETURN_IF_ERROR(CheckTarget(stream, target));
  // Shards that are there only on the way count too.
  RETURN_IF_ERROR(CheckShardLimit(
      parts_.router->catalog(), PeakShards(stream, target) - stream.open.size(),
      parts_.router->account()));
  v1::Command command;
  v1::UpdateShardCountCommand& update = *command.mutable_update_shard_count();
  update.set_stream_id(stream.id.value());
  update.set_target(target);
  update.set_shards_open_max(ShardsMax(parts_.router->catalog()));
  update.set_times_a_day_max(
      parts_.rates->DailyMax(stream, DailyChange::kShardCount));
  return command;
}

}  // namespace trireme
