#include "server/delivery/channels/channel_runner.h"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "proto/common/text/utf8.h"
#include "server/base/api/await.h"
#include "server/delivery/channels/channel_positions.h"
#include "storage/base/logging.h"
#include "storage/base/status_macros.h"

namespace trireme {
namespace {

// While the stream of a delivery stream is created or deleted.
constexpr absl::Duration kShortStepPeriod = absl::Milliseconds(50);

// It moves no position back.
PositionChanges StartingAt(const ShardPositions& start) {
  PositionChanges changes;
  for (const auto& [shard, first] : start) {
    changes.emplace_back(shard, [first = first](v1::ChannelPositionRow* row) {
      row->set_next(std::max<Counter>(row->next(), first));
    });
  }
  return changes;
}

}  // namespace

ChannelRunner::ChannelRunner(
    const DeliveryParts* parts, WorkPool* pool, const Channel& channel,
    std::function<std::shared_ptr<const LogLoads>()> loads)
    : parts_(*parts),
      pool_(pool),
      id_(channel.id),
      stream_id_(channel.row.stream_id()),
      loads_(std::move(loads)),
      delivery_(parts, channel),
      source_backup_(parts, channel.SourceBackup()) {}

ChannelRunner::~ChannelRunner() { Cancel(); }

void ChannelRunner::Cancel() {
  is_cancelled_ = true;
  delivery_.Cancel();
  source_backup_.Cancel();
}

bool ChannelRunner::is_running() const {
  return wakes_ > 0 || redelivery_.is_running() || delivery_.has_workers() ||
         source_backup_.has_workers();
}

void ChannelRunner::Join() {
  redelivery_.Join();
  for (ChannelDelivery* const delivery : {&delivery_, &source_backup_}) {
    delivery->Pause();
    delivery->Join();
  }
}

DeliveryCounts ChannelRunner::counts() const {
  DeliveryCounts counts = delivery_.counts();
  const DeliveryCounts backup = source_backup_.counts();
  counts.expired += backup.expired;
  if (!has_source_backup_) return counts;
  counts.waiting = std::max(counts.waiting, backup.waiting);
  counts.behind = std::max(counts.behind, backup.behind);
  counts.is_failing = counts.is_failing || backup.is_failing;
  return counts;
}

void ChannelRunner::Wake() {
  if (!is_cancelled_ && wakes_++ == 0)
    pool_->Schedule([self = shared_from_this()] { self->RunStep(); });
}

std::function<void()> ChannelRunner::Waker() {
  return [weak = weak_from_this()] {
    if (const auto self = weak.lock()) self->Wake();
  };
}

void ChannelRunner::RunStep() {
  const int wakes = wakes_;
  const Next next = Step();
  is_idle_ = next == Next::kAfterAChange;
  if (next == Next::kSoon && !has_timer_.exchange(true)) {
    parts_.timers->After(kShortStepPeriod, [weak = weak_from_this()] {
      const auto self = weak.lock();
      if (self == nullptr) return;
      self->has_timer_ = false;
      self->Wake();
    });
  }
  if (wakes_.fetch_sub(wakes) > wakes)
    pool_->Schedule([self = shared_from_this()] { self->RunStep(); });
}

// The next step retries whatever fails here.
ChannelRunner::Next ChannelRunner::Step() {
  const std::optional<Channel> channel = parts_.channels->Find(id_);
  const StreamPtr stream = parts_.catalog->Find(stream_id_);
  const bool is_gone = is_cancelled_ || !channel ||
                       channel->row.stream_id() != stream_id_.value();
  if (const std::optional<Next> next =
          is_gone ? Next::kInASecond : Manage(*channel, stream.get())) {
    delivery_.Pause();
    source_backup_.Pause();
    return *next;
  }
  bool is_busy = channel->status() != OutletStatus::kActive ||
                 channel->row.redelivery().running();
  is_busy |= delivery_.Step(*channel, *stream, *loads_(), Waker());
  has_source_backup_ = channel->has_source_backup();
  if (has_source_backup_) {
    is_busy |= source_backup_.Step(channel->SourceBackup(), *stream, *loads_(),
                                   Waker());
  } else {
    source_backup_.Pause();
  }
  return is_busy ? Next::kInASecond : Next::kAfterAChange;
}

std::optional<ChannelRunner::Next> ChannelRunner::Manage(const Channel& channel,
                                                         const Stream* stream) {
  const bool leads = parts_.Leads(kMetaGroup);
  const bool is_deleted = channel.status() == OutletStatus::kDeleting;
  if (!is_deleted && channel.is_direct_put() && stream_id_ == StreamId())
    return leads ? AttachStream(channel) : Next::kInASecond;
  if (is_deleted || stream == nullptr ||
      stream->status == StreamStatus::kDeleting)
    return leads ? Remove(channel) : Next::kInASecond;
  if (leads && channel.status() != OutletStatus::kActive)
    Activate(channel, *stream).IgnoreError();
  if (channel.status() == OutletStatus::kCreating) return Next::kInASecond;
  if (channel.awaits_source_backup()) {
    if (leads) StartSourceBackup(channel).IgnoreError();
    return Next::kInASecond;
  }
  if (!leads) return std::nullopt;
  if (channel.row.redelivery().running()) StartRedelivery();
  const ChannelPositions positions(parts_.tables);
  positions.FoldExpired(channel, *stream).IgnoreError();
  positions.FoldExpired(channel.SourceBackup(), *stream).IgnoreError();
  return std::nullopt;
}

// The stream goes first. Until it is gone, a node that lags could accept puts
// into it for a new delivery stream of the same name.
ChannelRunner::Next ChannelRunner::Remove(const Channel& channel) {
  if (channel.is_direct_put()) {
    const absl::StatusOr<bool> is_gone = parts_.delete_stream(channel);
    if (!is_gone.ok()) return ReportProblem(channel, is_gone.status());
    if (!*is_gone) return Next::kSoon;
  }
  Await(parts_.channels->Remove(channel,
                                ChannelPositions(parts_.tables).KeysOf(channel),
                                parts_.Context()))
      .IgnoreError();
  return Next::kInASecond;
}

// The stream is empty, so no shard needs a start position.
ChannelRunner::Next ChannelRunner::AttachStream(const Channel& channel) {
  const absl::StatusOr<StreamId> stream = parts_.create_stream(channel);
  if (!stream.ok()) return ReportProblem(channel, stream.status());
  if (*stream == StreamId()) return Next::kSoon;
  const auto attach = [id = stream->value()](v1::ChannelRow* row) {
    if (row->stream_id() != 0) return absl::OkStatus();
    row->set_stream_id(id);
    if (row->status() != static_cast<uint32_t>(OutletStatus::kDeleting))
      row->set_status(static_cast<uint32_t>(OutletStatus::kActive));
    v1::FirehoseRow& firehose = *row->mutable_firehose();
    firehose.set_is_backup_started(firehose.has_source_backup());
    firehose.clear_problem();
    return absl::OkStatus();
  };
  parts_.Update(id_, attach).IgnoreError();
  return Next::kInASecond;
}

ChannelRunner::Next ChannelRunner::ReportProblem(const Channel& channel,
                                                 const absl::Status& failure) {
  const std::string problem = ToUtf8(failure.message());
  if (problem == channel.row.firehose().problem()) return Next::kInASecond;
  LogWarning(absl::StrCat(LogNameOf(channel), " is waiting: ", problem));
  const auto report = [problem](v1::ChannelRow* row) {
    row->mutable_firehose()->set_problem(problem);
    return absl::OkStatus();
  };
  parts_.Update(id_, report).IgnoreError();
  return Next::kInASecond;
}

// The backup begins with the records that are not delivered yet.
absl::Status ChannelRunner::StartSourceBackup(const Channel& channel) {
  RETURN_IF_ERROR(parts_.Refresh());
  const ChannelPositions positions(parts_.tables);
  const PositionRows rows = positions.All(channel);
  // Another leader may have started it. The positions have then moved on, and
  // the backup must not follow them.
  const std::optional<Channel> current = parts_.channels->Find(id_);
  if (!current || !current->awaits_source_backup()) return absl::OkStatus();
  ShardPositions start;
  for (const auto& [shard, row] : rows) start[shard] = row.next();
  RETURN_IF_ERROR(positions.Change(channel.SourceBackup(), StartingAt(start)));
  return parts_.Update(id_, [](v1::ChannelRow* row) {
    v1::FirehoseRow& firehose = *row->mutable_firehose();
    firehose.set_is_backup_started(firehose.has_source_backup());
    return absl::OkStatus();
  });
}

absl::Status ChannelRunner::Activate(const Channel& channel,
                                     const Stream& stream) {
  if (channel.status() == OutletStatus::kCreating) {
    ASSIGN_OR_RETURN(const ShardPositions start, StartOf(channel, stream));
    RETURN_IF_ERROR(
        ChannelPositions(parts_.tables).Change(channel, StartingAt(start)));
  }
  return parts_.Update(id_, [](v1::ChannelRow* row) {
    if (row->status() != static_cast<uint32_t>(OutletStatus::kDeleting))
      row->set_status(static_cast<uint32_t>(OutletStatus::kActive));
    row->clear_start_positions();
    return absl::OkStatus();
  });
}

// Shards that come later are delivered from their start.
absl::StatusOr<ShardPositions> ChannelRunner::StartOf(
    const Channel& channel, const Stream& stream) const {
  const v1::ChannelRow& row = channel.row;
  if (row.has_start_positions()) return PositionsIn(row.start_positions());
  if (!row.has_start_ms())
    return PositionsAt(*parts_.reader, stream,
                       EarliestCreation(row.created_ms()));
  // Records that had expired before the channel existed are not its loss.
  const ExpiryTime now = parts_.clock->ExpiryNow();
  const int64_t horizon_ms = stream.TrimHorizonMs(
      now.After(absl::Milliseconds(row.created_ms() - now.now_ms())));
  return PositionsAt(
      *parts_.reader, stream,
      absl::FromUnixMillis(std::max<int64_t>(row.start_ms(), horizon_ms)));
}

void ChannelRunner::StartRedelivery() {
  const auto publish = [this](const v1::RedeliveryRow& progress) {
    if (!parts_.Leads(kMetaGroup))
      return absl::AbortedError("another node leads the meta group");
    return parts_.Update(id_, [progress](v1::ChannelRow* row) {
      *row->mutable_redelivery() = progress;
      return absl::OkStatus();
    });
  };
  redelivery_.Start("redeliver", [this, publish] {
    // The row that the step saw may be older than the end of the last run.
    if (!parts_.Refresh().ok()) return;
    const std::optional<Channel> current = parts_.channels->Find(id_);
    const StreamPtr stream = parts_.catalog->Find(stream_id_);
    if (current && current->row.redelivery().running() && stream != nullptr)
      delivery_.Redeliver(*current, *stream, publish);
  });
}

}  // namespace trireme
