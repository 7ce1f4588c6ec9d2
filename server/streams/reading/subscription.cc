#include "server/streams/reading/subscription.h"

#include <algorithm>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "server/base/limits/limits.h"
#include "storage/base/errors.h"
#include "storage/base/sequence_number.h"
#include "storage/base/shard_id.h"

namespace trireme {
namespace {

constexpr absl::Duration kReadRetry = absl::Milliseconds(100);
// A subscription that is over and still cannot write its last event.
constexpr absl::Duration kStuckLife = absl::Seconds(30);
// How long an event may hold room that other subscriptions wait for.
constexpr absl::Duration kStallMax = absl::Seconds(2);
constexpr absl::Duration kPromptWriteMax = absl::Seconds(1);
// How long a subscription waits for a lagging replica before it sends its
// subscriber to another node.
constexpr absl::Duration kLagMax = absl::Seconds(10);

absl::Status StaleReplica() {
  return MakeError(
      ErrorReason::kNoLeader,
      "this node may lack the shard's newest records, because it is not "
      "keeping up with a leader; subscribe on another node");
}

}  // namespace

void Subscription::Begin(absl::StatusOr<ShardPosition> position) {
  {
    absl::MutexLock lock(&mu_);
    happened_.begun = std::move(position);
    pending_ = true;
  }
  Run();
}

void Subscription::OnWritten(bool ok) {
  {
    absl::MutexLock lock(&mu_);
    happened_.written = ok;
    pending_ = true;
  }
  Run();
}

void Subscription::Stop(absl::Status status) {
  {
    absl::MutexLock lock(&mu_);
    happened_.stopped = std::move(status);
    pending_ = true;
  }
  Run();
}

void Subscription::Recheck() {
  {
    absl::MutexLock lock(&mu_);
    happened_.recheck = true;
    pending_ = true;
  }
  Run();
}

void Subscription::OnTail() {
  {
    absl::MutexLock lock(&mu_);
    happened_.tail = true;
    pending_ = true;
  }
  Run();
}

void Subscription::StepAgain() {
  {
    absl::MutexLock lock(&mu_);
    pending_ = true;
  }
  Run();
}

void Subscription::Run() {
  // Finish may let go of the last reference but this one.
  const std::shared_ptr<Subscription> self = shared_from_this();
  {
    absl::MutexLock lock(&mu_);
    // Whoever runs sees what just happened before it leaves.
    if (running_) return;
    running_ = true;
  }
  for (;;) {
    Happened happened;
    {
      absl::MutexLock lock(&mu_);
      if (!pending_) {
        running_ = false;
        return;
      }
      pending_ = false;
      std::swap(happened, happened_);
    }
    Step(std::move(happened));
  }
}

void Subscription::Step(Happened happened) {
  if (sink_ == nullptr) return;
  if (!Absorb(happened)) return;
  if (happened.log_read.has_value()) {
    Deliver(*std::move(happened.log_read));
  } else {
    Advance();
  }
  if (!reading_) EndTurn();
}

void Subscription::EndTurn() {
  if (std::exchange(turn_bytes_, 0) > 0) sink_->EndTurn();
}

bool Subscription::Absorb(Happened& happened) {
  if (happened.written.has_value()) {
    writing_ = false;
    has_taken_records_ |= static_cast<bool>(held_);
    held_ = {};
    if (context_.clock->MonotonicNow() - last_sent_at_ > kPromptWriteMax)
      prompt_bytes_ = 0;
  }
  if (happened.reservation) {
    reservation_ = std::move(happened.reservation);
    waits_for_room_ = false;
    WatchForStall();
  }
  if (happened.stall) CheckStall();
  if (happened.log_read.has_value()) reading_ = false;
  if (happened.tail) waiting_ = false;
  if (happened.retry) retrying_ = false;
  if (happened.begun.has_value() && happened.begun->ok()) {
    position_ = **std::move(happened.begun);
    FollowGroup();
    ends_at_ = context_.clock->MonotonicNow() + kSubscriptionLife;
    if (context_.rates != nullptr) {
      rate_ = context_.rates->PushRate(*position_->stream);
    }
    ArmHeartbeat();
  }
  if (happened.heartbeat) ArmHeartbeat();
  DecideEnding(happened);
  if (ending_.has_value() && !writing_) {
    End(*std::exchange(ending_, std::nullopt));
    return false;
  }
  return position_.has_value() && !writing_ && !reading_ && !closing_;
}

void Subscription::DecideEnding(Happened& happened) {
  if (happened.stopped.has_value()) ending_ = *std::move(happened.stopped);
  if (ending_.has_value()) return;
  if (happened.recheck) {
    absl::Status allowed = sink_->CheckAccess();
    if (!allowed.ok()) ending_ = std::move(allowed);
  }
  if (ending_.has_value()) return;
  if (happened.begun.has_value() && !happened.begun->ok()) {
    ending_ = happened.begun->status();
  } else if (happened.written == false || (abandoned_ && !writing_)) {
    ending_ = absl::CancelledError("the subscriber disconnected");
  } else if (closing_ && !writing_) {
    const absl::Duration left =
        last_sent_at_ + sink_->linger() - context_.clock->MonotonicNow();
    if (left > absl::ZeroDuration()) return StepAgainAfter(left);
    ending_ = absl::OkStatus();
  } else if ((happened.heartbeat || happened.recheck) && reading_ &&
             context_.clock->MonotonicNow() - last_sent_at_ >= kStallMax &&
             context_.reader->StalenessOf(position_->shard->group) >
                 kStalenessMax) {
    // The disk may hang. Otherwise, Wait ends it after the last record here.
    ending_ = StaleReplica();
  } else if (position_.has_value()) {
    const absl::Duration now = context_.clock->MonotonicNow();
    if (now >= ends_at_ && !writing_) ending_ = absl::OkStatus();
    if (now >= ends_at_ + kStuckLife) Abandon();
  }
}

bool Subscription::MayLackRecords(const ShardRead& read) const {
  return (position_->is_unconfirmed && !read.at_end) ||
         context_.reader->IsStale(*position_->shard, read);
}

absl::Duration Subscription::Pause() const {
  const absl::Duration now = context_.clock->MonotonicNow();
  absl::Duration pause = absl::ZeroDuration();
  if (rate_.has_value()) pause = pushed_.WaitFor(*rate_, 1, now);
  if (!sent_any_) return pause;
  const absl::Duration gather = std::min(sink_->gather(), kGatherMax);
  return std::max(pause, last_sent_at_ + gather - now);
}

void Subscription::Advance() {
  const absl::Duration pause = Pause();
  if (pause > absl::ZeroDuration()) return StepAgainAfter(pause);
  if (waits_for_room_) {
    if (!HeartbeatDue()) return;
    return Send({.run = {.next = position_->next},
                 .millis_behind_latest = std::max<int64_t>(1, millis_behind_)},
                {});
  }
  turn_bytes_ = sink_->TakeTurn();
  if (turn_bytes_ == 0) return;
  FollowShard();
  reads_unconfirmed_ =
      context_.replicas != nullptr &&
      context_.replicas->IsUnconfirmed(position_->shard->group);
  absl::StatusOr<std::optional<ShardRead>> read = context_.reader->ReadMemory(
      *position_->stream, *position_->shard, position_->next, EventLimits());
  if (!read.ok()) return Deliver(read.status());
  if (!read->has_value()) return StartLogRead();
  Deliver(**std::move(read));
}

void Subscription::FollowShard() {
  bool has_moved = placement_version_ != context_.reader->placement_version();
  StreamPtr stream = context_.catalog->Find(position_->stream->id);
  const Shard* const shard = stream == nullptr || stream == position_->stream
                                 ? nullptr
                                 : stream->FindShard(position_->shard->index);
  if (shard != nullptr) {
    has_moved |= shard->NewestExtent() != position_->shard->NewestExtent();
    position_->stream = std::move(stream);
    position_->shard = shard;
  }
  if (has_moved) FollowGroup();
}

void Subscription::FollowGroup() {
  placement_version_ = context_.reader->placement_version();
  if (context_.replicas != nullptr)
    following_.emplace(context_.replicas, position_->shard->group);
  followed_ = context_.reader->Follow(*position_->stream, *position_->shard);
}

RunLimits Subscription::EventLimits() const {
  return {kGetRecordsMax,
          std::min(turn_bytes_, context_.room->EventBytes(prompt_bytes_)),
          sink_->accepts_blocks()};
}

bool Subscription::TakeRoom(RecordRun* run) {
  EventRoom::Share reservation = std::move(reservation_);
  if (run->record_count == 0) return true;
  auto granted = [pool = context_.read_pool,
                  weak = weak_from_this()](EventRoom::Share share) {
    // Not on the thread of the subscription that has made room.
    pool->Schedule([weak, share = std::move(share)]() mutable {
      const auto self = weak.lock();
      if (self == nullptr) return;
      {
        absl::MutexLock lock(&self->mu_);
        self->happened_.reservation = std::move(share);
        self->pending_ = true;
      }
      self->Run();
    });
  };
  held_ =
      context_.room->Hold(run, {sink_->CopiedBytes(*run), has_taken_records_,
                                std::move(reservation), std::move(granted)});
  waits_for_room_ = !held_;
  if (held_) WatchForStall();
  return !waits_for_room_;
}

void Subscription::WatchForStall() {
  if (std::exchange(watches_stall_, true)) return;
  context_.timers->After(kStallMax, [weak = weak_from_this()] {
    if (const auto self = weak.lock()) self->OnTimer(&Happened::stall);
  });
}

void Subscription::CheckStall() {
  watches_stall_ = false;
  if (abandoned_ || (!held_ && !reservation_)) return;
  const bool has_stalled =
      writing_ && context_.clock->MonotonicNow() - last_sent_at_ >= kStallMax;
  if (!has_stalled || !context_.room->has_waiters()) return WatchForStall();
  context_.room->CountEviction();
  Abandon();
}

void Subscription::Abandon() {
  if (!std::exchange(abandoned_, true)) sink_->Abandon();
}

void Subscription::StartLogRead() {
  reading_ = true;
  WorkPool::Job job = [self = shared_from_this(), position = *position_,
                       limits = EventLimits()] {
    absl::StatusOr<ShardRead> read = self->context_.reader->ReadLog(
        *position.stream, *position.shard, position.next, limits);
    {
      absl::MutexLock lock(&self->mu_);
      self->happened_.log_read = std::move(read);
      self->pending_ = true;
    }
    self->Run();
  };
  WorkPool* const pool = context_.reader->PoolFor(
      position_->stream->id, *position_->shard, position_->next,
      context_.read_pool, context_.far_pool);
  if (pool->TryScheduleBulk(job)) return;
  // Too many reads wait: this one tries again a little later.
  reading_ = false;
  StepAgainAfter(kReadRetry);
}

void Subscription::Deliver(absl::StatusOr<ShardRead> read) {
  // This node has not heard yet of the key that new records are encrypted with.
  if (ReasonOf(read.status()) == ErrorReason::kNodeStarting) {
    return StepAgainAfter(kReadRetry);
  }
  if (!read.ok()) return End(read.status());
  // Only the records after a checkpoint can be missed.
  if (read->skipped_expired && std::exchange(position_->is_checkpoint, false)) {
    ++position_->next;
    return StepAgain();
  }
  if (MayLackRecords(*read)) {
    // Neither the log nor the catalog could tell of a trim.
    if (!position_->allows_stale && !context_.reader->HasRecentCatalog())
      return End(StaleReplica());
    read->MarkStale();
  }
  // A replica that this node has just taken over may be behind the other cell.
  if (!read->at_end &&
      (reads_unconfirmed_ ||
       placement_version_ != context_.reader->placement_version())) {
    read->millis_behind_latest =
        std::max<int64_t>(1, read->millis_behind_latest);
  }
  millis_behind_ = read->millis_behind_latest;
  // It reads the same again once there is room.
  if (!TakeRoom(&read->run)) return StepAgain();
  position_->is_checkpoint &= position_->next == read->run.next;
  position_->next = read->run.next;
  if (read->outcome != ReadOutcome::kNotHereYet) {
    lags_since_.reset();
    position_->next = std::max(position_->next, kFirstPosition);
  }
  if (read->at_end) {
    std::vector<ChildShard> children =
        ChildrenOf(*position_->stream, position_->shard->index);
    closing_ = !children.empty();
    if (closing_) return Send(*std::move(read), std::move(children));
  }
  if (read->outcome == ReadOutcome::kRecords || read->skipped_expired)
    return Send(*std::move(read), {});
  Wait(*read);
}

void Subscription::Wait(const ShardRead& read) {
  const bool lags = read.outcome == ReadOutcome::kNotHereYet;
  if (lags || read.is_sealed) {
    absl::Status exists = CheckShardExists();
    if (!exists.ok()) return End(std::move(exists));
  }
  if (MayLackRecords(read)) return End(StaleReplica());
  if (lags) {
    const absl::Duration now = context_.clock->MonotonicNow();
    if (!lags_since_.has_value()) lags_since_ = now;
    if (now - *lags_since_ >= kLagMax)
      return End(NotHereYet(*position_->stream, *position_->shard));
  }
  if (HeartbeatDue()) return Send(read, {});
  // No tail reports that a replica has caught up or that the catalog has news.
  if (lags || read.is_sealed) return StepAgainAfter(catch_up_backoff_.Next());
  catch_up_backoff_.Reset();
  WaitForMore();
}

absl::Status Subscription::CheckShardExists() const {
  const StreamPtr stream = context_.catalog->Find(position_->stream->id);
  const ShardIndex index = position_->shard->index;
  if (stream != nullptr && stream->status != StreamStatus::kDeleting &&
      stream->FindShard(index) != nullptr)
    return absl::OkStatus();
  return MakeError(ErrorReason::kResourceNotFound,
                   absl::StrCat("Shard ", ShardIdToString(index), " in stream ",
                                position_->stream->name, " does not exist"));
}

void Subscription::Send(ShardRead read, std::vector<ChildShard> children) {
  // What he was allowed when he subscribed may have been taken from him.
  absl::Status allowed = sink_->CheckAccess();
  if (!allowed.ok()) return End(std::move(allowed));
  SubscriptionEvent event;
  if (children.empty()) {
    event.continuation_sequence_number =
        ContinuationOf(*position_->shard, position_->next, read.run,
                       context_.clock->WallNow());
  }
  event.millis_behind_latest = read.millis_behind_latest;
  event.skipped_expired = read.skipped_expired;
  const uint64_t bytes = CountedBytes(read.run);
  if (rate_.has_value()) {
    pushed_.Take(*rate_, bytes, context_.clock->MonotonicNow());
  }
  if (context_.traffic != nullptr) {
    context_.traffic->AddRead({position_->stream->id, position_->shard->index},
                              position_->consumer,
                              {.records = read.run.record_count,
                               .bytes = bytes,
                               .skips = read.skipped_expired ? 1u : 0u},
                              absl::Milliseconds(read.millis_behind_latest),
                              context_.clock->WallNow());
  }
  prompt_bytes_ += read.run.bytes;
  event.records = std::move(read.run);
  event.child_shards = std::move(children);
  event.encrypted = IsEncrypted(*position_->stream);
  sent_any_ = true;
  last_sent_at_ = context_.clock->MonotonicNow();
  writing_ = true;
  turn_bytes_ = 0;
  sink_->Write(std::move(event));
}

void Subscription::WaitForMore() {
  const Extent extent = position_->shard->ExtentAt(position_->next);
  const Counter next = extent.InLog(position_->next);
  const ShardKey log{position_->stream->id, extent.log};
  if (waiting_ && log == awaited_) return;  // The tail's next news wakes this.
  // The shard has moved, and its former log has no more news.
  if (waiting_) context_.tails->StopWaiting(awaited_, this);
  awaited_ = log;
  waiting_ = context_.tails->Wait(awaited_, next, shared_from_this());
  // Look once more: something may have come before it was registered.
  const ShardState state = context_.reader->StateOf(*position_->stream, extent);
  if (state.next > next || state.end.has_value() || !state.exists)
    return StepAgain();
  // Another cell has brought the tail further than this replica has come.
  if (!waiting_) StepAgainAfter(kReadRetry);
}

void Subscription::StepAgainAfter(absl::Duration delay) {
  if (retrying_) return;
  retrying_ = true;
  context_.timers->After(delay, [weak = weak_from_this()] {
    if (const auto self = weak.lock()) self->OnTimer(&Happened::retry);
  });
}

void Subscription::OnTimer(bool Happened::*fired) {
  {
    absl::MutexLock lock(&mu_);
    happened_.*fired = true;
    pending_ = true;
  }
  Run();
}

// The next heartbeat is due a period after the last event; the timer also
// ends the call in time. There is one such timer a subscription.
void Subscription::ArmHeartbeat() {
  const absl::Duration now = context_.clock->MonotonicNow();
  absl::Duration delay = kHeartbeatPeriod;
  if (!writing_ && !HeartbeatDue()) {
    delay = last_sent_at_ + kHeartbeatPeriod - now;
  }
  if (ends_at_ > now) delay = std::min(delay, ends_at_ - now);
  context_.timers->After(delay, [weak = weak_from_this()] {
    if (const auto self = weak.lock()) self->OnTimer(&Happened::heartbeat);
  });
}

bool Subscription::HeartbeatDue() const {
  return !sent_any_ ||
         context_.clock->MonotonicNow() - last_sent_at_ >= kHeartbeatPeriod;
}

void Subscription::End(absl::Status status) {
  EndTurn();
  if (waiting_) {
    context_.tails->StopWaiting(awaited_, this);
    waiting_ = false;
  }
  following_.reset();
  followed_.reset();
  held_ = {};
  reservation_ = {};
  position_.reset();
  std::exchange(sink_, nullptr)->Finish(std::move(status));
}

}  // namespace trireme
