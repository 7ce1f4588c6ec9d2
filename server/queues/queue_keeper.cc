#include "server/queues/queue_keeper.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "proto/common/text/utf8.h"
#include "storage/base/errors.h"
#include "storage/base/machine.h"

namespace trireme {
namespace {

// Of the data and headers that one receiver gets, unless the first record is
// larger.
constexpr size_t kReplyBytes = 1u << 20;
// It is read when somebody takes the queue over.
constexpr uint64_t kJournalBytesMax = 64u << 20;
constexpr absl::Duration kJournalLife = absl::Hours(8);
// A record shares its first retry with others only if it has at least this
// many attempts left afterwards.
constexpr uint32_t kAttemptsAloneMin = 2;
// What was read ahead is kept so long when nobody comes for it.
constexpr absl::Duration kReadAheadLife = absl::Seconds(10);
// How long redeliveries wait after a record could not be read.
constexpr absl::Duration kLookupPause = absl::Milliseconds(100);
// A machine whose clock is further ahead than this has a wrong clock.
constexpr int64_t kClockLagMaxMs = 60'000;
// A timer is a little early or late.
constexpr absl::Duration kTimerSlack = absl::Milliseconds(1);

QueuePlace PlaceOf(const v1::Delivery& delivery) {
  return {ShardIndex(delivery.shard()), delivery.counter()};
}

// The receipt handles of release 0.2 lack the time of the receive.
absl::Status CheckTotalTimeout(const v1::Delivery& delivery, int64_t now_ms) {
  const int64_t seconds = delivery.visibility_timeout_s();
  const int64_t passed_s = (now_ms - delivery.received_ms()) / 1'000;
  if (seconds == 0 || delivery.received_ms() == 0 ||
      passed_s + seconds <= kQueueVisibilitySecondsMax)
    return absl::OkStatus();
  return MakeError(
      ErrorReason::kInvalidArgument,
      absl::StrCat("cannot hide the record for ", seconds,
                   " more seconds: it was received ", passed_s,
                   " seconds ago, and the limit for one receive is ",
                   kQueueVisibilitySecondsMax, " seconds"));
}

v1::QueueChange::Kind KindOf(v1::DeliveriesCall::Kind kind) {
  switch (kind) {
    case v1::DeliveriesCall::KIND_SET_VISIBILITY:
      return v1::QueueChange::KIND_POSTPONED;
    case v1::DeliveriesCall::KIND_RETURN:
      return v1::QueueChange::KIND_RETURNED;
    case v1::DeliveriesCall::KIND_RESTORE:
      return v1::QueueChange::KIND_RESTORED;
    default:
      return v1::QueueChange::KIND_SETTLED;
  }
}

}  // namespace

v1::QueueReply QueueErrorReply(const absl::Status& status) {
  v1::QueueReply reply;
  v1::QueueError& error = *reply.mutable_error();
  error.set_code(static_cast<uint32_t>(status.code()));
  error.set_reason(static_cast<uint32_t>(ReasonOf(status)));
  error.set_message(ToUtf8(status.message()));
  return reply;
}

QueueKeeper::QueueKeeper(const QueueKeeperParts& parts,
                         const v1::QueueRow& queue, KeptQueue kept)
    : parts_(parts),
      lookup_(parts.catalog, parts.reader, parts.replicas, parts.pool,
              parts.far_pool, parts.clock),
      gap_finder_(parts.reader),
      stream_(queue.stream_id()),
      name_(queue.name()),
      created_ms_(queue.created_ms()),
      journal_(std::move(kept.journal)),
      began_at_(parts.clock->MonotonicNow()),
      // The takeover took time. A clock that lost it would leap ahead under the
      // next keeper, and cut visibility timeouts short.
      began_ms_(std::max(kept.state.now_ms(),
                         absl::ToUnixMillis(parts.clock->WallNow()))),
      counts_(kept.state.Counts()),
      state_(std::move(kept.state)),
      settings_(queue.settings()),
      expired_at_(began_at_),
      wanted_at_(began_at_) {}

int64_t QueueKeeper::NowMs() const {
  return began_ms_ +
         absl::ToInt64Milliseconds(parts_.clock->MonotonicNow() - began_at_);
}

bool QueueKeeper::is_old() const {
  return journal_->bytes() > kJournalBytesMax ||
         parts_.clock->MonotonicNow() - began_at_ > kJournalLife;
}

Task<> QueueKeeper::TakeTurn() {
  // The thread that runs the turns needs the keeper after the coroutine's end.
  const auto begin = [self = shared_from_this()](Resume<> resume) {
    self->turns_.Take(std::move(resume));
  };
  co_await Suspend(begin);
}

void QueueKeeper::Tend(const v1::QueueSettings& settings) {
  turns_.Take([self = shared_from_this(), settings] {
    if (self->has_ended_) return;
    self->settings_ = settings;
    self->ApplyReceiveLimit();
    self->ReadAhead();
    self->Expire();
    self->Serve();
  });
}

void QueueKeeper::ApplyReceiveLimit() {
  const uint32_t limit = settings_.receives_max();
  if (std::exchange(applied_receives_max_, limit) == limit ||
      state_.AffectedByLimit(limit).empty())
    return;
  v1::QueueChange limited = NewChange(v1::QueueChange::KIND_LIMITED);
  limited.set_receives_max(limit);
  state_.Apply(limited);
  Start(Write(std::move(limited)), [](const absl::Status&) {});
}

void QueueKeeper::ReadAhead() {
  const absl::Duration now = parts_.clock->MonotonicNow();
  if (!waiting_[0].empty()) wanted_at_ = now;
  if (now - wanted_at_ > kReadAheadLife) return StopReading();
  if (source_ == nullptr) {
    source_ = std::make_shared<QueueSource>(
        stream_, parts_.catalog, parts_.subscriptions,
        [weak = weak_from_this()] {
          const auto keeper = weak.lock();
          if (keeper == nullptr) return;
          keeper->turns_.Take([keeper] { keeper->Serve(); });
        });
  }
  source_->Follow(state_, created_ms_);
}

void QueueKeeper::StopReading() {
  if (source_ != nullptr) source_->Stop();
  source_ = nullptr;
}

void QueueKeeper::Stop() {
  has_ended_ = true;
  turns_.Take([self = shared_from_this()] {
    self->StopReading();
    self->Serve();
  });
}

Task<v1::QueueReply> QueueKeeper::Receive(v1::ReceiveCall call) {
  const absl::Duration until =
      parts_.clock->MonotonicNow() + absl::Milliseconds(call.wait_ms());
  co_await TakeTurn();
  const auto begin = [&](Resume<v1::QueueReply> resume) {
    waiting_[call.dead()].push_back({call, until, std::move(resume)});
    if (source_ == nullptr && !has_ended_) ReadAhead();
    Serve();
  };
  co_return co_await Suspend<v1::QueueReply>(begin);
}

void QueueKeeper::Serve() {
  const absl::Duration now = parts_.clock->MonotonicNow();
  state_.Advance(NowMs());
  while (!has_ended_ && (ServeFirst(/*dead=*/false) || ServeFirst(true))) {
  }
  AnswerLate(now);
  ArmTimer(now);
  absl::MutexLock lock(&counts_mu_);
  counts_ = state_.Counts();
}

bool QueueKeeper::ServeFirst(bool dead) {
  std::deque<Waiting>& line = waiting_[dead];
  if (line.empty()) return false;
  const size_t in_flight = state_.in_flight() + being_read_.size();
  if (in_flight >= kQueueInFlightMax) return false;
  const size_t count = std::min<size_t>(line.front().call.records_max(),
                                        kQueueInFlightMax - in_flight);
  std::vector<QueuePlace> places = NextRedelivery(dead, count);
  std::vector<ReadRecord> records;
  if (places.empty() && !dead && state_.open() < kQueueOpenMax &&
      source_ != nullptr) {
    std::vector<QueueGap> gaps;
    records = source_->Take(count, kReplyBytes, *parts_.reader, &gaps);
    NoteGaps(gaps);
  }
  if (places.empty() && records.empty()) return false;
  Waiting waiting = std::move(line.front());
  line.pop_front();
  if (places.empty()) {
    GiveNew(std::move(waiting), records);
  } else {
    Start(Redeliver(std::move(waiting), std::move(places)));
  }
  return true;
}

Task<> QueueKeeper::Redeliver(Waiting waiting, std::vector<QueuePlace> places) {
  being_read_.insert(places.begin(), places.end());
  LookedUp found = co_await LookUp(places);
  for (const QueuePlace& place : places) being_read_.erase(place);
  GiveAgain(std::move(waiting), std::move(found));
  Serve();
}

std::vector<QueuePlace> QueueKeeper::NextRedelivery(bool dead,
                                                    size_t count) const {
  std::vector<QueuePlace> places;
  if (parts_.clock->MonotonicNow() < looks_up_at_) return places;
  for (const QueuePlace& place :
       state_.Visible(dead, count + being_read_.size())) {
    if (being_read_.contains(place)) continue;
    const bool is_alone = !dead && NeedsIsolation(*state_.Find(place));
    if (!is_alone || places.empty()) places.push_back(place);
    if (is_alone || places.size() == count) break;
  }
  return places;
}

bool QueueKeeper::NeedsIsolation(const OpenRecord& record) const {
  if (record.receives != 1) return record.receives > 1;
  const uint32_t attempts = settings_.receives_max();
  return attempts != 0 && attempts < record.receives + 1 + kAttemptsAloneMin;
}

void QueueKeeper::GiveNew(Waiting waiting,
                          const std::vector<ReadRecord>& records) {
  std::vector<v1::ReceivedRecord> messages;
  messages.reserve(records.size());
  for (const ReadRecord& record : records)
    messages.push_back(MessageOf(record.place, record.stored));
  Hand(std::move(waiting), std::move(messages));
}

void QueueKeeper::GiveAgain(Waiting waiting, LookedUp found) {
  if (!found.status.ok()) return waiting.resume(QueueErrorReply(found.status));
  if (found.must_retry)
    looks_up_at_ = parts_.clock->MonotonicNow() + kLookupPause;
  // What was settled, or taken back, meanwhile is not given.
  std::erase_if(found.records, [&](const v1::ReceivedRecord& record) {
    const OpenRecord* const open = state_.Find(PlaceOf(record.delivery()));
    return open == nullptr || open->visible_ms > NowMs() ||
           open->is_dead != waiting.call.dead();
  });
  if (found.records.empty()) {
    std::deque<Waiting>& line = waiting_[waiting.call.dead()];
    return line.push_front(std::move(waiting));
  }
  Hand(std::move(waiting), std::move(found.records));
}

void QueueKeeper::Hand(Waiting waiting,
                       std::vector<v1::ReceivedRecord> records) {
  const v1::ReceiveCall& call = waiting.call;
  v1::QueueChange received = NewChange(v1::QueueChange::KIND_RECEIVED);
  const uint32_t timeout_s = call.has_visibility_timeout_s()
                                 ? call.visibility_timeout_s()
                                 : settings_.visibility_timeout_s();
  received.set_visible_ms(received.at_ms() + int64_t{timeout_s} * 1'000);
  received.set_receives_max(settings_.receives_max());
  for (const v1::ReceivedRecord& record : records)
    AddPlace(PlaceOf(record.delivery()), &received);
  state_.Apply(received);
  v1::QueueReply reply;
  for (v1::ReceivedRecord& record : records) {
    const OpenRecord* const open = state_.Find(PlaceOf(record.delivery()));
    record.mutable_delivery()->set_receive(open->receives);
    record.mutable_delivery()->set_received_ms(received.at_ms());
    record.set_first_received_ms(open->first_received_ms);
    *reply.add_records() = std::move(record);
  }
  Start(WriteAndReply(std::move(received), std::move(reply),
                      std::move(waiting.resume)));
}

Task<v1::QueueReply> QueueKeeper::Settle(v1::DeliveriesCall call) {
  co_await TakeTurn();
  const auto begin = [&](Resume<v1::QueueReply> resume) {
    SettleNow(call, std::move(resume));
    Serve();
  };
  co_return co_await Suspend<v1::QueueReply>(begin);
}

Task<QueueProgress> QueueKeeper::Inspect() {
  co_await TakeTurn();
  state_.Advance(NowMs());
  QueueProgress progress;
  progress.counts = state_.Counts();
  progress.positions = {state_.positions().begin(), state_.positions().end()};
  for (const QueuePlace& place :
       state_.OldestOfEachShard(1, /*with_dead_letters=*/false))
    progress.oldest_open[place.shard] = place.counter;
  co_return progress;
}

void QueueKeeper::SettleNow(const v1::DeliveriesCall& call,
                            Resume<v1::QueueReply> resume) {
  state_.Advance(NowMs());
  v1::QueueReply reply;
  std::vector<v1::QueueChange> changes;  // One for all that are alike.
  const v1::QueueChange settled = NewChange(KindOf(call.kind()));
  for (const v1::Delivery& delivery : call.deliveries()) {
    const absl::Status possible = Check(call, delivery);
    *reply.add_outcomes() = QueueErrorReply(possible).error();
    if (!possible.ok()) continue;
    v1::QueueChange change = settled;
    change.set_visible_ms(change.at_ms() +
                          int64_t{delivery.visibility_timeout_s()} * 1'000);
    // A repeated restore changes nothing, but it waits for the journal, which
    // may not have the first one yet.
    const QueuePlace place = PlaceOf(delivery);
    const bool is_repeated = call.kind() == v1::DeliveriesCall::KIND_RESTORE &&
                             !state_.Find(place)->is_dead;
    if (!is_repeated) AddPlace(place, &change);
    state_.Apply(change);
    if (changes.empty() || changes.back().visible_ms() != change.visible_ms())
      changes.push_back(std::move(change));
    else if (!is_repeated)
      AddPlace(place, &changes.back());
  }
  if (changes.empty()) return resume(std::move(reply));
  // They are kept in order: the last one answers for all.
  for (size_t i = 0; i + 1 < changes.size(); ++i)
    Start(Write(std::move(changes[i])), [](const absl::Status&) {});
  Start(WriteAndReply(std::move(changes.back()), std::move(reply),
                      std::move(resume)));
}

absl::Status QueueKeeper::Check(const v1::DeliveriesCall& call,
                                const v1::Delivery& delivery) const {
  const QueuePlace place = PlaceOf(delivery);
  const OpenRecord* const record = state_.Find(place);
  const bool acknowledges = call.kind() == v1::DeliveriesCall::KIND_ACKNOWLEDGE;
  if (record == nullptr) {
    // Said again by somebody who did not hear the answer.
    if (acknowledges && place.counter < state_.NextOf(place.shard).value_or(0))
      return absl::OkStatus();
    return MakeError(ErrorReason::kResourceNotFound,
                     "the record is no longer in the queue: it was "
                     "acknowledged or has expired");
  }
  if (call.dead() && !record->is_dead) {
    if (call.kind() == v1::DeliveriesCall::KIND_RESTORE)
      return absl::OkStatus();
    return MakeError(ErrorReason::kResourceNotFound,
                     "the record has been restored to the queue and is no "
                     "longer a dead letter");
  }
  // The work is done, however late, even if the record is a dead letter by now.
  if (acknowledges) return absl::OkStatus();
  if (record->receives == delivery.receive())
    return CheckTotalTimeout(delivery, NowMs());
  return MakeError(
      ErrorReason::kInvalidArgument,
      "the receipt handle is out of date: the record has been received again");
}

void QueueKeeper::AnswerLate(absl::Duration now) {
  for (std::deque<Waiting>& line : waiting_) {
    std::deque<Waiting> left;
    for (Waiting& waiting : line) {
      if (has_ended_) {
        waiting.resume(QueueErrorReply(
            MakeError(ErrorReason::kNoLeader,
                      absl::StrCat("queue ", name_,
                                   " is moving to another node; retry"))));
      } else if (waiting.until <= now) {
        waiting.resume(v1::QueueReply());
      } else {
        left.push_back(std::move(waiting));
      }
    }
    line.swap(left);
  }
}

void QueueKeeper::ArmTimer(absl::Duration now) {
  absl::Duration next = absl::InfiniteDuration();
  const int64_t now_ms = NowMs();
  for (const bool dead : {false, true}) {
    if (waiting_[dead].empty()) continue;
    if (looks_up_at_ > now) next = std::min(next, looks_up_at_);
    for (const Waiting& waiting : waiting_[dead])
      next = std::min(next, waiting.until);
    if (const auto visible_ms = state_.NextVisibleMs(dead))
      next = std::min(next, now + absl::Milliseconds(*visible_ms - now_ms));
  }
  if (next >= timer_at_) return;
  timer_at_ = next;
  parts_.timers->After(next - now + kTimerSlack,
                       [weak = weak_from_this(), next] {
                         const auto self = weak.lock();
                         if (self == nullptr) return;
                         self->turns_.Take([self, next] {
                           if (self->timer_at_ != next)
                             return;  // An earlier timer has replaced it.
                           self->timer_at_ = absl::InfiniteDuration();
                           self->Serve();
                         });
                       });
}

Task<absl::Status> QueueKeeper::Write(v1::QueueChange change) {
  const auto self = shared_from_this();
  absl::Status written = co_await journal_->Append(std::move(change));
  if (!written.ok() && !has_ended_) Stop();
  co_return written;
}

Task<> QueueKeeper::WriteAndReply(v1::QueueChange change, v1::QueueReply reply,
                                  Resume<v1::QueueReply> resume) {
  const absl::Status written = co_await Write(std::move(change));
  resume(written.ok() ? std::move(reply) : QueueErrorReply(written));
}

v1::QueueChange QueueKeeper::NewChange(v1::QueueChange::Kind kind) const {
  v1::QueueChange change;
  change.set_kind(kind);
  change.set_at_ms(NowMs());
  // The cluster's clock runs late while messages are delayed, and the queue's
  // clock may have started from it then. The machine's own clock shows that.
  const int64_t wall_ms =
      absl::ToUnixMillis(Machine::Current().clock()->WallNow());
  if (wall_ms - change.at_ms() <= kClockLagMaxMs)
    change.set_clock_lag_ms(std::max<int64_t>(0, wall_ms - change.at_ms()));
  return change;
}

}  // namespace trireme
