#include "server/streams/writing/put_operations.h"

#include <algorithm>
#include <atomic>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/container/inlined_vector.h"
#include "absl/strings/str_cat.h"
#include "proto/common/backoff.h"
#include "server/base/api/dry_run.h"
#include "server/base/api/rate_limits.h"
#include "server/streams/writing/auto_placement.h"
#include "server/streams/writing/batch_encryption.h"
#include "server/streams/writing/put_checks.h"
#include "server/streams/writing/put_stamps.h"
#include "storage/base/errors.h"
#include "storage/base/record.h"
#include "storage/base/status_macros.h"

namespace trireme {
namespace {

// A record that meets a reshard is routed again: at once, then with pauses,
// because a shard is sealed a little before its children are known.
constexpr Backoff kRerouteBackoff(absl::Milliseconds(5),
                                  absl::Milliseconds(100));

bool MustReroute(const absl::Status& status) {
  const ErrorReason reason = ReasonOf(status);
  return reason == ErrorReason::kShardSealed ||
         reason == ErrorReason::kResourceNotFound;
}

// As the shard counts, of what its log says.
SequenceNumber NumberInShard(const Shard& shard, const Extent& extent,
                             SequenceNumber number) {
  // Of another log: an older extent's or a parent's, told when it ended.
  if (number.shard != extent.log) return number;
  number.shard = shard.index;
  number.counter = extent.InShard(number.counter);
  return number;
}

// Whatever has happened to the key's own write, no record was written.
absl::Status NoDataKey(const Stream& stream, const absl::Status& why) {
  const ErrorReason reason = ReasonOf(why);
  if (reason == ErrorReason::kDiskFull || reason == ErrorReason::kKmsNotFound)
    return why;
  return MakeError(
      ErrorReason::kNoLeader,
      absl::StrCat("cannot create a new data key for stream '", stream.name,
                   "': ", why.ok() ? "the request timed out" : why.message(),
                   "; nothing was written, so retry"));
}

bool IsOfShardRate(const absl::Status& status) {
  return ReasonOf(status) == ErrorReason::kProvisionedThroughputExceeded;
}

}  // namespace

// One PutRecord or PutRecords on its way. Its fields are written by one thread
// at a time: the caller's, then each group's completion for its own records,
// then the last of those.
struct PutOperations::Call : std::enable_shared_from_this<Call> {
  using Batch = absl::InlinedVector<uint32_t, 4>;
  // The batches proposed to one group.
  struct Plan {
    GroupId group;
    std::shared_ptr<ProposalBody> body;
    std::vector<const Shard*> shards;  // One a batch.
    std::vector<Batch> records;        // Of each batch, in order.
  };

  PutOperations* operations = nullptr;
  StreamAddress address;
  std::vector<PutEntry> records;
  std::vector<PutResult> results;
  // Whose shards records name; empty: nobody's.
  absl::string_view shards_stream_id;
  std::vector<uint32_t> unplaced;  // Records to propose next, ascending.
  absl::string_view ordering;      // SequenceNumberForOrdering.
  std::optional<PutProducer> producer;
  bool is_batch = false;  // A PutRecords.
  bool dry_run = false;
  bool archives_idle = false;             // As in ProducerStamp.
  std::shared_ptr<PutSequence> sequence;  // Null: none.
  std::optional<uint64_t> number;         // In the sequence.
  Ticket ticket;
  absl::Duration deadline;  // Monotonic.
  int tries = 0;
  Done<PutRecordsResponse> done;

  StreamPtr stream;
  Encryption encryption;
  std::vector<Plan> plans;
  std::atomic<size_t> outcomes_due{0};

  void Finish(absl::StatusOr<PutRecordsResponse> response) {
    ticket = Ticket();
    if (number.has_value()) sequence->Leave(*number);
    done(std::move(response));
  }
  void FinishWithResults() {
    if (!producer.has_value()) return Respond();
    operations->reused_numbers_->Check(
        {stream, *producer, records, results,
         [self = shared_from_this()] { self->Respond(); }},
        operations->TimeLeft(*this));
  }
  void Respond() {
    const bool encrypted = stream != nullptr && IsEncrypted(*stream);
    Finish(PutRecordsResponse{std::move(results), encrypted});
  }
  // The same error for every record not placed yet.
  void FailUnplaced(const absl::Status& status) {
    for (const uint32_t record : unplaced) results[record].status = status;
    FinishWithResults();
  }
  // Trouble with the request itself: the call fails as a whole, unless part
  // of it is written already.
  void FailRequest(const absl::Status& status) {
    if (unplaced.size() == records.size()) return Finish(status);
    FailUnplaced(status);
  }

  // What a put to the stream must fulfil.
  absl::Status CheckFor(const Stream& of) const;
  // `auto_turn`: of the put, if the stream is AUTO.
  absl::Status Route(uint32_t auto_turn);
  RecordView ViewOf(uint32_t record) const {
    return {records[record].partition_key, records[record].data};
  }
  // One of these fills the batches of the plans.
  void Encode() const;
  void Encrypt() const;
  void AddRecord(
      uint32_t record, const Shard& shard,
      absl::flat_hash_map<const Shard*, std::pair<size_t, size_t>>* places);
};

// Sorts `unplaced` into batches by shard and plans by group.
absl::Status PutOperations::Call::Route(uint32_t auto_turn) {
  plans.clear();
  const bool is_auto = stream->distribution == RecordDistribution::kAuto;
  const bool names_shards = !shards_stream_id.empty() &&
                            shards_stream_id == StreamIdToString(stream->id);
  AutoPlacement placement(*stream, auto_turn);
  absl::flat_hash_map<const Shard*, std::pair<size_t, size_t>> places;
  places.reserve(std::min(unplaced.size(), stream->open.size()));
  for (const uint32_t record : unplaced) {
    const PutEntry& entry = records[record];
    if (is_auto) {
      AddRecord(
          record,
          placement.Next(EncodedRecordBytes({entry.partition_key, entry.data})),
          &places);
      continue;
    }
    const Shard* shard = names_shards && entry.shard.has_value()
                             ? stream->FindShard(*entry.shard)
                             : nullptr;
    if (shard == nullptr || shard->end.has_value() ||
        !HasExpectedRange(entry, *shard)) {
      ASSIGN_OR_RETURN(shard, ShardOf(*stream, entry.partition_key,
                                      entry.explicit_hash_key));
    }
    // A numbered record is proposed anyway, because it may be a duplicate.
    if (!producer.has_value() && IsInWrongShard(entry, *shard)) {
      results[record].status = WrongShard(entry, *stream);
      continue;
    }
    AddRecord(record, *shard, &places);
  }
  for (Plan& plan : plans) {
    for (size_t i = 0; i < plan.records.size(); ++i) {
      plan.body->puts[i].record_count =
          static_cast<uint32_t>(plan.records[i].size());
      if (!producer.has_value()) continue;
      const BatchRoute route{plan.shards[i], names_shards, archives_idle};
      plan.body->puts[i].stamp =
          StampOf(*producer, records, plan.records[i], route);
    }
  }
  return absl::OkStatus();
}

void PutOperations::Call::Encode() const {
  for (const Plan& plan : plans) {
    for (size_t i = 0; i < plan.records.size(); ++i) {
      std::string& batch = plan.body->puts[i].batch;
      size_t bytes = 0;
      for (const uint32_t record : plan.records[i])
        bytes += EncodedRecordBytes(ViewOf(record));
      batch.reserve(bytes);
      for (const uint32_t record : plan.records[i])
        AppendRecord(ViewOf(record), &batch);
    }
  }
}

void PutOperations::Call::Encrypt() const {
  std::vector<BatchToEncrypt> batches;
  for (const Plan& plan : plans) {
    for (size_t i = 0; i < plan.records.size(); ++i)
      batches.push_back({plan.records[i], &plan.body->puts[i]});
  }
  // The requests of a sequence come one at a time, so they would use one core.
  const EncryptionWork work =
      EncryptBatches(encryption, records, batches,
                     sequence == nullptr ? nullptr : operations->packers_);
  operations->keys_->CountUses(stream->id, *encryption.key, work.key_uses);
  if (work.bytes_before == 0) return;
  operations->traffic_->AddCompression(stream->id, work.bytes_before,
                                       work.bytes_after);
}

void PutOperations::Call::AddRecord(
    uint32_t record, const Shard& shard,
    absl::flat_hash_map<const Shard*, std::pair<size_t, size_t>>* places) {
  const auto [place, is_new] =
      places->try_emplace(&shard, std::make_pair(size_t{0}, size_t{0}));
  if (is_new) {
    auto plan = std::find_if(plans.begin(), plans.end(), [&](const Plan& p) {
      return p.group == shard.group;
    });
    if (plan == plans.end()) {
      plans.push_back({shard.group, std::make_shared<ProposalBody>(), {}, {}});
      plan = plans.end() - 1;
    }
    place->second = {static_cast<size_t>(plan - plans.begin()),
                     plan->records.size()};
    plan->shards.push_back(&shard);
    plan->records.emplace_back();
    PutBatch& put = plan->body->puts.emplace_back();
    put.shard = {stream->id, shard.NewestExtent().log};
  }
  plans[place->second.first].records[place->second.second].push_back(record);
}

void PutOperations::PutRecord(const PutRecordRequest& request,
                              absl::Duration timeout, Done<PutResult> done) {
  if (absl::Status shape = CheckPutRecordShape(request); !shape.ok()) {
    return done(std::move(shape));
  }
  auto call = std::make_shared<Call>();
  call->address = request.stream;
  call->records = {request.record};
  call->ordering = request.sequence_number_for_ordering;
  call->producer = request.producer;
  call->dry_run = request.dry_run;
  call->deadline = clock_->MonotonicNow() + timeout;
  call->done = [done = std::move(done)](
                   absl::StatusOr<PutRecordsResponse> response) mutable {
    if (!response.ok()) return done(response.status());
    PutResult& result = response->records[0];
    if (!result.status.ok()) return done(std::move(result.status));
    result.encrypted = response->encrypted;
    done(std::move(result));
  };
  Begin(std::move(call));
}

bool PutOperations::PutRecords(const PutRecordsRequest& request,
                               absl::Duration timeout,
                               Done<PutRecordsResponse> done) {
  if (absl::Status shape = CheckPutRecordsShape(request); !shape.ok()) {
    done(std::move(shape));
    return true;
  }
  auto call = std::make_shared<Call>();
  call->address = request.stream;
  call->records = request.records;
  call->shards_stream_id = request.shards_stream_id;
  call->sequence = request.sequence;
  call->is_batch = true;
  call->producer = request.producer;
  call->dry_run = request.dry_run;
  call->deadline = clock_->MonotonicNow() + timeout;
  call->done = std::move(done);
  return Begin(std::move(call));
}

// True when the call went all the way to Propose, or ended.
bool PutOperations::Begin(CallPtr call) {
  call->operations = this;
  call->archives_idle =
      router_->catalog().format_level() >= kProducerArchiveFormatLevel;
  if (call->sequence != nullptr) call->number = call->sequence->Enter();
  const absl::StatusOr<StreamRef> ref =
      ResolveStream(call->address, router_->account());
  if (!ref.ok()) {
    call->Finish(ref.status());
    return true;
  }
  uint64_t bytes = 0;
  for (const PutEntry& entry : call->records) {
    bytes += EncodedRecordBytes({entry.partition_key, entry.data});
  }
  StreamPtr stream = router_->FindHere(*ref);
  // One that is named by its number and not known here shares with the like.
  absl::StatusOr<Ticket> ticket =
      admission_->Admit(stream == nullptr ? ref->name : stream->name, bytes);
  if (!ticket.ok()) {
    call->Finish(ticket.status());
    return true;
  }
  call->ticket = *std::move(ticket);
  call->results.resize(call->records.size());
  call->unplaced.resize(call->records.size());
  for (uint32_t i = 0; i < call->unplaced.size(); ++i) call->unplaced[i] = i;

  // What this node knows of the stream may be old: it takes a put by it, but
  // does not refuse one.
  if (stream != nullptr && stream->status != StreamStatus::kCreating &&
      !MayNameUnknownShard(call->ordering, *stream) &&
      call->CheckFor(*stream).ok()) {
    return BeginChecked(std::move(call), std::move(stream));
  }
  const absl::Duration left = TimeLeft(*call);
  router_->FindFresh(*ref, left, [this, call](absl::StatusOr<StreamPtr> found) {
    BeginWith(call, std::move(found));
  });
  return false;
}

absl::Status PutOperations::Call::CheckFor(const Stream& of) const {
  RETURN_IF_ERROR(CheckKeysGiven(of, records, is_batch));
  RETURN_IF_ERROR(CheckRecordSizes(of, records));
  return producer.has_value() ? CheckTakesNumbers(of) : absl::OkStatus();
}

bool PutOperations::BeginWith(CallPtr call, absl::StatusOr<StreamPtr> stream) {
  absl::Status refused = stream.status();
  if (refused.ok()) {
    refused = (*stream)->status == StreamStatus::kCreating
                  ? StreamNotFound((*stream)->name, router_->account())
                  : call->CheckFor(**stream);
  }
  if (!refused.ok()) {
    call->Finish(refused);
    return true;
  }
  return BeginChecked(std::move(call), *std::move(stream));
}

bool PutOperations::BeginChecked(CallPtr call, StreamPtr stream) {
  call->stream = std::move(stream);
  if (call->stream->size_limit_bytes != 0) {
    const std::optional<absl::Status> fits =
        size_limits_->CheckPut(*call->stream);
    if (!fits.has_value()) {
      size_limits_->MeasureFirst(
          call->stream, [this, call] { BeginChecked(call, call->stream); });
      return false;
    }
    if (!fits->ok()) {
      call->FailUnplaced(*fits);
      return true;
    }
  }
  if (call->ordering.empty()) return ProposeWithKey(std::move(call));
  CheckOrdering(std::move(call));
  return true;
}

bool PutOperations::ProposeWithKey(CallPtr call) {
  call->encryption = {};
  if (!IsEncrypted(*call->stream)) return ProposeInTurn(std::move(call));
  absl::StatusOr<Encryption> encryption = keys_->EncryptionFor(*call->stream);
  if (!encryption.ok()) {
    call->FailRequest(encryption.status());
    return true;
  }
  call->encryption = *std::move(encryption);
  if (call->encryption.key != nullptr) return ProposeInTurn(std::move(call));
  keys_->Renew(call->stream->id, [this, call](const absl::Status& made) {
    if (made.ok() && TimeLeft(*call) > absl::ZeroDuration()) {
      ProposeWithKey(call);
    } else {
      call->FailRequest(NoDataKey(*call->stream, made));
    }
  });
  return false;
}

bool PutOperations::ProposeInTurn(CallPtr call) {
  if (!call->number.has_value()) {
    Propose(std::move(call));
    return true;
  }
  // The call outlives what it is told through the sequence.
  PutSequence& sequence = *call->sequence;
  return sequence.Propose(*call->number, RoutingOf(*call->stream),
                          [this, call] { Propose(call); });
}

void PutOperations::CheckOrdering(CallPtr call) {
  const Stream& stream = *call->stream;
  const Account& account = router_->account();
  if (stream.distribution == RecordDistribution::kAuto) {
    return call->Finish(MakeError(
        ErrorReason::kInvalidArgument,
        absl::StrCat("SequenceNumberForOrdering cannot be used with stream ",
                     stream.name, " under account ", account.id,
                     ": its record distribution strategy is AUTO")));
  }
  const absl::StatusOr<const Shard*> shard =
      ShardOf(stream, call->records[0].partition_key,
              call->records[0].explicit_hash_key);
  if (!shard.ok()) return call->Finish(shard.status());
  const absl::StatusOr<std::optional<Counter>> after = OrderingCounter(
      call->ordering, stream, **shard, clock_->WallNow(), account);
  if (!after.ok()) return call->Finish(after.status());
  const Counter counter = after->value_or(0);

  const auto is_known = [this, counter](const Stream& of, ShardIndex index) {
    const Shard* const now = of.FindShard(index);
    return now != nullptr && counter < StateOfShard(*logs_, of.id, *now).next;
  };
  if (counter == 0 || is_known(stream, (*shard)->index)) {
    ProposeWithKey(std::move(call));
    return;
  }
  // This replica may lag behind the record the number was given to, or not know
  // where the shard has moved; after a barrier a number that is still ahead was
  // never given to anyone.
  fresh_shards_->Find(call->stream, (*shard)->index, counter, TimeLeft(*call),
                      [this, call, is_known, index = (*shard)->index](
                          const absl::StatusOr<StreamPtr>& fresh) {
                        if (!fresh.ok()) return call->Finish(fresh.status());
                        call->stream = *fresh;
                        if (is_known(*call->stream, index)) {
                          ProposeWithKey(call);
                          return;
                        }
                        call->Finish(BadOrderingNumber(
                            call->ordering, *call->stream, router_->account()));
                      });
}

void PutOperations::Propose(CallPtr call) {
  ++call->tries;
  const uint32_t turn = auto_turn_.fetch_add(1, std::memory_order_relaxed);
  if (absl::Status routed = call->Route(turn); !routed.ok()) {
    return call->Finish(std::move(routed));
  }
  if (call->dry_run) return call->Finish(DryRunSucceeded());
  const size_t plans = call->plans.size();
  if (plans == 0) return call->FinishWithResults();
  call->encryption.key == nullptr ? call->Encode() : call->Encrypt();
  call->outcomes_due.store(plans);
  const absl::Duration left = TimeLeft(*call);
  for (size_t i = 0; i < plans; ++i) {
    // The last completion may end the call while this loop still runs: only
    // what this turn needs is touched.
    const Call::Plan& plan = call->plans[i];
    replicas_->Propose({plan.group, plan.body, left,
                        [this, call, i](ProposalOutcome outcome) mutable {
                          OnOutcome(call, i, std::move(outcome));
                          if (call->outcomes_due.fetch_sub(1) == 1) {
                            OnAllOutcomes(std::move(call));
                          }
                        },
                        /*is_independent=*/call->sequence == nullptr});
  }
}

void PutOperations::OnOutcome(const CallPtr& call, size_t plan_at,
                              ProposalOutcome outcome) {
  Call::Plan& plan = call->plans[plan_at];
  const auto arrival_s = static_cast<uint64_t>(outcome.stamp_ms / 1000);
  for (size_t batch = 0; batch < plan.records.size(); ++batch) {
    const Shard& shard = *plan.shards[batch];
    const Extent extent = shard.NewestExtent();
    const PutPlace place = outcome.status.ok()
                               ? std::move(outcome.places[batch])
                               : PutPlace{outcome.status, 0, 0};
    const Call::Batch& records = plan.records[batch];
    absl::Status status = place.status;
    if (IsOfShardRate(status)) status = RateRefusal(*call, shard, status);
    Flow flow;
    for (size_t i = 0; i < records.size(); ++i) {
      PutResult& result = call->results[records[i]];
      if (i + place.refused == records.size()) {
        status = RateRefusal(*call, shard, absl::OkStatus());
      }
      result.status = status;
      if (!status.ok()) {
        if (IsOfShardRate(status)) ++flow.throttled;
        continue;
      }
      const PutEntry& entry = call->records[records[i]];
      if (i < place.fates.size()) {
        const RecordFate& fate = place.fates[i];
        result = {fate.status, NumberInShard(shard, extent, fate.number),
                  fate.duplicate};
        result.is_of_same_epoch = fate.is_of_same_epoch;
        if (!fate.status.ok() && IsInWrongShard(entry, shard) &&
            ReasonOf(fate.status) == ErrorReason::kOutOfOrderProducerNumber)
          result.status = WrongShard(entry, *call->stream);
        if (!fate.status.ok() || fate.duplicate) continue;
      } else {
        result.sequence_number = {shard.created_s, shard.index,
                                  extent.InShard(place.first + i), arrival_s};
      }
      ++flow.records;
      flow.bytes += entry.partition_key.size() + entry.data.size();
    }
    traffic_->AddPut({call->stream->id, shard.index}, flow);
  }
  plan.body.reset();
}

// The leader that counts knows no names. `why`, if it is an error, is its own.
absl::Status PutOperations::RateRefusal(const Call& call, const Shard& shard,
                                        const absl::Status& why) const {
  return ShardPutsExceeded(shard, call.stream->name, router_->account(),
                           RetryAfterOf(why));
}

void PutOperations::OnAllOutcomes(CallPtr call) {
  std::vector<uint32_t> unplaced;
  // A numbered record in a shard proves that those before it in its request are
  // there too. After a merge, that includes the records of the other parent.
  const bool keeps_order = call->producer.has_value();
  bool follows_failure = false;
  for (const uint32_t record : call->unplaced) {
    absl::Status& status = call->results[record].status;
    if (!MustReroute(status)) {
      follows_failure |= keeps_order && !status.ok();
    } else if (follows_failure) {
      status = NotRerouted(*call->stream);
    } else {
      unplaced.push_back(record);
    }
  }
  call->unplaced = std::move(unplaced);
  if (call->unplaced.empty()) return call->FinishWithResults();
  if (call->number.has_value()) call->sequence->Recall(*call->number);
  Reroute(std::move(call));
}

void PutOperations::Reroute(CallPtr call) {
  const absl::Duration pause = call->tries == 1
                                   ? absl::ZeroDuration()
                                   : kRerouteBackoff.Delay(call->tries - 2);
  if (TimeLeft(*call) <= pause) {
    return call->FailUnplaced(MakeError(
        ErrorReason::kNoLeader,
        absl::StrCat("the request timed out while the shards of stream '",
                     call->stream->name,
                     "' were changing; nothing was written, so retry")));
  }
  if (call->tries == 1) return RerouteNow(std::move(call));
  timers_->After(pause, [this, call] { RerouteNow(call); });
}

void PutOperations::RerouteNow(CallPtr call) {
  const absl::Duration left = TimeLeft(*call);
  const std::string name = call->stream->name;
  router_->FindFresh(
      name, left, [this, call](absl::StatusOr<StreamPtr> found) mutable {
        if (!found.ok()) return call->FailRequest(found.status());
        const Stream& stream = **found;
        // A stream made again under its name is another one: a call that
        // named the old one by its id, or was partly written to it, must not go
        // on there.
        const bool is_bound = !call->address.id.empty() ||
                              call->unplaced.size() < call->records.size();
        const bool is_other = stream.id != call->stream->id && is_bound;
        if (is_other || stream.status == StreamStatus::kDeleting ||
            stream.status == StreamStatus::kCreating) {
          return call->FailRequest(
              StreamNotFound(stream.name, router_->account()));
        }
        call->stream = *std::move(found);
        ProposeWithKey(std::move(call));
      });
}

absl::Duration PutOperations::TimeLeft(const Call& call) const {
  return call.deadline - clock_->MonotonicNow();
}

}  // namespace trireme
