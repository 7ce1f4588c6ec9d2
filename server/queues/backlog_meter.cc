#include "server/queues/backlog_meter.h"

#include <algorithm>
#include <utility>

#include "server/base/api/await.h"
#include "server/streams/reading/shard_extents.h"
#include "storage/base/errors.h"
#include "storage/base/status_macros.h"

namespace trireme {
namespace {

constexpr absl::Duration kMeasurePeriod = absl::Seconds(2);
constexpr absl::Duration kRefreshTimeout = absl::Seconds(2);
// How much one measurement reads. The next one continues from there.
constexpr size_t kMetricsReadBytes = 8u << 20;
constexpr size_t kRequestReadBytes = 256u << 20;
// An older measurement says nothing about the present.
constexpr absl::Duration kMeasurementLife = absl::Seconds(30);
// Longer than a long poll.
constexpr absl::Duration kReceiverSilenceMax = absl::Seconds(30);

}  // namespace

// The state of one measurement.
struct BacklogMeter::Round : BacklogTally {
  StreamPtr stream;
  std::optional<int64_t> oldest_ms;

  void NoteArrival(int64_t ms) {
    oldest_ms = std::min(ms, oldest_ms.value_or(ms));
  }
};

Task<absl::StatusOr<v1::MeasuredBacklog>> BacklogMeter::Measure(
    std::shared_ptr<QueueKeeper> keeper, Purpose purpose) {
  const auto take_turn = [self = shared_from_this()](Resume<> resume) {
    self->turns_.Take(std::move(resume));
  };
  co_await Suspend(take_turn);
  co_return MeasureNow(*keeper, purpose);
}

bool BacklogMeter::IsDue() const {
  const absl::Duration now = clock_->MonotonicNow();
  absl::MutexLock lock(&mu_);
  return now >= due_at_;
}

std::optional<v1::MeasuredBacklog> BacklogMeter::latest() const {
  const absl::Duration now = clock_->MonotonicNow();
  absl::MutexLock lock(&mu_);
  if (now > due_at_ + kMeasurementLife) return std::nullopt;
  return latest_;
}

void BacklogMeter::NoteReceive() {
  const absl::Duration now = clock_->MonotonicNow();
  absl::MutexLock lock(&mu_);
  received_at_ = now;
}

bool BacklogMeter::HasReceivers() const {
  const absl::Duration now = clock_->MonotonicNow();
  absl::MutexLock lock(&mu_);
  return now - received_at_ < kReceiverSilenceMax;
}

absl::StatusOr<v1::MeasuredBacklog> BacklogMeter::MeasureNow(
    QueueKeeper& keeper, Purpose purpose) {
  Round round;
  round.stream = logs_->catalog().Find(stream_);
  if (round.stream == nullptr)
    return MakeError(ErrorReason::kNoLeader,
                     "cannot measure the queue's backlog: this node does not "
                     "know its stream");
  round.horizon_ms = round.stream->TrimHorizonMs(clock_->ExpiryNow());
  round.bytes_left =
      purpose == Purpose::kRequest ? kRequestReadBytes : kMetricsReadBytes;
  bool reads_other_cells = Refresh(purpose, &round);
  const QueueProgress progress = Await(keeper.Inspect());
  RETURN_IF_ERROR(progress.status);

  std::erase_if(shards_, [&round](const auto& shard) {
    return round.stream->FindShard(shard.first) == nullptr;
  });
  std::erase_if(oldest_open_, [&progress](const auto& shard) {
    return !progress.oldest_open.contains(shard.first);
  });
  for (const auto& [index, shard] : shards_) round.records += shard.records();
  for (const Shard& shard : round.stream->shards) {
    const bool is_here = logs_->IsHere(shard.group);
    round.is_lower_bound |= logs_->replicas()->IsStale(shard.group);
    if (!is_here && !reads_other_cells) continue;
    const auto position = progress.positions.find(shard.index);
    absl::Status status = Count(
        shard, position == progress.positions.end() ? 0 : position->second,
        &round);
    const auto open = progress.oldest_open.find(shard.index);
    if (status.ok() && open != progress.oldest_open.end())
      status = FindArrival(shard, open->second, &round);
    if (status.ok()) continue;
    // Each further read of a cell that is down would wait for its timeout.
    if (!is_here) reads_other_cells = false;
    round.is_lower_bound = true;
  }

  v1::MeasuredBacklog backlog;
  backlog.set_waiting(round.records + progress.counts.to_give_again);
  backlog.set_is_lower_bound(round.is_lower_bound);
  backlog.set_in_flight(progress.counts.in_flight);
  backlog.set_dead(progress.counts.dead);
  backlog.set_missed(progress.counts.missed);
  if (round.oldest_ms.has_value()) {
    backlog.set_oldest_age_ms(std::max<int64_t>(
        1, absl::ToUnixMillis(clock_->WallNow()) - *round.oldest_ms));
  }
  const absl::Duration now = clock_->MonotonicNow();
  absl::MutexLock lock(&mu_);
  latest_ = backlog;
  due_at_ = round.bytes_left == 0 ? now : now + kMeasurePeriod;
  return backlog;
}

bool BacklogMeter::Refresh(Purpose purpose, Round* round) const {
  std::vector<LogPlace> places;
  for (const Shard& shard : round->stream->shards) {
    for (const Extent& extent : LiveExtents(shard, round->horizon_ms)) {
      if (purpose == Purpose::kRequest || !logs_->IsHere(extent.group))
        places.push_back({extent.group, {stream_, extent.log}});
    }
  }
  if (places.empty()) return true;
  const absl::Status fresh =
      Await(logs_->AwaitFresh(places, RequestContext(clock_, kRefreshTimeout)));
  round->is_lower_bound = !fresh.ok();
  return fresh.ok();
}

absl::Status BacklogMeter::Count(const Shard& shard, Counter position,
                                 Round* round) {
  ShardBacklog& backlog = shards_[shard.index];
  absl::Status status = backlog.Update(*logs_, stream_, shard, position, round);
  if (const auto ms = backlog.oldest_arrival_ms()) round->NoteArrival(*ms);
  return status;
}

absl::Status BacklogMeter::FindArrival(const Shard& shard, Counter counter,
                                       Round* round) {
  Arrival& known = oldest_open_[shard.index];
  if (known.counter != counter) {
    ASSIGN_OR_RETURN(
        const std::vector<BlockSpan> blocks,
        ReadBlockSpans(*logs_, stream_, shard, counter, 1, round->horizon_ms));
    // The record has expired and is about to be removed, or this replica lags.
    if (blocks.empty() || blocks.front().first > counter)
      return absl::OkStatus();
    known = {counter, blocks.front().first_arrival_ms};
  }
  round->NoteArrival(known.ms);
  return absl::OkStatus();
}

}  // namespace trireme
