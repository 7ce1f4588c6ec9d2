#include "server/streams/reading/read_operations.h"

#include <algorithm>
#include <limits>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "server/base/api/dry_run.h"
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
                                  const GetShardIteratorRequest& request) {
  return MakeError(
      ErrorReason::kInvalidArgument,
      absl::StrCat("cannot read ", ShardIdToString(position.shard->index),
                   " of stream '", position.stream->name,
                   "' from sequence number ", request.position.sequence_number,
                   ": the stream was restored from a backup, and its new "
                   "records have lower numbers; reset the reader's checkpoint "
                   "to a time or to TRIM_HORIZON"));
}

}  // namespace

struct ReadOperations::PositionCall {
  GetShardIteratorRequest request;
  const PositionNames* names = nullptr;
  absl::Duration deadline;         // Monotonic.
  StreamRef ref;                   // Its name is a view into `request`.
  bool has_refreshed = false;      // The catalog, after a failure.
  uint64_t placement_version = 0;  // Before the barrier.
  ShardPosition position;
  Done<ShardPosition> done;
};

struct ReadOperations::ReadCall {
  ShardIterator iterator;
  StreamAddress address;  // May be empty.
  bool dry_run = false;
  bool with_log_time = false;
  GroupId stamped_group;  // These two are set by StampLog.
  int64_t stamp_ms = 0;
  RunLimits limits;
  absl::Duration deadline;  // Monotonic.
  StreamPtr stream;
  const Shard* shard = nullptr;
  bool has_refreshed = false;      // The catalog, after kNotHereYet.
  uint64_t placement_version = 0;  // Before the barrier.
  Done<GetRecordsResponse> done;
};

void ReadOperations::GetShardIterator(const GetShardIteratorRequest& request,
                                      absl::Duration timeout,
                                      Done<GetShardIteratorResponse> done) {
  FindPosition(
      request, kGetShardIteratorNames, timeout,
      [this, timeout, dry_run = request.dry_run,
       done = std::move(done)](absl::StatusOr<ShardPosition> found) mutable {
        if (!found.ok()) return done(found.status());
        if (dry_run) return done(DryRunSucceeded());
        const ShardPosition& position = *found;
        const ShardKey key{position.stream->id, position.shard->index};
        const ShardIterator iterator{
            key, position.next,
            position.is_checkpoint ? kCheckpointGeneration : 0};
        rates_->EnterGetShardIterator(
            *position.stream, *position.shard, timeout,
            [this, iterator,
             done = std::move(done)](absl::Status admitted) mutable {
              if (!admitted.ok()) return done(std::move(admitted));
              done(GetShardIteratorResponse{
                  EncodeShardIterator(*signer_, iterator, clock_->WallNow())});
            });
      });
}

void ReadOperations::FindPosition(const GetShardIteratorRequest& request,
                                  const PositionNames& names,
                                  absl::Duration timeout,
                                  Done<ShardPosition> done) {
  absl::Status checked = CheckPosition(request, names, clock_->WallNow());
  if (!checked.ok()) return done(std::move(checked));
  const absl::StatusOr<StreamRef> ref =
      ResolveStream(request.stream, router_->account());
  if (!ref.ok()) return done(ref.status());

  auto call = std::make_shared<PositionCall>();
  call->request = request;
  call->names = &names;
  call->ref = *ref;
  call->deadline = clock_->MonotonicNow() + timeout;
  call->done = std::move(done);
  router_->Find(*ref, request.shard_id, timeout,
                [this, call](absl::StatusOr<StreamPtr> stream) mutable {
                  if (!stream.ok()) return call->done(stream.status());
                  FindPositionIn(call, *std::move(stream));
                });
}

void ReadOperations::FindPositionIn(const std::shared_ptr<PositionCall>& call,
                                    StreamPtr stream) {
  const Account& account = router_->account();
  if (stream->status == StreamStatus::kCreating) {
    return call->done(StreamNotFound(stream->name, account));
  }
  ShardPosition& position = call->position;
  position.stream = std::move(stream);
  const absl::StatusOr<const Shard*> shard =
      FindShard(*position.stream, call->request.shard_id, account);
  if (!shard.ok()) return call->done(shard.status());
  position.shard = *shard;

  const ShardIteratorType type = call->request.position.type;
  if (!call->request.position.sequence_number.empty()) {
    const absl::StatusOr<Counter> next =
        PositionOfNumber(call->request.position, *position.stream, **shard,
                         account, *call->names);
    if (!next.ok()) return FailOrRefresh(call, next.status());
    // The shard's own starting number stands for its oldest record.
    if (call->request.position.sequence_number !=
        StartingSequenceNumber(**shard))
      position.next = std::max(*next, kFirstPosition);
    position.is_checkpoint = call->request.position.is_checkpoint &&
                             type == ShardIteratorType::kAtSequenceNumber;
  }
  // A position that does not depend on what is there needs no barrier, so
  // that subscriptions are made and renewed while a group has no leader.
  const ShardState state = reader_->StateOf(*position.stream, **shard);
  const bool depends = type == ShardIteratorType::kLatest ||
                       type == ShardIteratorType::kAtTimestamp;
  absl::Duration left = call->deadline - clock_->MonotonicNow();
  if (!depends && state.exists) {
    if (!MayBeFromOtherRestore(**shard, state, position.next))
      return call->done(std::move(position));
    // More likely this replica lags, and the reader should use another node.
    const absl::Duration staleness = reader_->StalenessOf((*shard)->group);
    if (staleness > kStalenessMax && staleness != absl::InfiniteDuration())
      return call->done(NotHereYet(*position.stream, **shard));
    left = std::min(left, kStalenessMax);
  }
  const ShardIndex index = (*shard)->index;
  // Any extent may have the first record at a time; what is newest is in one.
  const Counter from = type == ShardIteratorType::kAtTimestamp
                           ? 0
                           : std::numeric_limits<Counter>::max();
  call->placement_version = reader_->placement_version();
  fresh_shards_->Find(
      position.stream, index, from, left,
      [this, call, index, from](absl::StatusOr<StreamPtr> fresh) {
        if (!fresh.ok()) return call->done(fresh.status());
        call->position.stream = *std::move(fresh);
        call->position.shard = call->position.stream->FindShard(index);
        if (call->position.shard == nullptr) {
          return call->done(ShardNotFound(ShardIdToString(index),
                                          call->position.stream->name,
                                          router_->account()));
        }
        WorkPool::Job job = [this, call] { Locate(call); };
        if (!PoolFor(*call->position.stream, *call->position.shard, from)
                 ->TrySchedule(job))
          call->done(TooManyReads());
      });
}

void ReadOperations::Confirm(ShardPosition position, absl::Duration timeout,
                             Done<ShardPosition> done) {
  const absl::Duration staleness = reader_->StalenessOf(position.shard->group);
  position.allows_stale = read_from_ == ReadFrom::kNearest;
  // A node that has just started is usually about to catch up.
  if (staleness != absl::InfiniteDuration()) {
    position.is_unconfirmed = staleness > kStalenessMax;
    if (position.is_unconfirmed || position.allows_stale)
      return ConfirmCatalog(std::move(position), timeout, std::move(done));
  }
  fresh_shards_->Find(
      position.stream, position.shard->index, position.next,
      std::min(timeout / 2, kStalenessMax),
      [this, position, timeout,
       done = std::move(done)](const absl::StatusOr<StreamPtr>& fresh) mutable {
        position.is_unconfirmed = !fresh.ok();
        ConfirmCatalog(std::move(position), timeout / 2, std::move(done));
      });
}

// A trim reaches a node through the shard's log and through the catalog, so one
// of them must be current.
void ReadOperations::ConfirmCatalog(ShardPosition position,
                                    absl::Duration timeout,
                                    Done<ShardPosition> done) {
  if (!position.is_unconfirmed || position.allows_stale)
    return done(std::move(position));
  if (!reader_->HasRecentCatalog())
    return done(NotHereYet(*position.stream, *position.shard));
  router_->Refresh(
      std::min(timeout, kStalenessMax / 3),
      [position, done = std::move(done)](const absl::Status& fresh) mutable {
        if (fresh.ok()) return done(std::move(position));
        done(NotHereYet(*position.stream, *position.shard));
      });
}

// The stream that this node knows by the name may have been deleted and created
// again.
void ReadOperations::FailOrRefresh(const std::shared_ptr<PositionCall>& call,
                                   absl::Status why) {
  if (std::exchange(call->has_refreshed, true))
    return call->done(std::move(why));
  router_->FindFresh(call->ref, call->deadline - clock_->MonotonicNow(),
                     [this, call](absl::StatusOr<StreamPtr> stream) {
                       if (!stream.ok()) return call->done(stream.status());
                       FindPositionIn(call, *std::move(stream));
                     });
}

// On the pool.
void ReadOperations::Locate(const std::shared_ptr<PositionCall>& call) {
  ShardPosition& position = call->position;
  const ShardState state = reader_->StateOf(*position.stream, *position.shard);
  if (call->placement_version != reader_->placement_version())
    return FindPositionIn(call, position.stream);
  if (!state.exists) {
    return FailOrRefresh(
        call, ShardNotFound(ShardIdToString(position.shard->index),
                            position.stream->name, router_->account()));
  }
  switch (call->request.position.type) {
    case ShardIteratorType::kLatest:
      position.next = std::max(state.next, kFirstPosition);
      break;
    case ShardIteratorType::kAtTimestamp: {
      // Expired records may still be stored, but this reader misses none.
      const absl::StatusOr<Counter> next = reader_->FindTime(
          *position.stream, *position.shard,
          std::max(*call->request.position.timestamp,
                   reader_->ExpiredBefore(*position.stream, *position.shard,
                                          /*position=*/0)));
      if (!next.ok()) return call->done(next.status());
      position.next = *next;
      break;
    }
    default: {  // By number, or the horizon: known already.
      const absl::StatusOr<bool> is_foreign = reader_->IsFromOtherRestore(
          *position.stream, *position.shard, position.next);
      if (!is_foreign.ok()) return call->done(is_foreign.status());
      if (*is_foreign)
        return call->done(NumberOfOtherRestore(position, call->request));
    }
  }
  call->done(std::move(position));
}

void ReadOperations::GetRecords(const GetRecordsRequest& request,
                                absl::Duration timeout,
                                Done<GetRecordsResponse> done) {
  absl::Status checked = CheckGetRecords(request);
  if (!checked.ok()) return done(std::move(checked));
  const absl::StatusOr<ShardIterator> iterator =
      DecodeShardIterator(*signer_, request.shard_iterator, clock_->WallNow());
  if (!iterator.ok()) return done(iterator.status());

  auto call = std::make_shared<ReadCall>();
  call->iterator = *iterator;
  call->address = {"", request.stream_arn, /*is_resource=*/false,
                   request.stream_id};
  call->dry_run = request.dry_run;
  call->with_log_time = request.with_log_time;
  call->limits.records_max = static_cast<uint32_t>(
      request.limit == 0 ? kGetRecordsMax : request.limit);
  call->limits.bytes_max = std::min(request.bytes_max, kGetRecordsBytesMax);
  call->deadline = clock_->MonotonicNow() + timeout;
  call->done = std::move(done);
  router_->Find(iterator->shard, timeout,
                [this, call](absl::StatusOr<StreamPtr> stream) mutable {
                  if (!stream.ok()) return call->done(stream.status());
                  call->stream = *std::move(stream);
                  BeginRead(call);
                });
}

void ReadOperations::BeginRead(const std::shared_ptr<ReadCall>& call) {
  const Account& account = router_->account();
  if (!call->address.arn.empty() || !call->address.id.empty()) {
    const absl::StatusOr<StreamRef> ref = ResolveStream(call->address, account);
    if (!ref.ok()) return call->done(ref.status());
    const bool names_other =
        !ref->name.empty() && ref->name != call->stream->name;
    if (names_other || ref->id.value_or(call->stream->id) != call->stream->id) {
      return call->done(
          MakeError(ErrorReason::kInvalidArgument,
                    absl::StrCat("the ShardIterator belongs to stream '",
                                 call->stream->name, "', but ",
                                 names_other ? "StreamARN" : "StreamId",
                                 " refers to another stream")));
    }
  }
  call->shard = call->stream->FindShard(call->iterator.shard.shard);
  if (call->shard == nullptr) {
    return call->done(ShardNotFound(ShardIdToString(call->iterator.shard.shard),
                                    call->stream->name, account));
  }
  if (call->dry_run) return call->done(DryRunSucceeded());
  const absl::Duration left = call->deadline - clock_->MonotonicNow();
  rates_->EnterGetRecords(
      *call->stream, *call->shard, left,
      [this, call](const absl::Status& admitted) {
        if (admitted.ok())
          return call->with_log_time ? StampLog(call) : AwaitFresh(call);
        traffic_->AddRead(call->iterator.shard, "", {.throttled = 1},
                          absl::ZeroDuration(), clock_->WallNow());
        call->done(admitted);
      });
}

// The entry follows all puts that the leader has stamped, even those that wait
// for a slow disk. No later entry of the group gets an earlier stamp.
void ReadOperations::StampLog(const std::shared_ptr<ReadCall>& call) {
  call->stamped_group = call->shard->NewestExtent().group;
  replicas_->Propose(ProposalOfCommand(
      call->stamped_group, EmptyClaimsCommand().SerializeAsString(),
      call->deadline - clock_->MonotonicNow(),
      [this, call](const ProposalOutcome& outcome) {
        if (!outcome.status.ok()) return call->done(outcome.status);
        call->stamp_ms = outcome.stamp_ms;
        WorkPool::Job job = [this, call] { AwaitFresh(call); };
        if (!pool_->TrySchedule(job)) call->done(TooManyReads());
      }));
}

void ReadOperations::AwaitFresh(const std::shared_ptr<ReadCall>& call) {
  call->placement_version = reader_->placement_version();
  if (read_from_ == ReadFrom::kNearest && !call->has_refreshed &&
      !call->with_log_time &&
      reader_->StateOf(*call->stream, *call->shard).exists &&
      !reader_->IsElsewhere(*call->shard, call->iterator.next)) {
    return ScheduleRead(call);
  }
  fresh_shards_->Find(call->stream, call->shard->index, call->iterator.next,
                      call->deadline - clock_->MonotonicNow(),
                      [this, call](absl::StatusOr<StreamPtr> fresh) {
                        if (Adopt(*call, std::move(fresh))) ScheduleRead(call);
                      });
}

bool ReadOperations::Adopt(ReadCall& call,
                           absl::StatusOr<StreamPtr> stream) const {
  if (!stream.ok()) {
    call.done(stream.status());
    return false;
  }
  const ShardIndex index = call.iterator.shard.shard;
  call.stream = *std::move(stream);
  call.shard = call.stream->FindShard(index);
  if (call.shard != nullptr) return true;
  call.done(ShardNotFound(ShardIdToString(index), call.stream->name,
                          router_->account()));
  return false;
}

void ReadOperations::ScheduleRead(const std::shared_ptr<ReadCall>& call) {
  WorkPool* const pool =
      PoolFor(*call->stream, *call->shard, call->iterator.next);
  WorkPool::Job job = [this, call] { Read(call); };
  if (!pool->TrySchedule(job)) call->done(TooManyReads());
}

void ReadOperations::Read(const std::shared_ptr<ReadCall>& call) {
  // Before it takes memory that other reads need.
  absl::Status downloaded =
      reader_->AwaitTier(*call->stream, *call->shard, call->iterator.next);
  if (!downloaded.ok()) return call->done(std::move(downloaded));
  absl::StatusOr<Ticket> ticket =
      admission_->AdmitUpTo(call->stream->name, call->limits.bytes_max,
                            std::min(call->limits.bytes_max, kReadBytesMin));
  if (!ticket.ok()) return call->done(ticket.status());
  RunLimits limits = call->limits;
  limits.bytes_max = ticket->bytes();
  absl::StatusOr<ShardRead> read =
      reader_->Read(*call->stream, *call->shard, call->iterator.next, limits);
  ticket->ShrinkTo(read.ok() ? read->run.bytes : 0);
  if (!read.ok()) return call->done(read.status());
  // The barrier was for another replica than the one that has been read.
  if (call->placement_version != reader_->placement_version())
    return AwaitFresh(call);
  if (read->outcome == ReadOutcome::kNotHereYet) return ReadAfterRefresh(call);
  // Only the records after a checkpoint can be missed.
  if (read->skipped_expired &&
      call->iterator.generation == kCheckpointGeneration) {
    ++call->iterator.generation;
    ++call->iterator.next;
    return ScheduleRead(call);
  }
  call->done(ResponseOf(*call, *std::move(read), *std::move(ticket)));
}

// Either this replica lags, or the log was dropped and the catalog here lags.
void ReadOperations::ReadAfterRefresh(const std::shared_ptr<ReadCall>& call) {
  if (std::exchange(call->has_refreshed, true)) {
    return call->done(call->stream->status == StreamStatus::kDeleting
                          ? ShardNotFound(ShardIdToString(call->shard->index),
                                          call->stream->name,
                                          router_->account())
                          : NotHereYet(*call->stream, *call->shard));
  }
  router_->FindFresh(call->stream->id, call->deadline - clock_->MonotonicNow(),
                     [this, call](absl::StatusOr<StreamPtr> fresh) {
                       if (Adopt(*call, std::move(fresh))) AwaitFresh(call);
                     });
}

GetRecordsResponse ReadOperations::ResponseOf(const ReadCall& call,
                                              ShardRead read, Ticket ticket) {
  const uint64_t bytes = CountedBytes(read.run);
  rates_->CountRead(*call.stream, *call.shard, bytes);
  GetRecordsResponse response;
  response.millis_behind_latest = read.millis_behind_latest;
  // Only for the metrics: clients poll without a pause until their lag is 0.
  if (read_from_ == ReadFrom::kNearest && reader_->IsStale(*call.shard, read))
    read.MarkStale();
  traffic_->AddRead(call.iterator.shard, "",
                    {.records = read.run.record_count,
                     .bytes = bytes,
                     .skips = read.skipped_expired ? 1u : 0u},
                    absl::Milliseconds(read.millis_behind_latest),
                    clock_->WallNow());
  response.skipped_expired = read.skipped_expired;
  if (call.with_log_time) {
    const bool has_moved =
        call.shard->NewestExtent().group != call.stamped_group;
    response.log_time_ms = has_moved ? 0 : call.stamp_ms;
  }
  // The last records come with an iterator, as from a shard that goes on, and
  // the end after them: some readers overlook records without an iterator.
  if (read.outcome == ReadOutcome::kEnd)
    response.child_shards = ChildrenOf(*call.stream, call.shard->index);
  if (response.child_shards.empty()) {
    const Counter next = std::max(read.run.next, kFirstPosition);
    const absl::Time now = clock_->WallNow();
    response.next_shard_iterator = EncodeShardIterator(
        *signer_, {call.iterator.shard, next, call.iterator.generation + 1},
        now);
    if (read.run.record_count == 0) {
      response.continuation_sequence_number =
          ContinuationOf(*call.shard, next, read.run, now);
    }
  }
  response.records = std::move(read.run);
  response.encrypted = IsEncrypted(*call.stream);
  response.ticket = std::move(ticket);
  return response;
}

}  // namespace trireme
