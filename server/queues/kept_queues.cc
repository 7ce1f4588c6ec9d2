#include "server/queues/kept_queues.h"

#include <algorithm>
#include <bit>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "proto/common/backoff.h"
#include "server/base/api/await.h"
#include "server/queues/queue_steps.h"
#include "server/streams/reading/shard_extents.h"
#include "server/streams/reading/start_positions.h"
#include "storage/base/errors.h"
#include "storage/base/logging.h"
#include "storage/base/status_macros.h"
#include "storage/shards/retention.h"

namespace trireme {
namespace {

constexpr absl::Duration kLookPeriod = absl::Milliseconds(100);
// A journal begins with all that was known; it must not expire, not even while
// the whole cluster is down for as long as the stream keeps its records.
constexpr uint32_t kRetentionMarginHours = 24;

// Every failed takeover leaves a journal behind that the next one must drop.
constexpr Backoff kTakeoverBackoff(kLookPeriod, absl::Seconds(3));

absl::Status JournalDiskFull(GroupId group) {
  return MakeError(
      ErrorReason::kDiskFull,
      absl::StrCat(
          "the queue cannot record deliveries: the disks of replication group ",
          group.value(), " are full; free some space and retry"));
}

// The rows with the state that a restore has given the queue.
std::vector<std::string> RestoredStateKeys(const QueueTable& queues,
                                           const Queue& queue) {
  std::vector<std::string> keys;
  for (FoundItem& row : queues.ItemsBelow(QueueStatePrefix(queue.id)))
    keys.push_back(std::move(row.key));
  return keys;
}

// Its journal goes to another group when that one's cell is drained.
bool IsToBeTakenOver(const std::shared_ptr<QueueKeeper>& keeper, GroupId home) {
  return keeper == nullptr || keeper->has_ended() || keeper->is_old() ||
         keeper->group() != home;
}

}  // namespace

void KeptQueues::Start() {
  parts_.keeper.timers->After(kLookPeriod, [this] {
    parts_.keeper.pool->Schedule([this] {
      Look();
      Start();
    });
  });
}

void KeptQueues::Stop() {
  std::map<std::string, std::shared_ptr<QueueKeeper>> keepers;
  {
    absl::MutexLock lock(&mu_);
    stopped_ = true;
    keepers.swap(keepers_);
    meters_.clear();
  }
  for (const auto& [id, keeper] : keepers) keeper->Stop();
}

bool KeptQueues::has_stopped() const {
  absl::MutexLock lock(&mu_);
  return stopped_;
}

GroupId KeptQueues::HomeOf(const v1::QueueRow& queue) const {
  const Cells cells = parts_.keeper.catalog->cells();
  const int journals = queue.journals_size();
  if (journals > 0) {
    const GroupId group(queue.journals(journals - 1).group());
    if (!cells.IsDrained(group)) return group;
  }
  const StreamPtr stream =
      parts_.keeper.catalog->Find(StreamId(queue.stream_id()));
  if (stream == nullptr || stream->open.empty())
    return journals > 0 ? GroupId(queue.journals(journals - 1).group())
                        : kMetaGroup;
  return stream->shards[stream->open.front()].group;
}

bool KeptQueues::IsKeptHere(GroupId home) const {
  return parts_.is_alone ||
         (parts_.replicas->HasGroup(home) &&
          parts_.replicas->LeaderOf(home) == parts_.replicas->self());
}

void KeptQueues::Look() {
  std::set<std::string> there;
  for (const Queue& queue : parts_.queues->List()) {
    there.insert(queue.id);
    LookAt(queue);
  }
  std::vector<std::shared_ptr<QueueKeeper>> gone;
  {
    absl::MutexLock lock(&mu_);
    std::erase_if(failures_, [&](const auto& failure) {
      return !there.contains(failure.first);
    });
    std::erase_if(keepers_, [&](const auto& kept) {
      if (there.contains(kept.first)) return false;
      gone.push_back(kept.second);
      return true;
    });
    std::erase_if(meters_, [&](const auto& meter) {
      return !there.contains(meter.first);
    });
  }
  for (const auto& keeper : gone) keeper->Stop();
  MeasureBacklogs();
}

void KeptQueues::MeasureBacklogs() {
  std::map<std::string, std::shared_ptr<BacklogMeter>> due;
  {
    absl::MutexLock lock(&mu_);
    if (is_measuring_) return;
    due = meters_;
  }
  std::erase_if(due, [](const auto& meter) { return !meter.second->IsDue(); });
  if (due.empty()) return;
  {
    absl::MutexLock lock(&mu_);
    is_measuring_ = true;
  }
  parts_.far_pool->Schedule([this, due = std::move(due)] {
    for (const auto& [id, meter] : due) {
      std::shared_ptr<QueueKeeper> keeper = KeeperOf(id);
      if (keeper == nullptr) continue;
      trireme::Start(
          meter->Measure(std::move(keeper), BacklogMeter::Purpose::kMetrics),
          [](const absl::StatusOr<v1::MeasuredBacklog>&) {});
    }
    absl::MutexLock lock(&mu_);
    is_measuring_ = false;
  });
}

Task<v1::QueueReply> KeptQueues::ReportBacklog(
    const std::string& id, std::shared_ptr<QueueKeeper> keeper) {
  const std::shared_ptr<BacklogMeter> meter = MeterOf(id);
  if (meter == nullptr) co_return QueueErrorReply(WhyNotServed(id));
  co_await parts_.far_pool->Enter();
  absl::StatusOr<v1::MeasuredBacklog> backlog = co_await meter->Measure(
      std::move(keeper), BacklogMeter::Purpose::kRequest);
  if (!backlog.ok()) co_return QueueErrorReply(backlog.status());
  v1::QueueReply reply;
  *reply.mutable_backlog() = *std::move(backlog);
  co_return reply;
}

void KeptQueues::LookAt(const Queue& queue) {
  const GroupId home = HomeOf(queue.row);
  const std::shared_ptr<QueueKeeper> keeper = KeeperOf(queue.id);
  if (!IsKeptHere(home)) {
    if (keeper != nullptr) {
      keeper->Stop();
      Put(queue.id, nullptr);
    }
    return NoteTakeover(queue, absl::OkStatus());
  }
  const StreamPtr stream =
      parts_.keeper.catalog->Find(StreamId(queue.row.stream_id()));
  if (queue.status() == OutletStatus::kDeleting || stream == nullptr ||
      stream->status == StreamStatus::kDeleting) {
    return Do(queue, [this, queue] { Delete(queue); });
  }
  if (IsToBeTakenOver(keeper, home) ||
      queue.status() != OutletStatus::kActive) {
    if (!IsDueForTakeover(queue.id)) return;
    if (parts_.replicas->IsOutOfSpace(home))
      return NoteTakeover(queue, JournalDiskFull(home));
    return Do(queue, [this, queue, home] { TakeOver(queue, home); });
  }
  keeper->Tend(queue.row.settings());
}

bool KeptQueues::IsDueForTakeover(const std::string& id) const {
  const absl::Duration now = parts_.keeper.clock->MonotonicNow();
  absl::MutexLock lock(&mu_);
  const auto failure = failures_.find(id);
  return failure == failures_.end() || now >= failure->second.retry_at;
}

void KeptQueues::NoteTakeover(const Queue& queue, const absl::Status& outcome) {
  const absl::Duration now = parts_.keeper.clock->MonotonicNow();
  absl::MutexLock lock(&mu_);
  if (outcome.ok()) {
    failures_.erase(queue.id);
    return;
  }
  Failure& failure = failures_[queue.id];
  failure.status = outcome;
  failure.retry_at = now + kTakeoverBackoff.Delay(failure.attempts);
  if (!std::has_single_bit(++failure.attempts)) return;
  LogWarning(absl::StrCat("queue ", queue.row.name(),
                          " is not available yet: ", outcome.message()));
}

absl::Status KeptQueues::WhyNotServed(const std::string& id) const {
  absl::MutexLock lock(&mu_);
  const auto failure = failures_.find(id);
  if (failure == failures_.end()) {
    return MakeError(
        ErrorReason::kNoLeader,
        absl::StrCat("queue ", id, " is not owned by this node; retry"));
  }
  const absl::Status& why = failure->second.status;
  if (ReasonOf(why) == ErrorReason::kDiskFull) return why;
  return MakeError(
      ErrorReason::kNoLeader,
      absl::StrCat("queue ", id, " is not available yet: ", why.message()));
}

std::vector<std::string> KeptQueues::Unserved() const {
  std::vector<std::string> ids;
  absl::MutexLock lock(&mu_);
  ids.reserve(failures_.size());
  for (const auto& [id, failure] : failures_) ids.push_back(id);
  return ids;
}

void KeptQueues::Do(const Queue& queue, WorkPool::Job job) {
  {
    absl::MutexLock lock(&mu_);
    if (stopped_ || !busy_.insert(queue.id).second) return;
  }
  parts_.far_pool->Schedule(
      [this, id = queue.id, job = std::move(job)]() mutable {
        job();
        absl::MutexLock lock(&mu_);
        busy_.erase(id);
      });
}

void KeptQueues::TakeOver(const Queue& queue, GroupId home) {
  const StreamPtr stream =
      parts_.keeper.catalog->Find(StreamId(queue.row.stream_id()));
  if (stream == nullptr) return;
  std::shared_ptr<QueueKeeper> keeper = KeeperOf(queue.id);
  if (IsToBeTakenOver(keeper, home)) {
    QueueSteps steps = StepsOf(queue);
    absl::StatusOr<KeptQueue> kept = TakeQueueOver(
        &steps, parts_.replicas, queue.row,
        {home,
         std::min(stream->retention_hours() + kRetentionMarginHours,
                  kRetentionHoursMax),
         parts_.keeper.clock->WallNow(), stream.get()},
        [&] { return Begin(queue); });
    if (!kept.ok()) return NoteTakeover(queue, kept.status());
    const std::shared_ptr<QueueKeeper> former = std::move(keeper);
    keeper = std::make_shared<QueueKeeper>(parts_.keeper, queue.row,
                                           *std::move(kept));
    Put(queue.id, keeper);
    if (former != nullptr) former->Stop();
    // The journal has it now. If this fails, the next takeover removes it.
    if (auto keys = RestoredStateKeys(*parts_.queues, queue); !keys.empty()) {
      Await(parts_.queues->RemoveItems(std::move(keys), steps.NewContext()))
          .IgnoreError();
    }
  }
  NoteTakeover(queue, absl::OkStatus());
  keeper->Tend(queue.row.settings());
  if (queue.status() == OutletStatus::kActive) return;
  const int64_t start_ms = EffectiveStartMs(queue);
  // If it fails, the next look finds the queue as it is now.
  StepsOf(queue)
      .UpdateRow([&](v1::QueueRow* row) {
        if (row->status() == static_cast<uint32_t>(OutletStatus::kDeleting))
          return absl::OkStatus();
        row->set_status(static_cast<uint32_t>(OutletStatus::kActive));
        row->mutable_start()->set_timestamp_ms(start_ms);
        row->clear_start_positions();
        return absl::OkStatus();
      })
      .IgnoreError();
}

void KeptQueues::Delete(const Queue& queue) {
  const std::shared_ptr<QueueKeeper> keeper = KeeperOf(queue.id);
  if (keeper != nullptr) keeper->Stop();
  Put(queue.id, nullptr);
  QueueSteps steps = StepsOf(queue);
  const absl::Status dropped =
      DropJournals(&steps, queue.row, queue.row.journals_size());
  if (!dropped.ok()) return;  // Tried again.
  Await(parts_.queues->Remove(queue, RestoredStateKeys(*parts_.queues, queue),
                              steps.NewContext()))
      .IgnoreError();
}

QueueSteps KeptQueues::StepsOf(const Queue& queue) const {
  return {queue.id, parts_.queues, parts_.replicas, parts_.logs,
          parts_.keeper.clock};
}

int64_t KeptQueues::EffectiveStartMs(const Queue& queue) const {
  const v1::QueueStart& start = queue.row.start();
  if (queue.status() != OutletStatus::kCreating) return start.timestamp_ms();
  const auto kind = static_cast<QueueStartKind>(start.kind());
  if (kind == QueueStartKind::kLatest) return queue.row.created_ms();
  const StreamPtr stream =
      parts_.keeper.catalog->Find(StreamId(queue.row.stream_id()));
  if (stream == nullptr) return queue.row.created_ms();
  const int64_t oldest_ms =
      std::max(stream->TrimHorizonMs(parts_.keeper.clock->ExpiryNow()),
               absl::ToUnixMillis(stream->created));
  return kind == QueueStartKind::kTrimHorizon
             ? oldest_ms
             : std::max(oldest_ms, start.timestamp_ms());
}

// Shards that come later are read from their beginnings.
absl::StatusOr<QueueState> KeptQueues::Begin(const Queue& queue) const {
  const StreamPtr stream =
      parts_.keeper.catalog->Find(StreamId(queue.row.stream_id()));
  QueueState state;
  const std::vector<FoundItem> restored =
      parts_.queues->ItemsBelow(QueueStatePrefix(queue.id));
  for (const FoundItem& row : restored) {
    v1::QueueSnapshot part;
    if (!part.ParseFromString(*row.item.bytes))
      return absl::DataLossError("the restored state of the queue is corrupt");
    state.Restore(part);
  }
  if (!restored.empty()) return state;
  // One that began before, and whose journals were not in the backup, gives its
  // records again.
  const auto kind = queue.status() == OutletStatus::kCreating
                        ? static_cast<QueueStartKind>(queue.row.start().kind())
                        : QueueStartKind::kAtTimestamp;
  if (stream == nullptr) return state;
  const bool is_trimmed =
      stream->trimmed_until_ms >
      HorizonOf(stream->retention, parts_.keeper.clock->ExpiryNow());
  ShardPositions positions;
  if (kind == QueueStartKind::kLatest && queue.row.has_start_positions()) {
    positions = PositionsIn(queue.row.start_positions());
  } else if (kind != QueueStartKind::kTrimHorizon || is_trimmed) {
    RETURN_IF_ERROR(StepsOf(queue).AwaitFresh(LogsOf(*stream)));
    const absl::Time since =
        kind == QueueStartKind::kLatest
            ? EarliestCreation(queue.row.created_ms())
            : absl::FromUnixMillis(queue.row.start().timestamp_ms());
    // Records that were trimmed before the queue existed are not its loss.
    const absl::Time horizon = parts_.keeper.reader->ExpiredBefore(*stream);
    ASSIGN_OR_RETURN(positions, PositionsAt(*parts_.keeper.reader, *stream,
                                            std::max(since, horizon)));
  }
  for (const Shard& shard : stream->shards)
    state.Begin(shard.index, std::max(positions[shard.index], kFirstPosition));
  return state;
}

Task<v1::QueueReply> KeptQueues::Call(v1::QueueCall call) {
  const std::shared_ptr<QueueKeeper> keeper = KeeperOf(call.queue());
  if (keeper == nullptr || keeper->has_ended())
    co_return QueueErrorReply(WhyNotServed(call.queue()));
  if (call.has_backlog())
    co_return co_await ReportBacklog(call.queue(), keeper);
  // A write that fails would end the keeper.
  if (parts_.replicas->IsOutOfSpace(keeper->group()))
    co_return QueueErrorReply(JournalDiskFull(keeper->group()));
  if (!call.has_receive())
    co_return co_await keeper->Settle(std::move(*call.mutable_deliveries()));
  if (const auto meter = MeterOf(call.queue())) meter->NoteReceive();
  co_return co_await keeper->Receive(call.receive());
}

std::map<std::string, QueueCounts> KeptQueues::Counts() const {
  std::map<std::string, QueueCounts> counts;
  absl::MutexLock lock(&mu_);
  for (const auto& [id, keeper] : keepers_) counts[id] = keeper->counts();
  return counts;
}

std::map<std::string, v1::MeasuredBacklog> KeptQueues::Backlogs() const {
  std::map<std::string, std::shared_ptr<BacklogMeter>> meters;
  {
    absl::MutexLock lock(&mu_);
    meters = meters_;
  }
  std::map<std::string, v1::MeasuredBacklog> backlogs;
  for (const auto& [id, meter] : meters) {
    if (auto latest = meter->latest()) backlogs[id] = *std::move(latest);
  }
  return backlogs;
}

std::vector<QueueReport> KeptQueues::Reports() const {
  std::vector<QueueReport> reports;
  for (const auto& [id, backlog] : Backlogs()) {
    const std::shared_ptr<BacklogMeter> meter = MeterOf(id);
    const std::shared_ptr<QueueKeeper> keeper = KeeperOf(id);
    if (meter == nullptr || keeper == nullptr) continue;
    reports.push_back({id, backlog.waiting() + backlog.in_flight(),
                       backlog.oldest_age_ms(), backlog.is_lower_bound(),
                       backlog.in_flight() > 0 || meter->HasReceivers(),
                       keeper->HasMissed()});
  }
  return reports;
}

Task<absl::StatusOr<v1::NodeReply>> KeptQueues::Serve(v1::NodeCall call) {
  v1::QueueReply reply = co_await Call(std::move(*call.mutable_queue_call()));
  v1::NodeReply wrapped;
  *wrapped.mutable_queue_reply() = std::move(reply);
  co_return wrapped;
}

std::shared_ptr<QueueKeeper> KeptQueues::KeeperOf(const std::string& id) const {
  absl::MutexLock lock(&mu_);
  const auto found = keepers_.find(id);
  return found == keepers_.end() ? nullptr : found->second;
}

std::shared_ptr<BacklogMeter> KeptQueues::MeterOf(const std::string& id) const {
  absl::MutexLock lock(&mu_);
  const auto found = meters_.find(id);
  return found == meters_.end() ? nullptr : found->second;
}

void KeptQueues::Put(const std::string& id,
                     std::shared_ptr<QueueKeeper> keeper) {
  {
    absl::MutexLock lock(&mu_);
    if (keeper == nullptr) {
      keepers_.erase(id);
      meters_.erase(id);
      return;
    }
    if (!stopped_) {
      if (!meters_.contains(id)) {
        meters_[id] = std::make_shared<BacklogMeter>(
            keeper->stream(), parts_.logs, parts_.keeper.clock);
      }
      keepers_[id] = std::move(keeper);
      return;
    }
  }
  keeper->Stop();
}

}  // namespace trireme
