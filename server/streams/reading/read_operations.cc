#include "server/streams/reading/read_operations.h"

#include <algorithm>
#include <limits>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "server/base/api/dry_run.h"
#include "server/base/api/replica_tasks.h"
#include "server/base/limits/limits.h"
#include "server/streams/reading/claim_requests.h"
#include "server/streams/reading/read_checks.h"
#include "storage/base/errors.h"
#include "storage/base/shard_id.h"
#include "storage/base/status_macros.h"
#include "trireme/internal/command.pb.h"

namespace trireme {
namespace {

// The least room a read is worth starting with.
constexpr uint64_t kReadBytesMin = 1u << 20;

absl::Status TooManyReads() {
  return MakeError(
      ErrorReason::kOverloaded,
      "too many reads are waiting for this node's disk; retry later");
}

absl::Status NumberOfOtherRestore(const ShardPosition& position,
                                  absl::string_view sequence_number) {
  return MakeError(
      ErrorReason::kInvalidArgument,
      absl::StrCat("cannot read ", ShardIdToString(position.shard->index),
                   " of stream '", position.stream->name,
                   "' from sequence number ", sequence_number,
                   ": the stream was restored from a backup, and its new "
                   "records have lower numbers; reset the reader's checkpoint "
                   "to a time or to TRIM_HORIZON"));
}

// A request need not name the stream of its iterator, but may name no other.
absl::Status CheckNamesIteratorStream(const GetRecordsRequest& request,
                                      const Stream& stream,
                                      const Account& account) {
  if (request.stream_arn.empty() && request.stream_id.empty())
    return absl::OkStatus();
  const StreamAddress address{"", request.stream_arn, /*is_resource=*/false,
                              request.stream_id};
  ASSIGN_OR_RETURN(const StreamRef ref, ResolveStream(address, account));
  const bool names_other = !ref.name.empty() && ref.name != stream.name;
  if (!names_other && ref.id.value_or(stream.id) == stream.id)
    return absl::OkStatus();
  return MakeError(
      ErrorReason::kInvalidArgument,
      absl::StrCat("the ShardIterator belongs to stream '", stream.name,
                   "', but ", names_other ? "StreamARN" : "StreamId",
                   " refers to another stream"));
}

absl::Status ShardIsGone(const ShardPosition& position,
                         const Account& account) {
  return ShardNotFound(ShardIdToString(position.shard->index),
                       position.stream->name, account);
}

}  // namespace

Task<absl::StatusOr<GetShardIteratorResponse>> ReadOperations::GetShardIterator(
    GetShardIteratorRequest request, RequestContext context) {
  CO_ASSIGN_OR_RETURN(
      const ShardPosition position,
      co_await FindPosition(request, kGetShardIteratorNames, context));
  if (request.dry_run) co_return DryRunSucceeded();
  CO_RETURN_IF_ERROR(co_await parts_.rates->EnterGetShardIterator(
      *position.stream, *position.shard, context));
  const ShardIterator iterator{
      {position.stream->id, position.shard->index},
      position.next,
      position.is_checkpoint ? kCheckpointGeneration : 0};
  co_return GetShardIteratorResponse{
      EncodeShardIterator(*parts_.signer, iterator, parts_.clock->WallNow())};
}

Task<absl::StatusOr<ShardPosition>> ReadOperations::FindPosition(
    GetShardIteratorRequest request, const PositionNames& names,
    RequestContext context) {
  CO_RETURN_IF_ERROR(CheckPosition(request, names, parts_.clock->WallNow()));
  CO_ASSIGN_OR_RETURN(const StreamRef ref,
                      ResolveStream(request.stream, parts_.router->account()));
  CO_ASSIGN_OR_RETURN(StreamPtr stream, co_await parts_.router->Find(
                                            ref, request.shard_id, context));
  bool may_be_replaced = false;
  absl::StatusOr<ShardPosition> found = co_await FindPositionIn(
      stream, request, names, &may_be_replaced, context);
  if (!may_be_replaced) co_return found;
  // The stream that this node knows by the name may have been deleted and
  // created again.
  CO_ASSIGN_OR_RETURN(stream, co_await parts_.router->FindFresh(ref, context));
  co_return co_await FindPositionIn(stream, request, names, &may_be_replaced,
                                    context);
}

Task<absl::StatusOr<ShardPosition>> ReadOperations::FindPositionIn(
    StreamPtr stream, const GetShardIteratorRequest& request,
    const PositionNames& names, bool* may_be_replaced,
    RequestContext context) const {
  const Account& account = parts_.router->account();
  if (stream->status == StreamStatus::kCreating)
    co_return StreamNotFound(stream->name, account);
  CO_ASSIGN_OR_RETURN(const Shard* const shard,
                      FindShard(*stream, request.shard_id, account));
  ShardPosition position{stream, shard};
  const StartingPosition& start = request.position;
  if (!start.sequence_number.empty()) {
    const absl::StatusOr<Counter> next =
        PositionOfNumber(start, *stream, *shard, account, names);
    *may_be_replaced = !next.ok();
    CO_RETURN_IF_ERROR(next.status());
    // The shard's own starting number stands for its oldest record.
    if (start.sequence_number != StartingSequenceNumber(*shard))
      position.next = std::max(*next, kFirstPosition);
    position.is_checkpoint = start.is_checkpoint &&
                             start.type == ShardIteratorType::kAtSequenceNumber;
  }
  // A position that does not depend on what is there needs no barrier, so
  // that subscriptions are made and renewed while a group has no leader.
  ShardState state = parts_.reader->StateOf(*stream, *shard);
  absl::Duration wait_max = absl::InfiniteDuration();
  const bool is_by_time = start.type == ShardIteratorType::kAtTimestamp;
  if (!is_by_time && start.type != ShardIteratorType::kLatest && state.exists) {
    if (!MayBeFromOtherRestore(*shard, state, position.next))
      co_return position;
    // More likely this replica lags, and the reader should use another node.
    const absl::Duration staleness = parts_.reader->StalenessOf(shard->group);
    if (staleness > kStalenessMax && staleness != absl::InfiniteDuration())
      co_return NotHereYet(*stream, *shard);
    wait_max = kStalenessMax;
  }
  // Any extent may have the first record at a time; what is newest is in one.
  const Counter from = is_by_time ? 0 : std::numeric_limits<Counter>::max();
  for (bool is_fresh = false; !is_fresh;) {
    const uint64_t placement = parts_.reader->placement_version();
    CO_RETURN_IF_ERROR(
        co_await AwaitFresh(position, from, context.Within(wait_max)));
    CO_RETURN_IF_ERROR(co_await EnterPool(position, from));
    state = parts_.reader->StateOf(*position.stream, *position.shard);
    is_fresh = placement == parts_.reader->placement_version();
  }
  *may_be_replaced = !state.exists;
  if (!state.exists) co_return ShardIsGone(position, account);
  co_return Locate(std::move(position), state, start);
}

absl::StatusOr<ShardPosition> ReadOperations::Locate(
    ShardPosition position, const ShardState& state,
    const StartingPosition& start) const {
  const Stream& stream = *position.stream;
  const Shard& shard = *position.shard;
  if (start.type == ShardIteratorType::kLatest) {
    position.next = std::max(state.next, kFirstPosition);
  } else if (start.type == ShardIteratorType::kAtTimestamp) {
    // Expired records may still be stored, but this reader misses none.
    const absl::Time time =
        std::max(*start.timestamp,
                 parts_.reader->ExpiredBefore(stream, shard, /*position=*/0));
    ASSIGN_OR_RETURN(position.next,
                     parts_.reader->FindTime(stream, shard, time));
  } else {  // By number, or the horizon: known already.
    ASSIGN_OR_RETURN(const bool is_foreign, parts_.reader->IsFromOtherRestore(
                                                stream, shard, position.next));
    if (is_foreign)
      return NumberOfOtherRestore(position, start.sequence_number);
  }
  return position;
}

Task<absl::StatusOr<ShardPosition>> ReadOperations::Confirm(
    ShardPosition position, RequestContext context) {
  const absl::Duration staleness =
      parts_.reader->StalenessOf(position.shard->group);
  position.allows_stale = parts_.read_from == ReadFrom::kNearest;
  // A node that has just started is usually about to catch up.
  const bool is_starting = staleness == absl::InfiniteDuration();
  position.is_unconfirmed = !is_starting && staleness > kStalenessMax;
  if (is_starting || (!position.is_unconfirmed && !position.allows_stale)) {
    const absl::StatusOr<StreamPtr> fresh = co_await parts_.fresh_shards->Find(
        position.stream, position.shard->index, position.next,
        context.Within(std::min(context.TimeLeft() / 2, kStalenessMax)));
    position.is_unconfirmed = !fresh.ok();
  }
  if (!position.is_unconfirmed || position.allows_stale) co_return position;
  // A trim reaches a node through the shard's log and through the catalog, so
  // one of them must be current.
  if (parts_.reader->HasRecentCatalog()) {
    const absl::Status fresh =
        co_await parts_.router->Refresh(context.Within(kStalenessMax / 3));
    if (fresh.ok()) co_return position;
  }
  co_return NotHereYet(*position.stream, *position.shard);
}

Task<absl::StatusOr<GetRecordsResponse>> ReadOperations::GetRecords(
    GetRecordsRequest request, RequestContext context) {
  CO_RETURN_IF_ERROR(CheckGetRecords(request));
  CO_ASSIGN_OR_RETURN(
      const ShardIterator iterator,
      DecodeShardIterator(*parts_.signer, request.shard_iterator,
                          parts_.clock->WallNow()));
  CO_ASSIGN_OR_RETURN(StreamPtr stream,
                      co_await parts_.router->Find(iterator.shard, context));
  CO_RETURN_IF_ERROR(
      CheckNamesIteratorStream(request, *stream, parts_.router->account()));
  ShardPosition position;
  position.next = iterator.next;
  position.is_checkpoint = iterator.generation == kCheckpointGeneration;
  CO_RETURN_IF_ERROR(Adopt(position, std::move(stream), iterator.shard.shard));
  if (request.dry_run) co_return DryRunSucceeded();

  const absl::Status admitted = co_await parts_.rates->EnterGetRecords(
      *position.stream, *position.shard, context);
  if (!admitted.ok()) {
    parts_.traffic->AddRead(iterator.shard, "", {.throttled = 1},
                            absl::ZeroDuration(), parts_.clock->WallNow());
    co_return admitted;
  }
  const GroupId group = position.shard->group;
  std::optional<int64_t> log_time_ms;
  if (request.with_log_time) {
    CO_ASSIGN_OR_RETURN(log_time_ms, co_await StampLog(group, context));
  }
  CO_ASSIGN_OR_RETURN(AdmittedRead found,
                      co_await Read(position, request, context));
  if (log_time_ms.has_value() && position.shard->group != group)
    log_time_ms = 0;
  GetRecordsResponse response =
      ResponseOf(position, iterator.generation + 1, std::move(found));
  response.log_time_ms = log_time_ms;
  co_return response;
}

// The entry follows all puts that the leader has stamped, even those that wait
// for a slow disk. No later entry of the group gets an earlier stamp.
Task<absl::StatusOr<int64_t>> ReadOperations::StampLog(
    GroupId group, RequestContext context) const {
  const ProposalOutcome outcome = co_await ProposeCommand(
      parts_.replicas, group, EmptyClaimsCommand(), context);
  CO_RETURN_IF_ERROR(outcome.status);
  const bool has_entered = co_await parts_.pool->TryEnter();
  if (!has_entered) co_return TooManyReads();
  co_return outcome.stamp_ms;
}

Task<absl::StatusOr<ReadOperations::AdmittedRead>> ReadOperations::Read(
    ShardPosition& position, const GetRecordsRequest& request,
    RequestContext context) const {
  for (bool has_refreshed = false;;) {
    const uint64_t placement = parts_.reader->placement_version();
    const bool may_be_stale =
        parts_.read_from == ReadFrom::kNearest && !has_refreshed &&
        !request.with_log_time &&
        parts_.reader->StateOf(*position.stream, *position.shard).exists &&
        !parts_.reader->IsElsewhere(*position.shard, position.next);
    if (!may_be_stale)
      CO_RETURN_IF_ERROR(co_await AwaitFresh(position, position.next, context));
    CO_RETURN_IF_ERROR(co_await EnterPool(position, position.next));
    CO_ASSIGN_OR_RETURN(AdmittedRead found, ReadOnce(position, request));
    // The barrier was for another replica than the one that has been read.
    if (placement != parts_.reader->placement_version()) continue;
    if (found.read.outcome != ReadOutcome::kNotHereYet) {
      if (!found.read.skipped_expired || !position.is_checkpoint)
        co_return found;
      // Only the records after a checkpoint can be missed.
      position.is_checkpoint = false;
      ++position.next;
      continue;
    }
    // Either this replica lags, or the log was dropped and the catalog here
    // lags.
    if (std::exchange(has_refreshed, true)) break;
    found.ticket = Ticket();  // Other reads may need it during the barrier.
    CO_ASSIGN_OR_RETURN(StreamPtr fresh, co_await parts_.router->FindFresh(
                                             position.stream->id, context));
    CO_RETURN_IF_ERROR(
        Adopt(position, std::move(fresh), position.shard->index));
  }
  if (position.stream->status == StreamStatus::kDeleting)
    co_return ShardIsGone(position, parts_.router->account());
  co_return NotHereYet(*position.stream, *position.shard);
}

absl::StatusOr<ReadOperations::AdmittedRead> ReadOperations::ReadOnce(
    const ShardPosition& position, const GetRecordsRequest& request) const {
  const Stream& stream = *position.stream;
  // Before it takes memory that other reads need.
  RETURN_IF_ERROR(
      parts_.reader->AwaitTier(stream, *position.shard, position.next));
  const size_t bytes_max = std::min(request.bytes_max, kGetRecordsBytesMax);
  ASSIGN_OR_RETURN(Ticket ticket, parts_.admission->AdmitUpTo(
                                      stream.name, bytes_max,
                                      std::min(bytes_max, kReadBytesMin)));
  RunLimits limits;
  limits.records_max = static_cast<uint32_t>(
      request.limit == 0 ? kGetRecordsMax : request.limit);
  limits.bytes_max = ticket.bytes();
  // Whoever names a number of records gets as many, if the shard has them.
  limits.accepts_blocks =
      request.accepts_blocks && limits.records_max == kGetRecordsMax;
  ASSIGN_OR_RETURN(ShardRead read, parts_.reader->Read(stream, *position.shard,
                                                       position.next, limits));
  ticket.ShrinkTo(read.run.bytes);
  return AdmittedRead{std::move(read), std::move(ticket)};
}

GetRecordsResponse ReadOperations::ResponseOf(const ShardPosition& position,
                                              uint32_t generation,
                                              AdmittedRead found) const {
  const Stream& stream = *position.stream;
  const Shard& shard = *position.shard;
  const ShardKey key{stream.id, shard.index};
  ShardRead& read = found.read;
  const uint64_t bytes = CountedBytes(read.run);
  parts_.rates->CountRead(stream, shard, bytes);
  GetRecordsResponse response;
  response.millis_behind_latest = read.millis_behind_latest;
  // Only for the metrics: clients poll without a pause until their lag is 0.
  if (parts_.read_from == ReadFrom::kNearest &&
      parts_.reader->IsStale(shard, read))
    read.MarkStale();
  parts_.traffic->AddRead(key, "",
                          {.records = read.run.record_count,
                           .bytes = bytes,
                           .skips = read.skipped_expired ? 1u : 0u},
                          absl::Milliseconds(read.millis_behind_latest),
                          parts_.clock->WallNow());
  response.skipped_expired = read.skipped_expired;
  // The last records come with an iterator, as from a shard that goes on, and
  // the end after them: some readers overlook records without an iterator.
  if (read.outcome == ReadOutcome::kEnd)
    response.child_shards = ChildrenOf(stream, shard.index);
  if (response.child_shards.empty()) {
    const Counter next = std::max(read.run.next, kFirstPosition);
    const absl::Time now = parts_.clock->WallNow();
    response.next_shard_iterator =
        EncodeShardIterator(*parts_.signer, {key, next, generation}, now);
    if (read.run.record_count == 0) {
      response.continuation_sequence_number =
          ContinuationOf(shard, next, read.run, now);
    }
  }
  response.records = std::move(read.run);
  response.encrypted = IsEncrypted(stream);
  response.ticket = std::move(found.ticket);
  return response;
}

absl::Status ReadOperations::Adopt(ShardPosition& position, StreamPtr stream,
                                   ShardIndex index) const {
  position.stream = std::move(stream);
  position.shard = position.stream->FindShard(index);
  if (position.shard != nullptr) return absl::OkStatus();
  return ShardNotFound(ShardIdToString(index), position.stream->name,
                       parts_.router->account());
}

Task<absl::Status> ReadOperations::AwaitFresh(ShardPosition& position,
                                              Counter from,
                                              RequestContext context) const {
  const ShardIndex index = position.shard->index;
  CO_ASSIGN_OR_RETURN(StreamPtr fresh,
                      co_await parts_.fresh_shards->Find(position.stream, index,
                                                         from, context));
  co_return Adopt(position, std::move(fresh), index);
}

Task<absl::Status> ReadOperations::EnterPool(const ShardPosition& position,
                                             Counter from) const {
  WorkPool* const pool = parts_.reader->PoolFor(
      position.stream->id, *position.shard, from, parts_.pool, parts_.far_pool);
  const bool has_entered = co_await pool->TryEnter();
  if (!has_entered) co_return TooManyReads();
  co_return absl::OkStatus();
}

}  // namespace trireme
