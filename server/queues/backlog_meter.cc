#include "server/queues/backlog_meter.h"

#include <algorithm>
#include <utility>

#include "server/api/await.h"
#include "server/reading/shard_extents.h"
#include "storage/base/errors.h"
#include "storage/base/status_macros.h"
#include "storage/shards/retention.h"

namespace trireme {
namespace {

constexpr absl::Duration kMeasurePeriod = absl::Seconds(2);
constexpr absl::Duration kRefreshTimeout = absl::Seconds(2);
// How much one measurement reads. The next one continues from there.
constexpr size_t kMetricsReadBytes = 8u << 20;
constexpr size_t kRequestReadBytes = 256u << 20;
constexpr size_t kCountStepBytes = 1u << 20;

// The extents that may still have unexpired records.
std::vector<Extent> LiveExtents(const Shard& shard, int64_t horizon_ms) {
  std::vector<Extent> extents;
  for (const Extent& extent : shard.earlier) {
    if (extent.closed_s != 0 && !EndedBefore(horizon_ms, extent.closed_s))
      extents.push_back(extent);
  }
  extents.push_back(shard.NewestExtent());
  return extents;
}

}  // namespace

// The state of one measurement.
struct BacklogMeter::Round {
  StreamPtr stream;
  int64_t horizon_ms = 0;
  size_t bytes_left = 0;
  uint64_t undelivered = 0;  // Of all shards, as counted so far.
  std::optional<int64_t> oldest_ms;
  bool is_lower_bound = false;

  void NoteArrival(int64_t ms) {
    oldest_ms = std::min(ms, oldest_ms.value_or(ms));
  }
};

void BacklogMeter::Measure(std::shared_ptr<QueueKeeper> keeper, Purpose purpose,
                           Done done) {
  turns_.Take([self = shared_from_this(), keeper = std::move(keeper), purpose,
               done = std::move(done)]() mutable {
    done(self->MeasureNow(*keeper, purpose));
  });
}

bool BacklogMeter::IsDue() const {
  const absl::Duration now = clock_->MonotonicNow();
  absl::MutexLock lock(&mu_);
  return now >= due_at_;
}

std::optional<v1::MeasuredBacklog> BacklogMeter::latest() const {
  absl::MutexLock lock(&mu_);
  return latest_;
}

absl::StatusOr<v1::MeasuredBacklog> BacklogMeter::MeasureNow(
    QueueKeeper& keeper, Purpose purpose) {
  Round round;
  round.stream = logs_->catalog().Find(stream_);
  if (round.stream == nullptr)
    return MakeError(ErrorReason::kNoLeader,
                     "cannot measure the queue's backlog: this node does not "
                     "know its stream");
  round.horizon_ms = round.stream->TrimHorizonMs(clock_->WallNow());
  round.bytes_left =
      purpose == Purpose::kRequest ? kRequestReadBytes : kMetricsReadBytes;
  bool reads_other_cells = Refresh(purpose, &round);
  const auto progress =
      Await<QueueProgress>([&](auto done) { keeper.Inspect(std::move(done)); });
  RETURN_IF_ERROR(progress.status);

  std::erase_if(shards_, [&round](const auto& shard) {
    return round.stream->FindShard(shard.first) == nullptr;
  });
  std::erase_if(oldest_open_, [&progress](const auto& shard) {
    return !progress.oldest_open.contains(shard.first);
  });
  for (const auto& [index, shard] : shards_)
    round.undelivered += shard.records();
  for (const Shard& shard : round.stream->shards) {
    const bool is_here = logs_->IsHere(shard.group);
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
  backlog.set_waiting(round.undelivered + progress.counts.to_give_again);
  backlog.set_is_lower_bound(round.is_lower_bound);
  backlog.set_in_flight(progress.counts.in_flight);
  backlog.set_dead(progress.counts.dead);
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
  const auto fresh = Await<absl::Status>([&](auto done) {
    logs_->AwaitFresh(places, kRefreshTimeout, std::move(done));
  });
  round->is_lower_bound = !fresh.ok();
  return fresh.ok();
}

absl::Status BacklogMeter::Count(const Shard& shard, Counter position,
                                 Round* round) {
  const auto read = [&](Counter from, size_t bytes_max) {
    return Read(shard, from, bytes_max, round->horizon_ms);
  };
  ShardBacklog& backlog = shards_[shard.index];
  round->undelivered -= backlog.records();
  absl::Status status = backlog.Trim(position, round->horizon_ms, read);
  const Counter end = StateOfShard(*logs_, stream_, shard).next;
  while (status.ok() && backlog.counted_to() < end) {
    const bool must_stop =
        round->bytes_left == 0 ||
        round->undelivered + backlog.records() >= kQueueBacklogCountMax;
    // The first block is read in any case, because it gives the age.
    if (must_stop && backlog.records() > 0) {
      round->is_lower_bound = true;
      break;
    }
    const absl::StatusOr<size_t> bytes =
        backlog.Extend(must_stop ? 1 : kCountStepBytes, read);
    status = bytes.status();
    if (bytes.value_or(0) == 0) break;
    round->bytes_left -= std::min(round->bytes_left, *bytes);
  }
  round->undelivered += backlog.records();
  if (const auto ms = backlog.oldest_arrival_ms()) round->NoteArrival(*ms);
  return status;
}

absl::Status BacklogMeter::FindArrival(const Shard& shard, Counter counter,
                                       Round* round) {
  Arrival& known = oldest_open_[shard.index];
  if (known.counter != counter) {
    ASSIGN_OR_RETURN(const std::vector<BlockSpan> blocks,
                     Read(shard, counter, 1, round->horizon_ms));
    // The record has expired and is about to be removed, or this replica lags.
    if (blocks.empty() || blocks.front().first > counter)
      return absl::OkStatus();
    known = {counter, blocks.front().first_arrival_ms};
  }
  round->NoteArrival(known.ms);
  return absl::OkStatus();
}

absl::StatusOr<std::vector<BlockSpan>> BacklogMeter::Read(
    const Shard& shard, Counter from, size_t bytes_max,
    int64_t horizon_ms) const {
  std::vector<BlockSpan> blocks;
  for (const Extent& extent : LiveExtents(shard, horizon_ms)) {
    if (extent.end != 0 && from >= extent.end) continue;
    const auto take = [&](const BlockView& block) -> absl::StatusOr<bool> {
      const Counter first = extent.InShard(block.id.first);
      blocks.push_back({first, first + block.record_count, block.record_count,
                        block.batch.size(), block.arrival_ms,
                        block.arrival_ms});
      return true;
    };
    ShardState state;
    for (bool is_whole = false; !is_whole;) {
      blocks.clear();
      ASSIGN_OR_RETURN(is_whole,
                       logs_->TryRead({extent.group, {stream_, extent.log}},
                                      extent.InLog(from), bytes_max, horizon_ms,
                                      take, &state));
    }
    // Until this replica has the extent's seal, it may lack some of its
    // records, and counting the next extent would skip them for good.
    if (!blocks.empty() || !state.end.has_value()) break;
  }
  return blocks;
}

}  // namespace trireme
