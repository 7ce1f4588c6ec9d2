#include "server/streams/consumers/consumer_group_starts.h"

#include <algorithm>
#include <atomic>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "server/base/api/type_names.h"
#include "server/base/api/when_all.h"
#include "server/streams/reading/read_checks.h"
#include "server/streams/reading/read_operations.h"
#include "storage/base/errors.h"
#include "storage/base/shard_id.h"
#include "storage/base/status_macros.h"
#include "storage/consumer_groups/consumer_group_rows.h"
#include "storage/consumer_groups/lease_lineage.h"
#include "storage/shards/retention.h"
#include "trireme/internal/group_commands.pb.h"

namespace trireme {
namespace {

// They share read barriers, and are far fewer than the read pool's queue holds.
constexpr size_t kConcurrentLookups = 256;

// What the concurrent lookups share. Each shard is taken by one of them.
struct StartSearch {
  GetShardIteratorRequest request;  // Without a shard.
  std::vector<ShardIndex> shards;
  ShardStarts starts;            // Has all of `shards` from the start.
  std::atomic<size_t> next = 0;  // In `shards`.
};

Task<absl::Status> LocateStarts(ReadOperations* reads, StartSearch* search,
                                RequestContext context) {
  const size_t count = search->shards.size();
  for (size_t i = search->next++; i < count; i = search->next++) {
    const std::string shard_id = ShardIdToString(search->shards[i]);
    GetShardIteratorRequest request = search->request;
    request.shard_id = shard_id;
    const absl::StatusOr<ShardPosition> found =
        co_await reads->FindPosition(request, kGetShardIteratorNames, context);
    // Its log is still being created, or the shard has been removed.
    if (ReasonOf(found.status()) == ErrorReason::kResourceNotFound) continue;
    if (!found.ok()) {
      search->next = count;  // The other lookups stop too.
      co_return found.status();
    }
    search->starts.at(search->shards[i]) =
        std::max(found->next, kFirstPosition);
  }
  co_return absl::OkStatus();
}

// The shards that a group at `from` reads first, except those of which it
// expects every record.
std::vector<ShardIndex> ShardsToLocate(const Stream& stream,
                                       const LeasePosition& from) {
  ConsumerGroupChange first;
  MakeFirstLeases(stream, from, {}, 0, &first);
  std::vector<ShardIndex> shards;
  for (const auto& [shard, lease] : first.leases) {
    if (!lease.has_value() || lease->checkpoint.at_end()) continue;
    if (from.kind == LeasePositionKind::kLatest ||
        EarliestArrivalMs(*stream.FindShard(shard)) < from.expected_from_ms)
      shards.push_back(shard);
  }
  return shards;
}

void SetStart(LeasePosition from, const ShardStarts& starts,
              v1::GroupCommand* command) {
  if (command->has_reset_lease()) {
    if (!starts.empty()) from.counter = starts.begin()->second;
    return EncodePosition(from,
                          command->mutable_reset_lease()->mutable_checkpoint());
  }
  const auto fill = [&](v1::LeasePosition* position, auto* shard_starts) {
    EncodePosition(from, position);
    for (const auto& [shard, counter] : starts) {
      v1::ShardStart& start = *shard_starts->Add();
      start.set_shard(shard.value());
      start.set_counter(counter);
    }
  };
  if (command->has_join_group()) {
    v1::JoinGroupCommand& join = *command->mutable_join_group();
    return fill(join.mutable_settings()->mutable_from(), join.mutable_starts());
  }
  v1::ResetGroupCommand& reset = *command->mutable_reset_group();
  fill(reset.mutable_from(), reset.mutable_starts());
}

}  // namespace

absl::StatusOr<LeasePosition> GroupStartOf(const StartingPosition& from,
                                           absl::Time now) {
  switch (from.type) {
    case ShardIteratorType::kUnspecified:
    case ShardIteratorType::kTrimHorizon:
      return LeasePosition{};
    case ShardIteratorType::kLatest:
      return LeasePosition{LeasePositionKind::kLatest};
    case ShardIteratorType::kAtTimestamp:
      RETURN_IF_ERROR(CheckTimestamp(from, now));
      return LeasePosition{LeasePositionKind::kAtTimestamp,
                           absl::ToUnixMillis(*from.timestamp)};
    default:
      // A sequence number is of one shard; a group begins in all of them.
      return MakeError(ErrorReason::kInvalidArgument,
                       absl::StrCat("a consumer group starts at TRIM_HORIZON, "
                                    "LATEST or AT_TIMESTAMP, not ",
                                    ShardIteratorTypeName(from.type),
                                    "; use ResetConsumerGroupShard to move one "
                                    "shard to a sequence number"));
  }
}

Task<absl::Status> FixGroupStart(ReadOperations* reads, Clock* clock,
                                 const Stream& stream, LeasePosition from,
                                 v1::GroupCommand* command,
                                 RequestContext context) {
  const ExpiryTime now = clock->ExpiryNow();
  from.counter = kFirstPosition;
  from.expected_from_ms = std::max(
      from.timestamp_ms,
      stream.TrimHorizonMs(now.After(ExpiryGraceOf(stream.retention))));
  StartingPosition position{ShardIteratorType::kLatest};
  if (from.kind != LeasePositionKind::kLatest) {
    position.type = ShardIteratorType::kAtTimestamp;
    // A trim's time may be ahead of this node's clock.
    position.timestamp =
        std::min(absl::FromUnixMillis(from.expected_from_ms), now.now());
  }
  StartSearch search;
  search.request.stream.name = stream.name;
  search.request.position = position;
  if (command->has_reset_lease()) {
    search.shards.push_back(ShardIndex(command->reset_lease().shard()));
  } else {
    search.shards = ShardsToLocate(stream, from);
  }
  std::vector<Task<absl::Status>> lookups;
  for (const ShardIndex shard : search.shards) {
    search.starts[shard] = kFirstPosition;
    if (lookups.size() < kConcurrentLookups)
      lookups.push_back(LocateStarts(reads, &search, context));
  }
  CO_RETURN_IF_ERROR(co_await WhenAllOk(std::move(lookups)));
  SetStart(from, search.starts, command);
  co_return absl::OkStatus();
}

}  // namespace trireme
