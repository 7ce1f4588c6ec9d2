#include "server/streams/consuming/consume_session.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "server/base/api/feature_gate.h"
#include "server/base/api/timers.h"
#include "server/base/limits/admission.h"
#include "server/streams/consuming/group_member.h"
#include "server/streams/consuming/stream_follower.h"
#include "storage/base/errors.h"
#include "storage/base/validation.h"
#include "storage/consumer_groups/consumer_group_commands.h"

namespace trireme {
namespace {

constexpr absl::Duration kHurriedTick = absl::Milliseconds(20);
// A client that sends nothing for so long is gone.
constexpr absl::Duration kClientSilenceMax = absl::Seconds(30);
// How long a call that has ended waits for the client to read its messages.
constexpr absl::Duration kLastWriteMax = absl::Seconds(2);
// A few for each shard of the largest stream.
constexpr size_t kWaitingResponsesMax = 100'000;
// What an output takes in memory, apart from its own bytes.
constexpr uint64_t kOutputOverheadBytes = 400;
constexpr int64_t kWindowBytesMin = 64 << 10;
constexpr int64_t kWindowBytesMax = 256 << 20;
constexpr int64_t kCheckpointIntervalMsMax = 3'600'000;

absl::Status InvalidOpen(absl::string_view message) {
  return MakeError(ErrorReason::kInvalidArgument, message);
}

absl::Status CheckOpenRanges(const v1::ConsumeOpen& open) {
  Violations violations;
  violations.CheckResourceName("streamName", open.stream_name());
  if (!open.group_name().empty())
    violations.CheckResourceName("groupName", open.group_name());
  if (!open.output_stream_name().empty())
    violations.CheckResourceName("outputStreamName", open.output_stream_name());
  if (!open.dead_letter_stream_name().empty()) {
    violations.CheckResourceName("deadLetterStreamName",
                                 open.dead_letter_stream_name());
  }
  if (open.window_bytes() != 0) {
    violations.CheckRange("windowBytes", open.window_bytes(), kWindowBytesMin,
                          kWindowBytesMax);
  }
  violations.CheckRange("checkpointIntervalMs", open.checkpoint_interval_ms(),
                        0, kCheckpointIntervalMsMax);
  violations.CheckRange("pollIntervalMs", open.poll_interval_ms(), 0,
                        absl::ToInt64Milliseconds(kGatherMax));
  violations.CheckRange("stallWarningMs", open.stall_warning_ms(), 0,
                        INT64_MAX);
  violations.CheckRange("stallTimeoutMs", open.stall_timeout_ms(), 0,
                        INT64_MAX);
  return violations.ToStatus();
}

absl::Status CheckOpen(const v1::ConsumeOpen& open) {
  RETURN_IF_ERROR(CheckOpenRanges(open));
  const std::string& output = open.output_stream_name();
  const std::string& dead_letters = open.dead_letter_stream_name();
  if (open.has_until() && open.until_end())
    return InvalidOpen("set either until or untilEnd, not both");
  if (open.group_name().empty()) {
    if (output.empty() && dead_letters.empty() && !open.chooses_positions())
      return absl::OkStatus();
    return InvalidOpen(
        "outputs, dead letters and choosesPositions need a consumer group");
  }
  if (!open.shard_id().empty() || !open.positions().empty())
    return InvalidOpen("a consumer group takes no shardId and no positions");
  if (dead_letters == open.stream_name() ||
      (!output.empty() && dead_letters == output)) {
    return InvalidOpen(absl::StrCat(
        "the dead-letter stream '", dead_letters,
        "' must differ from the stream that is read and from the output"));
  }
  if (!output.empty() &&
      (open.manual_checkpoints() || open.chooses_positions())) {
    return InvalidOpen(
        "a relay writes exactly once only from the group's own checkpoints, so "
        "it takes no manual checkpoints and no positions");
  }
  return absl::OkStatus();
}

// 0 if the message has no outputs.
uint64_t MemoryOfOutputs(const v1::ConsumeProgress& progress) {
  uint64_t count = 0;
  for (const v1::ShardProgress& shard : progress.shards())
    count += static_cast<uint64_t>(shard.outputs_size());
  return count == 0 ? 0
                    : progress.ByteSizeLong() + (count * kOutputOverheadBytes);
}

// A relay should fail when it starts, and not at its first output.
Task<absl::Status> CheckOutputStreams(ConsumeScope* scope) {
  const ConsumeParts& parts = scope->parts();
  for (const std::string* const name :
       {&scope->open().output_stream_name(),
        &scope->open().dead_letter_stream_name()}) {
    if (name->empty()) continue;
    CO_RETURN_IF_ERROR(
        parts.gate->Check("write outputs exactly once", kConsumeFormatLevel));
    CO_ASSIGN_OR_RETURN(const StreamPtr stream,
                        co_await scope->Wait(parts.router->FindFresh(
                            absl::string_view(*name), scope->Context())));
    // Until then, an earlier call of the worker could still store its plans.
    if (!parts.gate->HasReached(kConsumeFormatLevel)) {
      co_return absl::UnavailableError(
          "cannot write outputs exactly once yet: the cluster is enabling the "
          "features of this release; retry");
    }
    if (stream->distribution != RecordDistribution::kUserPartitionKey) {
      co_return InvalidOpen(absl::StrCat(
          "cannot write to stream '", *name,
          "' exactly once, because its record distribution is AUTO"));
    }
  }
  co_return absl::OkStatus();
}

}  // namespace

std::shared_ptr<ConsumeSession> ConsumeSession::For(const ConsumeParts& parts,
                                                    Caller caller,
                                                    ConsumeSink* sink) {
  auto session =
      std::make_shared<ConsumeSession>(parts, std::move(caller), sink);
  session->strand_ =
      std::make_shared<Strand>(parts.pool, [weak = std::weak_ptr(session)] {
        if (const auto self = weak.lock()) self->Advance();
      });
  return session;
}

void ConsumeSession::Begin() {
  Post([this] {
    if (sink_ == nullptr) return;
    heard_at_ = written_at_ = parts_.clock->MonotonicNow();
    sink_->Read();
    Tick();
  });
}

void ConsumeSession::Post(absl::AnyInvocable<void()> job) {
  strand_->Post(
      [self = shared_from_this(), job = std::move(job)]() mutable { job(); });
}

void ConsumeSession::OnRequest(ConsumeRequestPtr request) {
  Post([this, request = std::move(request)] {
    if (sink_ == nullptr || (scope_ != nullptr && scope_->has_ended())) return;
    heard_at_ = parts_.clock->MonotonicNow();
    absl::Status handled = HandleRequest(request);
    if (!handled.ok()) End(std::move(handled));
  });
}

void ConsumeSession::OnRequestsEnd() {
  Post([this] {
    // After `leave`, the status must say whether the checkpoints are stored.
    if (!is_leaving_) End(absl::OkStatus());
  });
}

void ConsumeSession::OnWritten(bool ok) {
  Post([this, ok] {
    is_writing_ = false;
    is_broken_ |= !ok;
    if (!ok) End(absl::CancelledError("the client has disconnected"));
    if (feeds_ != nullptr) feeds_->OnSent();
  });
}

void ConsumeSession::Stop(absl::Status status) {
  Post([this, status = std::move(status)] { End(status); });
}

void ConsumeSession::End(absl::Status status) {
  if (scope_ != nullptr) return scope_->End(std::move(status));
  if (sink_ != nullptr)
    std::exchange(sink_, nullptr)->Finish(std::move(status));
}

absl::Status ConsumeSession::HandleRequest(const ConsumeRequestPtr& request) {
  if (scope_ == nullptr && request->has_open()) {
    RETURN_IF_ERROR(CheckOpen(request->open()));
    scope_ = std::make_shared<ConsumeScope>(parts_, request->open(), caller_,
                                            strand_);
    ASSIGN_OR_RETURN(feeds_, BatchFeeds::For(scope_));
    scope_->Spawn(shared_from_this(), Open(request->clock_ms()));
    return absl::OkStatus();
  }
  if (scope_ == nullptr || !request->has_progress()) {
    return InvalidOpen(
        "the first message of a Consume call must have `open`, and all others "
        "`progress`");
  }
  const v1::ConsumeProgress& progress = request->progress();
  // Otherwise `committed` could cover outputs that are not written.
  if (progress.number() <= progress_number_) {
    return InvalidOpen(absl::StrCat("progress.number is ", progress.number(),
                                    "; it must be greater than ",
                                    progress_number_));
  }
  progress_number_ = progress.number();
  feeds_->OnReceived(progress.received());
  waiting_ = request;
  return TakeProgress();
}

absl::Status ConsumeSession::TakeProgress() {
  const v1::ConsumeProgress& progress = waiting_->progress();
  if (const uint64_t bytes = MemoryOfOutputs(progress); bytes > 0) {
    absl::StatusOr<Ticket> ticket =
        parts_.admission->Admit(scope_->open().stream_name(), bytes);
    // The earlier outputs free their memory once they are written. If the call
    // ended now, the next one would get the same messages and end too.
    if (!ticket.ok()) {
      return scope_->Now() - heard_at_ < kConsumeStepTimeout ? absl::OkStatus()
                                                             : ticket.status();
    }
    const auto owner = std::make_shared<std::pair<ConsumeRequestPtr, Ticket>>(
        waiting_, *std::move(ticket));
    waiting_ = ConsumeRequestPtr(owner, owner->first.get());
  }
  const ConsumeRequestPtr request = std::exchange(waiting_, nullptr);
  is_leaving_ |= progress.leave();
  RETURN_IF_ERROR(source_->OnProgress(request));
  if (progress.check_caught_up()) {
    probe_number_ = progress.number();
    probe_goal_.reset();
    if (!std::exchange(is_probing_, true))
      scope_->Spawn(shared_from_this(), Probe());
  }
  sink_->Read();
  return absl::OkStatus();
}

Task<absl::Status> ConsumeSession::Open(int64_t clock_ms) {
  const v1::ConsumeOpen& open = scope_->open();
  CO_RETURN_IF_ERROR(
      co_await scope_->Wait(scope_->access().CheckOpen(scope_->Context())));
  CO_RETURN_IF_ERROR(co_await CheckOutputStreams(scope_.get()));
  if (open.has_until()) scope_->set_until(TimeOfMessage(open.until()));
  if (open.until_end()) {
    CO_ASSIGN_OR_RETURN(end_goal_, co_await FindReadGoal(scope_.get()));
    scope_->set_until(
        open.state().has_until()
            ? TimeOfMessage(open.state().until())
            : absl::FromUnixMillis(end_goal_->newest_arrival_ms + 1));
  }
  if (open.group_name().empty()) {
    source_ = std::make_shared<StreamFollower>(scope_, feeds_);
  } else {
    source_ = std::make_shared<GroupMember>(scope_, feeds_);
  }
  CO_RETURN_IF_ERROR(co_await source_->Open(clock_ms));
  if (scope_->has_ended()) co_return absl::OkStatus();
  is_open_ = true;
  heard_at_ = scope_->Now();
  sink_->Read();
  if (!open.has_until()) co_return absl::OkStatus();
  CO_RETURN_IF_ERROR(co_await AwaitUntil(scope_.get()));
  if (scope_->has_ended()) co_return absl::OkStatus();
  CO_ASSIGN_OR_RETURN(end_goal_, co_await FindReadGoal(scope_.get()));
  co_return absl::OkStatus();
}

Task<absl::Status> ConsumeSession::Probe() {
  // A newer question needs a newer barrier.
  while (!probe_goal_.has_value()) {
    const uint64_t asked = probe_number_;
    CO_ASSIGN_OR_RETURN(ReadGoal goal, co_await FindReadGoal(scope_.get()));
    if (asked == probe_number_ || scope_->has_ended())
      probe_goal_ = std::move(goal);
  }
  is_probing_ = false;
  co_return absl::OkStatus();
}

void ConsumeSession::Tick() {
  if (sink_ == nullptr) return;
  const absl::Duration now = parts_.clock->MonotonicNow();
  const bool has_ended = scope_ != nullptr && scope_->has_ended();
  if (has_ended && is_writing_ && now - written_at_ > kLastWriteMax)
    sink_->Abandon();
  if (now - heard_at_ > kClientSilenceMax) {
    End(absl::UnavailableError(absl::StrCat(
        "the client has sent nothing for ",
        absl::FormatDuration(kClientSilenceMax), "; open a new call")));
  }
  absl::Duration period = kHurriedTick;
  if (is_open_ && !has_ended) {
    const absl::Duration half = scope_->progress_interval() / 2;
    if (!source_->OnTick()) period = half;
    if (now - ticked_feeds_at_ >= half) {
      ticked_feeds_at_ = now;
      feeds_->OnTick();
    }
    if (now - written_at_ >= half) scope_->Confirm();
  }
  parts_.timers->After(period, [weak = weak_from_this()] {
    const auto self = weak.lock();
    if (self != nullptr) self->strand_->PostFromPool([self] { self->Tick(); });
  });
}

void ConsumeSession::Advance() {
  if (sink_ == nullptr || scope_ == nullptr) return;
  if (is_open_ && !scope_->has_ended()) {
    absl::Status trouble = feeds_->Trouble();
    if (trouble.ok() && waiting_ != nullptr) trouble = TakeProgress();
    if (!trouble.ok()) End(std::move(trouble));
    if (scope_->response_count() > kWaitingResponsesMax)
      End(absl::UnavailableError("the client does not read its messages"));
    CheckGoals();
    feeds_->GiveTurns();
  }
  if (scope_->has_ended() && feeds_ != nullptr) feeds_->CloseAll();
  if (!is_writing_ && !is_broken_) SendNext();
  if (!is_writing_ && scope_->has_ended())
    std::exchange(sink_, nullptr)->Finish(*scope_->ending());
}

void ConsumeSession::CheckGoals() {
  if (probe_goal_.has_value() && source_->HasReached(*probe_goal_)) {
    scope_->Tell().set_caught_up(probe_number_);
    probe_goal_.reset();
  }
  if (end_goal_.has_value() && source_->HasReached(*end_goal_)) {
    scope_->Tell().set_end(true);
    end_goal_.reset();
  }
  feeds_->set_is_awaited(probe_goal_.has_value() || end_goal_.has_value());
}

void ConsumeSession::SendNext() {
  std::optional<v1::ConsumeResponse> response = scope_->TakeResponse();
  RecordRun records;
  if (!response.has_value()) {
    std::optional<FedBatch> batch =
        feeds_ == nullptr ? std::nullopt : feeds_->TakeBatch();
    if (!batch.has_value()) return;
    *response.emplace().mutable_batch() = std::move(batch->message);
    records = std::move(batch->records);
  }
  is_writing_ = true;
  written_at_ = scope_->Now();
  sink_->Write(*std::move(response), std::move(records));
}

}  // namespace trireme
