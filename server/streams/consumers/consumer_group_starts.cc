#include "server/streams/consumers/consumer_group_starts.h"

#include <algorithm>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/strings/str_cat.h"
#include "absl/synchronization/mutex.h"
#include "server/base/api/type_names.h"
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

class StartSearch : public std::enable_shared_from_this<StartSearch> {
 public:
  StartSearch(ReadOperations* reads, Clock* clock, std::string stream,
              StartingPosition position, std::vector<ShardIndex> shards,
              absl::Duration deadline, Done<ShardStarts> done)
      : reads_(reads),
        clock_(clock),
        stream_(std::move(stream)),
        position_(position),
        shards_(std::move(shards)),
        deadline_(deadline),
        done_(std::move(done)) {}

  // One of kConcurrentLookups chains. The last to end reports the result.
  void LocateNext() {
    absl::ReleasableMutexLock lock(&mu_);
    if (next_ == shards_.size() || !starts_.ok()) {
      if (--chains_ > 0) return;
      absl::StatusOr<ShardStarts> starts = std::move(starts_);
      lock.Release();
      return done_(std::move(starts));
    }
    const ShardIndex shard = shards_[next_++];
    lock.Release();
    // The request only refers to it, until the callback.
    auto id = std::make_unique<std::string>(ShardIdToString(shard));
    const GetShardIteratorRequest request{{stream_}, *id, position_};
    reads_->FindPosition(
        request, kGetShardIteratorNames, deadline_ - clock_->MonotonicNow(),
        [self = shared_from_this(), shard,
         id = std::move(id)](const absl::StatusOr<ShardPosition>& found) {
          self->Note(shard, found);
          self->LocateNext();
        });
  }

 private:
  void Note(ShardIndex shard, const absl::StatusOr<ShardPosition>& found) {
    const absl::MutexLock lock(&mu_);
    if (!starts_.ok()) return;
    if (found.ok()) {
      (*starts_)[shard] = std::max(found->next, kFirstPosition);
    } else if (ReasonOf(found.status()) == ErrorReason::kResourceNotFound) {
      // Its log is still being created, or the shard has been removed.
      (*starts_)[shard] = kFirstPosition;
    } else {
      starts_ = found.status();
    }
  }

  // Set at construction.
  ReadOperations* const reads_;
  Clock* const clock_;
  const std::string stream_;
  const StartingPosition position_;
  const std::vector<ShardIndex> shards_;
  const absl::Duration deadline_;  // Monotonic.
  Done<ShardStarts> done_;

  absl::Mutex mu_;
  size_t next_ ABSL_GUARDED_BY(mu_) = 0;
  size_t chains_ ABSL_GUARDED_BY(mu_) = kConcurrentLookups;
  absl::StatusOr<ShardStarts> starts_ ABSL_GUARDED_BY(mu_) = ShardStarts();
};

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

void FixGroupStart(ReadOperations* reads, Clock* clock, const Stream& stream,
                   LeasePosition from, v1::GroupCommand command,
                   absl::Duration deadline, Done<v1::GroupCommand> done) {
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
  std::vector<ShardIndex> shards =
      command.has_reset_lease()
          ? std::vector{ShardIndex(command.reset_lease().shard())}
          : ShardsToLocate(stream, from);
  const auto search = std::make_shared<StartSearch>(
      reads, clock, stream.name, position, std::move(shards), deadline,
      [from, command = std::move(command), done = std::move(done)](
          const absl::StatusOr<ShardStarts>& starts) mutable {
        if (!starts.ok()) return done(starts.status());
        SetStart(from, *starts, &command);
        done(std::move(command));
      });
  for (size_t i = 0; i < kConcurrentLookups; ++i) search->LocateNext();
}

}  // namespace trireme
