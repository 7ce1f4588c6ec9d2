// What becomes of the records that a lane has sent.
#include <algorithm>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "client/error.h"
#include "client/internal/producer/process_exit.h"
#include "client/internal/producer/producer_lane.h"
#include "client/internal/rpc/client_routing.h"
#include "client/internal/rpc/encoded_puts.h"

namespace trireme::client {
namespace {

// Records that every stream takes.
constexpr uint64_t kStreamRecordBytesMin = 1 << 20;
// A node throttles at once. One that takes this long to fail a record has
// waited for a leader, and may be cut off from its peers.
constexpr absl::Duration kSlowFailure = absl::Seconds(2);

// An aggregate that may be over the stream's limit of a record, which only the
// service knows.
bool MayBeTooLarge(const Container& container) {
  return container.is_aggregate() && !container.may_be_written &&
         container.EntryBytes() > kStreamRecordBytesMin;
}

// A node that enforces the order rejects an aggregate in another shard than its
// own, unless the stream does not route by hash key.
absl::Status MisplacedAggregate(const PutOutcome& outcome, bool is_enforced) {
  const std::string what =
      absl::StrCat("an aggregated record was written to ", outcome.shard_id);
  if (is_enforced) {
    return MakeError(
        absl::StatusCode::kInvalidArgument, "InvalidArgumentException",
        kPutStreamCall,
        absl::StrCat(
            what,
            ", which does not own its hash key; disable aggregation "
            "for a stream whose record distribution strategy is AUTO"));
  }
  return AsOutcomeUnknown(MakeError(
      absl::StatusCode::kFailedPrecondition, "", kPutStreamCall,
      absl::StrCat(what,
                   " after a reshard, so readers may skip its records; upgrade "
                   "all nodes to release 0.4 or later")));
}

}  // namespace

// The call ended with `status`: what becomes of the requests it has not
// answered. An error answers the first of them; the ones behind it were not
// read when it was refused, and are unknown in every other case.
void ProducerLane::OnBroken(const absl::Status& status) {
  Outcomes outcomes;
  Failure failure = Failure::kUnknown;
  {
    absl::MutexLock lock(&mu_);
    if (!sent_.empty()) {
      upload_time_.OnBroken(
          OldestBytes(),
          absl::Now() - std::max(sent_.front().sent_at, answered_at_));
    }
    std::deque<Sent> unanswered = std::exchange(sent_, {});
    const absl::Status error =
        status.ok() ? MakeError(absl::StatusCode::kUnavailable, "",
                                kPutStreamCall, "the server ended the call")
                    : status;
    // gRPC's own limit on sizes: which request it was is not known.
    const bool is_untyped =
        absl::IsResourceExhausted(error) && Reason(error).empty();
    failure = is_untyped ? Failure::kUnknown : Classify(error);
    // The node took the call itself for none, and read nothing of it.
    const bool refused_all =
        Reason(error) == "NodeStarting" || Reason(error) == kNodeRetired;
    bool is_next_first = true;
    for (Sent& sent : unanswered) {
      sent.Unpack(/*attempts=*/1);
      const bool first = std::exchange(is_next_first, false);
      if (first && failure == Failure::kRefused) {
        OnRefused(std::move(sent), error, outcomes);
        continue;
      }
      const bool not_done = failure == Failure::kRefused || refused_all ||
                            (first && failure == Failure::kNotDone);
      for (size_t i = 0; i < sent.containers.size(); ++i) {
        Container& container = sent.containers[i];
        if (!not_done) {
          OnUnknown(*sent.strands[i], container, error, outcomes);
          continue;
        }
        if (first) {
          container.KeepError(error);
          outcomes.AddError(error);
        }
        Repeat(*sent.strands[i], std::move(container));
      }
      sent.OnAnswered();
    }
    for (auto& [group, strand] : strands_) strand.Requeue();
    SealHeldUp();
  }
  Tell(outcomes);
  // A refusal was of one request, not of what expires.
  SettleExpired(failure == Failure::kNotDone ? status : absl::OkStatus());
}

void ProducerLane::OnRefused(Sent sent, const absl::Status& status,
                             Outcomes& outcomes) {
  // One bad record fails its whole request: send them one by one to find it.
  const bool find_it =
      absl::IsInvalidArgument(status) && sent.containers.size() > 1;
  const bool is_for_headers =
      sent.has_headers && Reason(status) == kHeadersRejected;
  for (size_t i = 0; i < sent.containers.size(); ++i) {
    Container& container = sent.containers[i];
    if (is_for_headers && !container.has_headers()) {
      Repeat(*sent.strands[i], std::move(container));
    } else if (find_it) {
      container.alone = true;
      Repeat(*sent.strands[i], std::move(container));
    } else if (absl::IsInvalidArgument(status) && MayBeTooLarge(container)) {
      outcomes.AddError(status);
      for (Container& half : Container::Halve(std::move(container))) {
        Repeat(*sent.strands[i], std::move(half));
      }
    } else {
      outcomes.AddError(status);
      Container::Fail(std::move(container), status, outcomes);
    }
  }
  sent.OnAnswered();
}

void ProducerLane::OnUnknown(Strand& strand, Container& container,
                             const absl::Status& status, Outcomes& outcomes) {
  shared_.has_lost_request = true;
  container.last_error = AsOutcomeUnknown(status);
  container.may_be_written = true;
  outcomes.AddError(container.last_error);
  if (options_.delivery == Delivery::kAtMostOnce) {
    const absl::Status why = container.last_error;
    Container::Fail(std::move(container), why, outcomes);
    return;
  }
  Repeat(strand, std::move(container));
}

void ProducerLane::Repeat(Strand& strand, Container&& container) {
  expire_at_ = std::min(expire_at_, container.expires());
  strand.Repeat(std::move(container));
}

// --- the reading thread ---

void ProducerLane::ReadAnswers(const Endpoint& endpoint, Call& call) {
  is_producer_thread = true;
  call.ReadMetadata();
  v1::PutRecordsResponse answer;
  while (call.Read(&answer)) {
    if (OnAnswer(endpoint, answer)) continue;
    // Answers no longer match requests: nothing on this call can be trusted.
    absl::MutexLock lock(&mu_);
    context_->TryCancel();
    break;
  }
  call.OnReadsDone();
  absl::MutexLock lock(&mu_);
  broken_ = true;
  Stir();
}

// False when it answers no request of ours, or not as the service does.
bool ProducerLane::OnAnswer(const Endpoint& endpoint,
                            const v1::PutRecordsResponse& answer) {
  Outcomes outcomes;
  Sent sent;
  bool has_failed_slowly = false;
  {
    absl::MutexLock lock(&mu_);
    if (sent_.empty() || !sent_.front().records.AreAnsweredBy(answer)) {
      return false;
    }
    sent = std::move(sent_.front());
    sent_.pop_front();
    const absl::Time now = absl::Now();
    const absl::Duration took = now - sent.sent_at;
    outcomes.AddRequestTime(took);
    upload_time_.OnResponse(sent.wire_bytes,
                            std::min(took, now - answered_at_));
    answered_at_ = now;
    enforces_order_ = answer.enforces_order();
    if (shared_.is_ordered() && sent.records.WereRerouted(answer))
      shared_.shards_changed = true;
    if (!RequestRecords::AreBatchesWritten(answer)) sent.Unpack(/*attempts=*/1);
    outcomes.Reserve(sent.containers.size());
    const auto settle = [&](uint32_t at, const v1::PutRecordsResult& result)
                            ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_) {
                              has_failed_slowly |= took >= kSlowFailure &&
                                                   !result.error_code().empty();
                              SettleOne(*sent.strands[at], sent.containers[at],
                                        result, outcomes);
                            };
    if (sent.packs.empty()) sent.records.ForEach(answer, settle);
    for (Strand* const strand : sent.pack_strands) strand->OnProgress(now);
    if (!sent.packs.empty()) OnProgress();
    sent.OnAnswered();
    gathering_.OnAnswer(now, took, sent.count, Sendable().records);
    is_answered_ = true;
    SealHeldUp();
    Stir();
  }
  if (has_failed_slowly) ClientRouting::endpoints(client_).Leave(endpoint);
  if (!sent.packs.empty()) TellPacks(sent, answer, outcomes);
  Tell(outcomes);
  return true;
}

void ProducerLane::TellPacks(Sent& sent, const v1::PutRecordsResponse& answer,
                             Outcomes& outcomes) {
  for (const Pack& pack : sent.packs) {
    for (const Member& member : pack.members()) {
      outcomes.CountPut(member);
      outcomes.AddContainer();
      outcomes.Release(member);
    }
    outcomes.Settle(pack.numbers());
  }
  outcomes.Report(shared_.counters);
  absl::StatusOr<PutOutcome> outcome = PutOutcome();
  int index = 0;
  for (Pack& pack : sent.packs) {
    const v1::RecordBatchResult& result = answer.batches(index++);
    outcome->shard_id = result.shard_id();
    outcome->sequence_number = result.first_sequence_number();
    const auto has_callback = [](const Member& member) {
      return member.done != nullptr;
    };
    if (std::ranges::none_of(pack.members(), has_callback)) continue;
    for (Member& member : pack.members()) {
      if (member.done) member.done(outcome);
      IncrementSequenceNumber(&outcome->sequence_number);
    }
  }
  // What callbacks hold is let go of before Flush returns.
  shared_.spare_packs.GiveBack(std::move(sent.packs));
}

void ProducerLane::SettleOne(Strand& strand, Container& container,
                             const v1::PutRecordsResult& result,
                             Outcomes& outcomes) {
  if (result.error_code().empty()) {
    OnProgress();
    strand.OnProgress(answered_at_);
    OnWritten(container,
              {.shard_id = result.shard_id(),
               .sequence_number = result.sequence_number(),
               .duplicate = result.duplicate(),
               .content_differs = result.content_differs()},
              outcomes);
    return;
  }
  strand.OnRejected();
  if (result.error_code() == "WrongShardException") {
    container.met_wrong_shard = true;
    container.DropTold(outcomes);
    // It is no duplicate, and no earlier attempt can reach its closed shard.
    container.may_be_written &= !shared_.is_numbered();
  }
  const bool is_out_of_order =
      result.error_code() == "OutOfOrderProducerNumberException";
  if (result.error_code() == "ProvisionedThroughputExceededException" ||
      is_out_of_order || result.error_code() == "WrongShardException" ||
      result.error_code() == "LimitExceededException") {
    const absl::Status error =
        MakeError(absl::StatusCode::kResourceExhausted, result.error_code(),
                  kPutStreamCall, result.error_message());
    // If it expires, the cause is what holds up the records before it.
    if (!is_out_of_order) container.KeepError(error);
    outcomes.AddError(error);
    Repeat(strand, std::move(container));
    return;
  }
  if (result.error_code() == "ProducerFencedException" ||
      result.error_code() == "StaleProducerNumberException" ||
      result.error_code() == kReusedNumber) {
    container.may_be_written &= result.error_code() != kReusedNumber;
    const absl::Status error =
        MakeError(absl::StatusCode::kFailedPrecondition, result.error_code(),
                  kPutStreamCall, result.error_message());
    outcomes.AddError(error);
    Container::Fail(std::move(container), error, outcomes);
    return;
  }
  const absl::Status error =
      MakeError(absl::StatusCode::kInternal, result.error_code(),
                kPutStreamCall, result.error_message());
  OnUnknown(strand, container, error, outcomes);
}

void ProducerLane::OnWritten(Container& container, PutOutcome outcome,
                             Outcomes& outcomes) {
  if (!container.is_aggregate() || container.shard_id() == outcome.shard_id) {
    Container::Succeed(std::move(container), std::move(outcome), outcomes);
    return;
  }
  shared_.shards_changed = true;
  const absl::Status error = MisplacedAggregate(outcome, enforces_order_);
  container.may_be_written = false;  // So that `error` is reported.
  outcomes.AddError(error);
  outcomes.AddContainer();
  Container::Fail(std::move(container), error, outcomes);
}

void ProducerLane::Tell(Outcomes& outcomes) {
  outcomes.Tell(shared_.numbers, shared_.budget, shared_.counters,
                *shared_.failures);
}

// --- what needs a place or a number, on the lane's thread ---

// If a shard has rejected an aggregate, learns the shards and rebuilds the
// aggregates of the closed ones (client/internal/producer/regroup.h). What
// cannot be placed yet is tried again after a pause.
void ProducerLane::PlaceAll() {
  bool needs_shards = false;
  {
    absl::MutexLock lock(&mu_);
    for (const auto& [group, strand] : strands_) {
      needs_shards |= strand.NeedsShards();
    }
  }
  std::shared_ptr<const ShardMap> shards;
  if (needs_shards) {
    shared_.shards_changed = true;
    const absl::Time now = absl::Now();
    shards = ClientRouting::topology(client_).LearnShards(
        options_.stream_name, now, now + options_.delivery_timeout);
  }
  absl::MutexLock lock(&mu_);
  for (auto& [group, strand] : strands_) strand.PlaceAll(shards.get());
  SealHeldUp();
}

}  // namespace trireme::client
