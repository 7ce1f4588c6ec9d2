#include "server/streams/reading/remote_logs.h"

#include <algorithm>
#include <utility>

#include "proto/common/records/batch_compression.h"
#include "server/base/api/await.h"
#include "server/streams/reading/shard_claims.h"
#include "storage/base/errors.h"
#include "storage/base/record.h"
#include "storage/base/status_macros.h"
#include "storage/shards/retention.h"

namespace trireme {
namespace {

// How long a poll waits for records at the other end, and for its answer here.
constexpr absl::Duration kPollWait = absl::Seconds(2);
constexpr absl::Duration kPollTimeout = absl::Seconds(5);
// To a log that has ended, or that nobody answers for.
constexpr absl::Duration kPollPause = absl::Milliseconds(200);
// Whoever has asked may wait this long for other answers before it looks.
constexpr absl::Duration kKnownLife = absl::Minutes(1);
constexpr uint64_t kPollBytes = 1u << 20;

ShardState FromMessage(const v1::LogState& message) {
  ShardState state{message.exists(),           message.next(),
                   message.last_arrival_ms(),  std::nullopt,
                   message.trimmed_until_ms(), message.lost_until()};
  if (message.has_end()) state.end = message.end();
  return state;
}

std::vector<ShardTails::Arrived> TakeBlocks(ShardKey log, Counter from,
                                            v1::NodeReply& answer) {
  std::vector<ShardTails::Arrived> blocks;
  for (v1::LogBlock& block : *answer.mutable_blocks()) {
    StoredBlock view = ViewOf(block);
    const bool follows_gap = view.stored.LeavesGapAfter(from);
    from = block.first() + block.record_count();
    const Payload batch = MakePayload(std::move(*block.mutable_batch()));
    view.stored.batch = *batch;
    blocks.push_back(
        {std::make_shared<TailBlock>(log.stream, view, batch), follows_gap});
  }
  return blocks;
}

}  // namespace

v1::NodeCall AboutLog(const LogPlace& place, bool fresh) {
  v1::NodeCall question;
  question.set_group(place.group.value());
  question.set_fresh(fresh);
  v1::LogName& log = *question.add_logs();
  log.set_stream(place.log.stream.value());
  log.set_log(place.log.shard.value());
  return question;
}

ShardState StateIn(const v1::NodeReply& answer) {
  return answer.states().empty() ? ShardState() : FromMessage(answer.states(0));
}

StoredBlock ViewOf(const v1::LogBlock& block) {
  return {{.id = {.first = block.first()},
           .record_count = block.record_count(),
           .arrival_ms = block.arrival_ms(),
           .batch = block.batch(),
           .link = BlockLink::In(block)},
          block.is_compressed(),
          block.is_compressed() ? ExpandedBytes(block.batch()).value_or(0)
                                : UnbundledBytes(block.batch())};
}

std::optional<ShardState> RemoteLogs::StateOf(ShardKey log) const {
  absl::MutexLock lock(&mu_);
  const auto known = known_.find(log);
  if (known == known_.end()) return std::nullopt;
  return known->second.state;
}

Task<absl::StatusOr<v1::NodeReply>> RemoteLogs::Ask(v1::NodeCall question,
                                                    RequestContext context) {
  absl::StatusOr<v1::NodeReply> answer =
      co_await calls_->Send(question, context);
  if (answer.ok()) Learn(question, *answer);
  co_return answer;
}

Task<absl::StatusOr<v1::NodeReply>> RemoteLogs::AskWithin(
    v1::NodeCall question, absl::Duration timeout) {
  co_return co_await Ask(std::move(question), RequestContext(clock_, timeout));
}

absl::StatusOr<v1::NodeReply> RemoteLogs::AskAndWait(
    const v1::NodeCall& question, absl::Duration timeout) {
  // Nobody answers any more when the node stops.
  auto answer = AwaitFor(AskWithin(question, timeout), timeout + kPollTimeout);
  if (answer.has_value()) return *std::move(answer);
  return MakeError(ErrorReason::kNoLeader,
                   "this node is shutting down; retry on another node");
}

bool RemoteLogs::IsAheadInTime(const v1::NodeReply& answer) const {
  return answer.time_ms() >
         absl::ToUnixMillis(clock_->WallNow()) + kExpirySlackMs;
}

absl::StatusOr<std::vector<ProducerRow>> RemoteLogs::ProducersOf(
    const LogPlace& place) {
  v1::NodeCall question = AboutLog(place, /*fresh=*/true);
  question.set_producers(true);
  ASSIGN_OR_RETURN(const v1::NodeReply answer,
                   AskAndWait(question, kPollTimeout));
  std::vector<ProducerRow> rows;
  for (const std::string& encoded : answer.producers()) {
    ASSIGN_OR_RETURN(ProducerRow row, DecodeProducerRow(encoded));
    rows.push_back(std::move(row));
  }
  return rows;
}

void RemoteLogs::Learn(const v1::NodeCall& question,
                       const v1::NodeReply& answer) {
  if (answer.states_size() != question.logs_size()) return;
  const absl::Duration now = clock_->MonotonicNow();
  absl::MutexLock lock(&mu_);
  if (known_.size() >= prune_at_) Prune(now);
  for (int i = 0; i < question.logs_size(); ++i) {
    const v1::LogName& name = question.logs(i);
    const ShardState told = FromMessage(answer.states(i));
    Known& known = known_[{StreamId(name.stream()), ShardIndex(name.log())}];
    known.told_at = now;
    std::optional<ShardState>& state = known.state;
    // One that has lost its disk has none of it: somebody who knows is asked
    // before it is read again.
    if (!told.exists && !question.fresh()) {
      state.reset();
      continue;
    }
    // Answers may come out of order, and from replicas that lag.
    const bool is_older = state.has_value() && told.exists &&
                          (told.next < state->next ||
                           (state->end.has_value() && !told.end.has_value()));
    const int64_t trimmed_until_ms =
        std::max(told.trimmed_until_ms, state.value_or(told).trimmed_until_ms);
    if (!is_older) state = told;
    state->trimmed_until_ms = trimmed_until_ms;
  }
}

void RemoteLogs::Prune(absl::Duration now) {
  absl::erase_if(known_, [now](const auto& known) {
    return known.second.followers == 0 && !known.second.polled &&
           now - known.second.told_at > kKnownLife;
  });
  prune_at_ = std::max<size_t>(1024, 2 * known_.size());
}

// --- following ---

void RemoteLogs::Follow(const LogPlace& place, ShardIndex shard) {
  {
    absl::MutexLock lock(&mu_);
    Known& known = known_[place.log];
    ++known.followers;
    known.shard = shard;
    if (std::exchange(known.polled, true)) return;
    known.next = known.state.value_or(ShardState()).next;
  }
  Start(Poll(place));
}

void RemoteLogs::Unfollow(ShardKey log) {
  absl::MutexLock lock(&mu_);
  --known_[log].followers;
}

Task<> RemoteLogs::Poll(LogPlace place) {
  for (;;) {
    const v1::NodeCall question = NextPoll(place);
    absl::StatusOr<v1::NodeReply> answer =
        co_await AskWithin(question, kPollTimeout);
    const bool is_answer = answer.ok() && answer->states_size() == 1;
    if (!is_answer) answer = v1::NodeReply();
    const std::optional<ShardIndex> shard = NotePolled(place.log, *answer);
    // What is held would not go on any more.
    if (!shard.has_value()) co_return tails_->Forget(place.log);
    const bool has_ended = !is_answer || !answer->states(0).exists() ||
                           answer->states(0).has_end();
    for (const v1::GrantedClaim& claim : answer->claims()) {
      claims_->OnDecidedElsewhere(
          {{place.log.stream, *shard}, claim.consumer()}, claim.subscription(),
          /*refused_for_ms=*/0);
    }
    if (is_answer) {
      const Counter from = question.read().from();
      tails_->OnArrived(place.group, place.log, from,
                        TakeBlocks(place.log, from, *answer), has_ended);
    }
    if (has_ended) co_await timers_->Sleep(kPollPause);
  }
}

v1::NodeCall RemoteLogs::NextPoll(const LogPlace& place) {
  v1::NodeCall question = AboutLog(place, /*fresh=*/false);
  v1::ReadLog& read = *question.mutable_read();
  read.set_bytes_max(kPollBytes);
  read.set_accepts_compressed(true);
  read.set_wait_ms(absl::ToInt64Milliseconds(kPollWait));
  absl::MutexLock lock(&mu_);
  const Known& known = known_[place.log];
  read.set_from(known.next);
  question.set_shard(known.shard.value());
  return question;
}

std::optional<ShardIndex> RemoteLogs::NotePolled(ShardKey log,
                                                 const v1::NodeReply& answer) {
  absl::MutexLock lock(&mu_);
  Known& known = known_[log];
  known.polled = known.followers > 0;
  if (!known.polled) return std::nullopt;
  if (answer.blocks_size() > 0) {
    const v1::LogBlock& last = *answer.blocks().rbegin();
    known.next = std::max(known.next, last.first() + last.record_count());
  }
  return known.shard;
}

}  // namespace trireme
