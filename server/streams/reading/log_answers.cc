#include "server/streams/reading/log_answers.h"

#include <algorithm>
#include <atomic>
#include <functional>
#include <optional>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "server/base/api/replica_tasks.h"
#include "server/streams/reading/stream_usage.h"
#include "storage/base/errors.h"
#include "storage/base/hash_key.h"
#include "storage/base/status_macros.h"
#include "storage/shards/producer_row.h"
#include "trireme/internal/node_calls.pb.h"

namespace trireme {
namespace {

constexpr absl::Duration kFreshTimeout = absl::Seconds(5);
// However much is asked for.
constexpr uint64_t kBytesMax = 16u << 20;
constexpr absl::Duration kWaitMax = absl::Seconds(10);
constexpr absl::Duration kLagPause = absl::Milliseconds(20);
constexpr size_t kSamplesMax = 300;  // Of a log.

ShardKey KeyOf(const v1::LogName& name) {
  return {StreamId(name.stream()), ShardIndex(name.log())};
}

void ToMessage(const ShardState& state, v1::LogState* message) {
  message->set_exists(state.exists);
  message->set_next(state.next);
  message->set_last_arrival_ms(state.last_arrival_ms);
  if (state.end.has_value()) message->set_end(*state.end);
  message->set_trimmed_until_ms(state.trimmed_until_ms);
  message->set_lost_until(state.lost_until);
}

}  // namespace

// One question on its way. Who waits for records is woken by the tails, or by
// time.
class LogAnswers::Call : public TailWaiter,
                         public std::enable_shared_from_this<Call> {
 public:
  using Reply = absl::StatusOr<v1::NodeReply>;

  Call(const LogAnswersParts& parts, v1::NodeCall question, Resume<Reply> asker)
      : parts_(parts),
        question_(std::move(question)),
        group_(question_.group()),
        asker_(std::move(asker)) {}

  Task<Reply> Answer() {
    CO_RETURN_IF_ERROR(Check());
    const RequestContext wait(
        parts_.clock,
        std::min(absl::Milliseconds(question_.read().wait_ms()), kWaitMax));
    if (question_.fresh()) {
      const absl::Status fresh = co_await PassBarrier(
          parts_.replicas, group_, RequestContext(parts_.clock, kFreshTimeout));
      if (!fresh.ok()) co_return Unavailable(fresh);
    }
    while (!ended_) {
      WorkPool* const pool = MayWaitForTier() ? parts_.tier_pool : parts_.pool;
      const bool has_entered = co_await pool->TryEnter();
      if (!has_entered) {
        co_return absl::UnavailableError(
            "too many reads are waiting for the node's disk");
      }
      CO_ASSIGN_OR_RETURN(v1::NodeReply answer, Read());
      if (!LacksRecords(answer) || wait.TimeLeft() <= absl::ZeroDuration()) {
        AddClaims(&answer);
        co_return answer;
      }
      // Commits are heard of at once while somebody waits for them.
      if (!following_.has_value()) following_.emplace(parts_.replicas, group_);
      // The records up to the log's end may have expired, and waking up for
      // them would never end.
      const Counter from =
          std::max(question_.read().from(), answer.states(0).next());
      const auto begin = [&](Resume<> wake) {
        WaitFor(from, wait.TimeLeft(), std::move(wake));
      };
      co_await Suspend(begin);
    }
    co_return ShuttingDown();
  }

  // The first answer counts.
  void End(Reply answer) {
    if (!ended_.exchange(true)) asker_(std::move(answer));
  }

  // It holds nothing of the node's once who runs it is done.
  void Stop() {
    End(ShuttingDown());
    WakeOnce();
  }

  // TailWaiter
  void OnTail() override { WakeOnce(); }

 private:
  // The asker may find another node that can.
  static absl::Status Unavailable(const absl::Status& why) {
    return absl::UnavailableError(why.message());
  }

  static absl::Status ShuttingDown() {
    return absl::UnavailableError("the node is shutting down");
  }

  absl::Status Check() const {
    // A node that has just joined learns of its groups a moment after the
    // others do, so the asker must try again.
    if (!parts_.replicas->HasGroup(group_)) {
      return absl::UnavailableError(absl::StrCat(
          "node ", parts_.replicas->self().value(),
          " has no replica of replication group ", group_.value()));
    }
    if (!question_.has_read()) return absl::OkStatus();
    if (question_.logs_size() != 1 || question_.read().wait_ms() < 0) {
      return absl::InvalidArgumentError(
          "a read request must name exactly one log and have a nonnegative "
          "wait time");
    }
    // The asker's subscribers would be told that they have caught up.
    if (!question_.fresh() && parts_.replicas->IsStale(group_))
      return absl::UnavailableError("the node's replica is not up to date");
    return absl::OkStatus();
  }

  bool MayWaitForTier() const {
    return parts_.tier_pool != nullptr && !question_.logs().empty() &&
           (question_.has_read() || question_.has_first_since_ms()) &&
           question_.read().from() < parts_.state->shard_log().LocalFrom(
                                         group_, KeyOf(question_.logs(0)));
  }

  Reply Read() {
    v1::NodeReply answer;
    // Before the records: what has come since is asked for next.
    for (const v1::LogName& log : question_.logs()) {
      ToMessage(parts_.state->GetShardState(group_, KeyOf(log)),
                answer.add_states());
    }
    if (question_.fresh())
      answer.set_applied_index(parts_.state->Applied(group_).index);
    const absl::Status added = AddMore(&answer);
    if (absl::IsDataLoss(added)) return Unavailable(added);
    RETURN_IF_ERROR(added);
    // The records of a log that was dropped meanwhile are no gap.
    if (question_.has_read() &&
        !parts_.state->GetShardState(group_, KeyOf(question_.logs(0))).exists)
      answer.mutable_states(0)->set_exists(false);
    return answer;
  }

  absl::Status AddMore(v1::NodeReply* answer) {
    switch (question_.more_case()) {
      case v1::NodeCall::kRead:
        return AddBlocks(answer);
      case v1::NodeCall::kFirstSinceMs: {
        ASSIGN_OR_RETURN(
            const Counter found,
            parts_.state->shard_log().FindTime(group_, KeyOf(question_.logs(0)),
                                               question_.first_since_ms()));
        answer->set_found(found);
        return absl::OkStatus();
      }
      case v1::NodeCall::kProducers: {
        ASSIGN_OR_RETURN(
            const std::vector<ProducerRow> rows,
            parts_.state->ProducersOf(group_, KeyOf(question_.logs(0))));
        for (const ProducerRow& row : rows)
          answer->add_producers(EncodeProducerRow(row));
        return absl::OkStatus();
      }
      case v1::NodeCall::kLoads:
        for (const auto& [log, load] : parts_.written->Loads(
                 absl::ToUnixMillis(parts_.clock->WallNow()))) {
          v1::LogLoad& added = *answer->add_loads();
          added.mutable_log()->set_stream(log.stream.value());
          added.mutable_log()->set_log(log.shard.value());
          added.set_load(load);
        }
        return absl::OkStatus();
      case v1::NodeCall::kWritten:
        for (const auto& [stream, rate] : parts_.written->rates()) {
          v1::WrittenStream& added = *answer->add_written();
          added.set_stream(stream.value());
          added.set_bytes_per_second(rate.bytes);
          added.set_records_per_second(rate.records);
        }
        return absl::OkStatus();
      case v1::NodeCall::kMeasure:
        AddMeasured(answer);
        return absl::OkStatus();
      case v1::NodeCall::kUsage:
        AnswerUsageCall(*parts_.state, parts_.written, *parts_.clock, question_,
                        answer);
        return absl::OkStatus();
      case v1::NodeCall::kQueueCall:  // Answered elsewhere.
      case v1::NodeCall::MORE_NOT_SET:
        return absl::OkStatus();
    }
    return absl::OkStatus();
  }

  void AddMeasured(v1::NodeReply* answer) {
    const int64_t now_ms = absl::ToUnixMillis(parts_.clock->WallNow());
    std::vector<StreamId> streams;
    for (const uint32_t stream : question_.measure().streams())
      streams.emplace_back(stream);
    parts_.loads->Look(streams, now_ms);
    for (const StreamId id : streams) {
      v1::MeasuredStream& measured = *answer->add_measured();
      measured.set_stream(id.value());
      measured.set_seen_ms(
          absl::ToInt64Milliseconds(parts_.loads->SeenFor(id, now_ms)));
      const auto stream = parts_.state->catalog().Find(id);
      if (stream == nullptr) continue;
      for (const uint32_t position : stream->open)
        AddMeasured(id, stream->shards[position], now_ms, &measured);
    }
  }

  void AddMeasured(StreamId stream, const Shard& shard, int64_t now_ms,
                   v1::MeasuredStream* measured) const {
    const ShardIndex log = shard.NewestExtent().log;
    const ShardLoad load = parts_.loads->LoadOf({stream, log}, now_ms);
    if (load.records_per_second == 0) return;
    v1::MeasuredLog& added = *measured->add_logs();
    added.set_log(log.value());
    added.set_bytes_per_second(load.bytes_per_second);
    added.set_records_per_second(load.records_per_second);
    const size_t step = load.samples.size() / kSamplesMax + 1;
    for (size_t i = 0; i < load.samples.size(); i += step)
      added.add_samples(HashKeyToBytes(load.samples[i]));
  }

  absl::Status AddBlocks(v1::NodeReply* answer) {
    const v1::ReadLog& read = question_.read();
    std::string expanded;
    const auto take = [&](const StoredBlock& stored) -> absl::StatusOr<bool> {
      v1::LogBlock& added = *answer->add_blocks();
      BlockView block = stored.stored;
      if (read.accepts_compressed()) {
        added.set_is_compressed(stored.is_compressed);
      } else {
        ASSIGN_OR_RETURN(block, stored.Expand(&expanded));
      }
      added.set_first(block.id.first);
      added.set_record_count(block.record_count);
      added.set_arrival_ms(block.arrival_ms);
      added.set_batch(std::string(block.batch));
      block.link.WriteTo(&added);
      return true;
    };
    const int64_t horizon_ms =
        std::max(read.horizon_ms(), answer->states(0).trimmed_until_ms());
    for (bool is_whole = false; !is_whole;) {
      answer->clear_blocks();
      ASSIGN_OR_RETURN(
          is_whole,
          parts_.state->shard_log().TryRead(
              group_, KeyOf(question_.logs(0)), read.from(),
              std::min(read.bytes_max(), kBytesMax), horizon_ms, take));
    }
    answer->set_time_ms(absl::ToUnixMillis(parts_.clock->WallNow()));
    return absl::OkStatus();
  }

  void AddClaims(v1::NodeReply* answer) const {
    if (!question_.has_shard()) return;
    const ShardKey shard{StreamId(question_.logs(0).stream()),
                         ShardIndex(question_.shard())};
    for (const auto& [consumer, subscription] :
         parts_.claims->GrantedOf(shard)) {
      v1::GrantedClaim& claim = *answer->add_claims();
      claim.set_consumer(consumer);
      claim.set_subscription(subscription);
    }
  }

  bool LacksRecords(const v1::NodeReply& answer) const {
    return question_.has_read() && answer.blocks_size() == 0 &&
           answer.states(0).exists() && !answer.states(0).has_end();
  }

  void WaitFor(Counter from, absl::Duration left, Resume<> wake) {
    const std::shared_ptr<Call> self = shared_from_this();
    const ShardKey log = KeyOf(question_.logs(0));
    wake_ = std::move(wake);
    waits_ = true;
    const bool is_registered = parts_.tails->Wait(log, from, self);
    if (ended_) {  // Stopped meanwhile, perhaps before the registration.
      parts_.tails->StopWaiting(log, this);
      return WakeOnce();
    }
    // Something may have come before.
    const ShardState state = parts_.state->GetShardState(group_, log);
    if (state.next > from || state.end.has_value() || !state.exists)
      return WakeOnce();
    // After a hand-over the tail may be ahead of this replica. It then wakes
    // nobody when the replica catches up.
    parts_.timers->After(is_registered ? left : std::min(left, kLagPause),
                         [self] { self->WakeOnce(); });
  }

  void WakeOnce() {
    if (!waits_.exchange(false)) return;
    parts_.tails->StopWaiting(KeyOf(question_.logs(0)), this);
    wake_();
  }

  const LogAnswersParts parts_;
  const v1::NodeCall question_;
  const GroupId group_;
  std::atomic<bool> ended_ = false;
  Resume<Reply> asker_;  // For whoever sets `ended_`.
  // The timer keeps the call after its answer, so this lasts into the next
  // poll.
  std::optional<Following> following_;
  std::atomic<bool> waits_ = false;
  // For whoever clears `waits_`. Its coroutine owns this call, so each wait
  // must end in WakeOnce.
  Resume<> wake_;
};

Task<absl::StatusOr<v1::NodeReply>> LogAnswers::Serve(v1::NodeCall message) {
  // Stop ends the call without waiting for its barrier or its read.
  const auto begin = [&](Resume<Call::Reply> asker) {
    const auto call =
        std::make_shared<Call>(parts_, std::move(message), std::move(asker));
    if (!Register(call)) return call->Stop();
    Start(call->Answer(), std::bind_front(&Call::End, call));
  };
  co_return co_await Suspend<Call::Reply>(begin);
}

bool LogAnswers::Register(const std::shared_ptr<Call>& call) {
  absl::MutexLock lock(&mu_);
  if (calls_.size() >= prune_at_) {
    std::erase_if(calls_, [](const auto& one) { return one.expired(); });
    prune_at_ = std::max<size_t>(64, 2 * calls_.size());
  }
  if (!stopped_) calls_.push_back(call);
  return !stopped_;
}

void LogAnswers::Stop() {
  std::vector<std::weak_ptr<Call>> calls;
  {
    absl::MutexLock lock(&mu_);
    stopped_ = true;
    calls.swap(calls_);
  }
  for (const std::weak_ptr<Call>& weak : calls) {
    if (const auto call = weak.lock()) call->Stop();
  }
}

}  // namespace trireme
