#include "server/delivery/channels/channel_delivery.h"

#include <algorithm>
#include <atomic>
#include <memory>
#include <optional>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "proto/common/text/utf8.h"
#include "server/base/encryption/data_keys.h"
#include "storage/base/errors.h"
#include "storage/base/logging.h"
#include "storage/base/status_macros.h"

namespace trireme {
namespace {

// A channel that is later than this says so in its status.
constexpr absl::Duration kBehindReported = absl::Seconds(30);
constexpr absl::Duration kCountPeriod = absl::Seconds(2);
constexpr int64_t kCountedBytesPerPeriod = 128 << 20;
constexpr absl::Duration kStorePause = absl::Seconds(1);
constexpr absl::Duration kFailedBatchShown = absl::Minutes(15);
constexpr size_t kProblemBytesMax = 1'000;
// An idle channel takes no steps, and the load says nothing about that time.
constexpr absl::Duration kLoadPeriodMax = absl::Seconds(3);

absl::StatusOr<std::string> SwapColumns(const DeliveryParts& parts,
                                        const std::string& id,
                                        const std::string& key_template,
                                        const std::string& expected,
                                        const std::string& grown) {
  const auto stored = std::make_shared<std::string>();
  RETURN_IF_ERROR(parts.Update(id, [=](v1::ChannelRow* row) {
    // The columns may have other types than the files in the batch's directory.
    if (row->destination().key_template() != key_template)
      return absl::CancelledError("the channel has a new key template");
    if (row->columns() == expected) row->set_columns(grown);
    *stored = row->columns();
    return absl::OkStatus();
  }));
  return *stored;
}

// Whoever reads the log may not be allowed to read the records.
void LogOutput(const DeliveryParts& parts, StreamId stream,
               const std::string& name,
               const std::shared_ptr<std::atomic<bool>>& has_withheld,
               absl::string_view source, absl::string_view text) {
  if (parts.keys != nullptr && parts.keys->HasKeys(stream)) {
    if (has_withheld->exchange(true)) return;
    text = "its output is not logged, because the stream is encrypted";
  }
  LogInfo(absl::StrCat(name, ", ", source, ": ", ToUtf8(text)));
}

const v1::ChannelPositionRow& PositionIn(const PositionRows& rows,
                                         ShardIndex shard) {
  const auto found = rows.find(shard);
  return found == rows.end() ? v1::ChannelPositionRow::default_instance()
                             : found->second;
}

PositionChange SetProblem(std::string problem) {
  return [problem = std::move(problem)](v1::ChannelPositionRow* row) {
    row->set_problem(problem);
  };
}

}  // namespace

ChannelDelivery::ChannelDelivery(const DeliveryParts* parts,
                                 const Channel& channel)
    : parts_(*parts),
      id_(channel.id),
      stream_id_(channel.row.stream_id()),
      is_source_backup_(channel.is_source_backup),
      positions_(parts->tables),
      tools_{.places = parts->places,
             .makes_buckets = parts->is_alone,
             .tables = parts->tables,
             .stops = [this] { return is_cancelled_.load(); },
             .report =
                 [this](absl::string_view problem) { health_.Report(problem); },
             .keys = parts->keys},
      memory_(parts->memory),
      last_step_(parts->clock->MonotonicNow()) {}

ChannelDelivery::~ChannelDelivery() { Cancel(); }

void ChannelDelivery::Cancel() {
  is_cancelled_ = true;
  cancelled_.Set();
}

void ChannelDelivery::Join() {
  for (BackgroundJob& worker : workers_) worker.Join();
}

DeliveryCounts ChannelDelivery::counts() const {
  const absl::MutexLock lock(&mu_);
  return counts_;
}

size_t ChannelDelivery::CountWorkers() const {
  return static_cast<size_t>(
      absl::c_count_if(workers_, std::mem_fn(&BackgroundJob::is_running)));
}

bool ChannelDelivery::Step(const Channel& channel, const Stream& stream,
                           const LogLoads& loads, std::function<void()> wake) {
  const bool had_workers = has_workers();
  const PositionRows positions = positions_.All(channel);
  const std::set<ShardIndex> shards = Survey(channel, stream, positions);
  if (is_cancelled_) return true;
  has_shards_ = !shards.empty();
  handlers_.Adjust(shards.size(), parts_.clock->MonotonicNow());
  FindDue(channel, stream, loads, shards);
  StartWorker(std::move(wake));
  const absl::Status published = Publish(channel, stream, positions);
  CountBacklog(channel, stream, positions, shards);
  return had_workers || !shards.empty() || !published.ok();
}

// Returns the shards of this node that have undelivered records.
std::set<ShardIndex> ChannelDelivery::Survey(const Channel& channel,
                                             const Stream& stream,
                                             const PositionRows& positions) {
  const ShardFeed feed(parts_.reader, &stream, parts_.clock);
  const ExpiryTime now = parts_.clock->ExpiryNow();
  std::set<ShardIndex> shards;
  PositionChanges skips;
  ShardProgress skipped{.backlog = BacklogCount({})};
  for (const Shard& shard : stream.shards) {
    if (is_cancelled_ || !parts_.Leads(shard.NewestExtent().group)) continue;
    const v1::ChannelPositionRow& position = PositionIn(positions, shard.index);
    if (position.next() >= parts_.reader->StateOf(stream, shard).next) continue;
    shards.insert(shard.index);
    const std::optional<WaitingShard> known = waiting_.Find(shard.index);
    const bool is_current = known && known->position >= position.next() &&
                            known->arrival_ms >= stream.TrimHorizonMs(now);
    if (is_current || waiting_.IsClaimed(shard.index)) continue;
    FedShard peeked = feed.Peek(shard, position, known ? &*known : nullptr);
    if (peeked.rest) waiting_.Put(*std::move(peeked.rest));
    if (peeked.progress.next == position.next()) continue;
    skipped.expired += peeked.progress.expired;
    skips.emplace_back(shard.index,
                       ChangeFor(std::move(peeked.progress), now.now()));
  }
  waiting_.KeepOnly(shards);
  // After an error, the next survey finds the same.
  if (positions_.Change(channel, skips).ok()) AddToCounts(skipped);
  return shards;
}

void ChannelDelivery::FindDue(const Channel& channel, const Stream& stream,
                              const LogLoads& loads,
                              const std::set<ShardIndex>& shards) {
  const absl::Duration now = parts_.clock->MonotonicNow();
  const double seconds = absl::ToDoubleSeconds(
      std::min(now - std::exchange(last_step_, now), kLoadPeriodMax));
  for (const Shard& shard : stream.shards) {
    const auto load = loads.find(ShardKey{stream.id, shard.NewestExtent().log});
    if (load != loads.end() && shards.contains(shard.index))
      bytes_not_due_ += load->second * seconds;
  }
  const absl::Duration age = now - waiting_.Summarize(now).not_due_since;
  // Records must not expire or be dropped while they wait for the freshness.
  const ExpiryTime time(parts_.clock->WallNow());
  const absl::Duration kept =
      absl::Milliseconds(time.now_ms() - stream.TrimHorizonMs(time));
  if (age >= std::min(channel.freshness(), kept / 4) ||
      IsDueBySize(channel, stream)) {
    waiting_.MakeAllDue();
    bytes_not_due_ = 0;
  }
}

void ChannelDelivery::StartWorker(std::function<void()> wake) {
  const absl::Duration now = parts_.clock->MonotonicNow();
  // One a step, so the second starts only if the first leaves shards waiting.
  // It would not help a channel that fails.
  const size_t allowed = health_.problem().empty() ? kWorkersMax : 1;
  if (!health_.MayTry(now) || !waiting_.Summarize(now).can_claim ||
      CountWorkers() >= allowed)
    return Pause();
  if (next_ticket_.share == nullptr)
    next_ticket_ = memory_.Request(std::move(wake));
  if (!next_ticket_.share->is_granted()) return;
  absl::c_find_if_not(workers_, std::mem_fn(&BackgroundJob::is_running))
      ->Start("deliver",
              [this, ticket = std::exchange(next_ticket_, {})]() mutable {
                Work(std::move(ticket));
              });
}

bool ChannelDelivery::IsDueBySize(const Channel& channel,
                                  const Stream& stream) {
  const uint64_t usual = channel.firehose() == nullptr
                             ? kBatchBytesMax
                             : channel.firehose()->buffer_bytes();
  const uint64_t bytes = stream.drops_oldest()
                             ? std::min(usual, stream.size_limit_bytes / 8)
                             : usual;
  // The estimate is cheaper, but it notices a burst seconds late.
  if (channel.firehose() == nullptr && bytes == usual)
    return bytes_not_due_ >= kBatchBytesMax;
  return buffer_.Reaches(bytes, waiting_.NotDue(), stream,
                         ShardFeed(parts_.reader, &stream, parts_.clock));
}

// One shard's row carries this node's problem, which DescribeChannel reads.
absl::Status ChannelDelivery::Publish(const Channel& channel,
                                      const Stream& stream,
                                      const PositionRows& positions) {
  const absl::Duration now = parts_.clock->MonotonicNow();
  const WaitingShards::Summary summary = waiting_.Summarize(now);
  if (!summary.oldest) health_.Report("");
  std::string problem = health_.problem();
  if (problem.empty() && summary.troubled) problem = summary.troubled->problem;
  const absl::Duration waiting =
      summary.oldest ? now - summary.oldest->since : absl::ZeroDuration();
  const absl::Duration behind =
      std::max(waiting - channel.freshness(), absl::ZeroDuration());
  std::optional<FailedBatch> failed;
  {
    const absl::MutexLock lock(&mu_);
    if (failed_batch_ && now < failed_batch_->shown_until)
      failed = failed_batch_;
    counts_.waiting = waiting;
    counts_.behind = behind;
    counts_.is_failing = !problem.empty();
  }
  if (std::exchange(logged_problem_, problem) != problem && !problem.empty()) {
    LogWarning(
        absl::StrCat(LogNameOf(channel), " cannot deliver yet: ", problem));
  }
  std::optional<ShardIndex> carrier;
  if (summary.oldest) carrier = summary.oldest->index;
  if (problem.empty() && failed) {
    problem = failed->reason;
    carrier = carrier.value_or(failed->shard);
  }
  // A handler or an endpoint may be missing on one node only.
  if (!problem.empty() && channel.firehose() != nullptr && !parts_.is_alone)
    problem =
        absl::StrCat("node ", parts_.replicas->self().value(), ": ", problem);
  problem = std::string(Utf8Prefix(ToUtf8(problem), kProblemBytesMax));
  if (behind > kBehindReported) {
    absl::StrAppend(
        &problem, problem.empty() ? "" : "; ", kDeliveryIsBehind,
        ": the oldest undelivered record arrived at ",
        absl::FormatTime("%Y-%m-%d %H:%M UTC",
                         absl::FromUnixMillis(summary.oldest->arrival_ms),
                         absl::UTCTimeZone()),
        next_ticket_.share == nullptr
            ? ""
            : "; the channel is waiting for the node's `memory`");
  }
  PositionChanges changes;
  for (const Shard& shard : stream.shards) {
    const bool carries = carrier == shard.index;
    const absl::string_view wanted = carries ? problem : absl::string_view();
    if (PositionIn(positions, shard.index).problem() != wanted &&
        parts_.Leads(shard.NewestExtent().group))
      changes.emplace_back(shard.index, SetProblem(std::string(wanted)));
  }
  return positions_.Change(channel, changes);
}

// Counting reads the backlog a second time. That would slow down a channel that
// is catching up, so it is done only if records are in danger.
void ChannelDelivery::CountBacklog(const Channel& channel, const Stream& stream,
                                   const PositionRows& positions,
                                   const std::set<ShardIndex>& shards) {
  const DeliveryCounts current = counts();
  const absl::Duration now = parts_.clock->MonotonicNow();
  const bool is_in_danger =
      current.is_failing || current.waiting > stream.retention / 2;
  if (!is_in_danger || now < next_count_) return;
  next_count_ = now + kCountPeriod;
  const ShardFeed feed(parts_.reader, &stream, parts_.clock);
  int64_t bytes_left = kCountedBytesPerPeriod;
  PositionChanges changes;
  for (const ShardIndex index : shards) {
    if (is_cancelled_) return;
    const v1::ChannelPositionRow& position = PositionIn(positions, index);
    const BacklogCount count =
        feed.Count(*stream.FindShard(index), position, &bytes_left);
    if (count.end() == BacklogCount(position).end()) continue;
    changes.emplace_back(
        index, [count, from = position.next()](v1::ChannelPositionRow* row) {
          if (row->next() == from) count.StoreIn(row);
        });
  }
  positions_.Change(channel, changes).IgnoreError();  // They are counted again.
}

// A batch that must wait for memory is left to the next step.
void ChannelDelivery::Work(ChannelMemory::Ticket ticket) {
  Clock& clock = *parts_.clock;
  do {
    std::vector<WaitingShard> claimed;
    const absl::StatusOr<bool> had_work =
        DeliverBatch(std::move(ticket), &claimed);
    if (!had_work.ok() && !IsWaitingForMemory(had_work.status()))
      health_.Failed(clock.MonotonicNow(), had_work.status());
    if (!had_work.value_or(false)) {
      for (WaitingShard& shard : claimed) waiting_.Return(std::move(shard));
      return;
    }
    if (is_cancelled_ || !health_.MayTry(clock.MonotonicNow()) ||
        !waiting_.Summarize(clock.MonotonicNow()).can_claim)
      return;
    ticket = memory_.Request(/*on_granted=*/nullptr);
  } while (ticket.share->is_granted());
}

DeliveryTools ChannelDelivery::ToolsFor(const Channel& channel) const {
  DeliveryTools tools = tools_;
  tools.log_output = std::bind_front(LogOutput, std::cref(parts_), stream_id_,
                                     LogNameOf(channel),
                                     std::make_shared<std::atomic<bool>>());
  tools.swap_columns =
      std::bind_front(SwapColumns, std::cref(parts_), id_,
                      channel.row.destination().key_template());
  return tools;
}

void ChannelDelivery::Redeliver(const Channel& channel, const Stream& stream,
                                const Redelivery::Publish& publish) {
  Redelivery({channel, stream.name, stream.retention, ToolsFor(channel),
              health_.NextPrecautions(), &handlers_, &memory_})
      .Run(publish);
}

// Nothing if there is no longer anything to deliver, or not yet.
std::optional<Channel> ChannelDelivery::CurrentChannel() const {
  std::optional<Channel> channel = parts_.channels->Find(id_);
  if (!channel || channel->status() == OutletStatus::kDeleting ||
      channel->row.stream_id() != stream_id_.value() ||
      channel->awaits_source_backup() ||
      (is_source_backup_ && !channel->has_source_backup()))
    return std::nullopt;
  channel->is_source_backup = is_source_backup_;
  return channel;
}

absl::Status ChannelDelivery::FillBatch(const Stream& stream,
                                        const DeliveryTools& tools,
                                        DeliveryBatch* batch,
                                        std::vector<WaitingShard>* claimed,
                                        std::vector<FedShard>* fed) {
  const ShardFeed feed(parts_.reader, &stream, parts_.clock);
  const auto takes = [&](int64_t arrival_ms) {
    return batch->Takes(arrival_ms);
  };
  while (auto next = waiting_.Claim(parts_.clock->MonotonicNow(), takes)) {
    const Shard* const shard = stream.FindShard(next->index);
    if (shard == nullptr || !parts_.Leads(shard->NewestExtent().group)) {
      waiting_.Finish(next->index, next->position);
      continue;
    }
    claimed->push_back(*std::move(next));
    ASSIGN_OR_RETURN(
        FedShard one,
        feed.Feed(*shard, positions_.Get(batch->channel(), shard->index),
                  claimed->back(), tools, batch));
    fed->push_back(std::move(one));
  }
  return absl::OkStatus();
}

absl::StatusOr<bool> ChannelDelivery::DeliverBatch(
    ChannelMemory::Ticket ticket, std::vector<WaitingShard>* claimed) {
  // Old positions would repeat records, and old columns would split the table.
  RETURN_IF_ERROR(parts_.Refresh());
  const std::optional<Channel> channel = CurrentChannel();
  const StreamPtr stream = parts_.catalog->Find(stream_id_);
  if (!channel || stream == nullptr) return false;
  std::vector<FedShard> fed;
  BatchTotals totals;
  const auto write = [&](const DeliveryTools& tools) {
    DeliveryBatch batch({*channel, stream->name, stream->retention, tools,
                         health_.NextPrecautions(), &handlers_, &outage_});
    RETURN_IF_ERROR(FillBatch(*stream, tools, &batch, claimed, &fed));
    RETURN_IF_ERROR(batch.Finish());
    totals = batch.totals();
    return absl::OkStatus();
  };
  DeliveryTools tools = ToolsFor(*channel);
  tools.is_superseded = [this] { return !has_shards_; };
  RETURN_IF_ERROR(memory_.Run(std::move(ticket), std::move(tools), write));
  // The totals are sums over the shards, so one shard can carry the batch's.
  const auto carrier = absl::c_find_if(fed, [](const FedShard& one) {
    return one.progress.next > one.progress.from;
  });
  if (carrier != fed.end()) {
    carrier->progress.delivered = totals.delivered;
    carrier->progress.rejected = totals.rejected;
  }
  if (channel->firehose() != nullptr && !is_source_backup_)
    RETURN_IF_ERROR(AwaitSourceBackup());
  RETURN_IF_ERROR(Store(*channel, fed, *claimed));
  if (totals.delivered + totals.rejected + totals.dropped > 0)
    NoteBatch(totals, claimed->front().index);
  return !fed.empty();
}

// An update may have enabled the source backup during a batch, which may then
// have read records that were put after the update. The backup starts at the
// stored positions, so they must not pass those records before it has started.
absl::Status ChannelDelivery::AwaitSourceBackup() {
  do {
    if (const absl::Status fresh = parts_.Refresh(); !fresh.ok()) {
      health_.Report(fresh.message());
      continue;
    }
    const std::optional<Channel> channel = parts_.channels->Find(id_);
    if (!channel || !channel->awaits_source_backup()) return absl::OkStatus();
  } while (!cancelled_.WaitFor(kStorePause));
  return absl::CancelledError("the delivery was cancelled");
}

// The objects exist, so it keeps trying instead of writing them again.
absl::Status ChannelDelivery::Store(const Channel& channel,
                                    const std::vector<FedShard>& fed,
                                    const std::vector<WaitingShard>& claimed) {
  PositionChanges changes;
  for (size_t i = 0; i < fed.size(); ++i) {
    changes.emplace_back(claimed[i].index,
                         ChangeFor(fed[i].progress, parts_.clock->WallNow()));
  }
  for (absl::Status stored;
       !(stored = positions_.Change(channel, changes)).ok();) {
    if (ReasonOf(stored) == ErrorReason::kResourceNotFound) return stored;
    health_.Report(stored.message());
    if (cancelled_.WaitFor(kStorePause)) return stored;
  }
  for (size_t i = 0; i < fed.size(); ++i) {
    AddToCounts(fed[i].progress);
    if (fed[i].rest) {
      waiting_.Return(*fed[i].rest);
    } else {
      waiting_.Finish(claimed[i].index, fed[i].progress.next);
    }
  }
  return absl::OkStatus();
}

void ChannelDelivery::NoteBatch(const BatchTotals& totals, ShardIndex shard) {
  const absl::Duration now = parts_.clock->MonotonicNow();
  health_.Succeeded(now, totals.witness, totals.blamed);
  const absl::MutexLock lock(&mu_);
  counts_.dropped += totals.dropped;
  failed_batch_.reset();
  if (totals.delivered + totals.dropped > 0 || totals.rejection.empty()) return;
  failed_batch_ = {
      shard,
      absl::StrCat("all records of the last batch went to the error prefix: ",
                   totals.rejection),
      now + kFailedBatchShown};
}

void ChannelDelivery::AddToCounts(const ShardProgress& progress) {
  const absl::MutexLock lock(&mu_);
  counts_.delivered += progress.delivered;
  counts_.rejected += progress.rejected;
  counts_.expired += progress.expired;
}

}  // namespace trireme
