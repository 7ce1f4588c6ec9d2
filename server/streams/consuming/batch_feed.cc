#include "server/streams/consuming/batch_feed.h"

#include <algorithm>
#include <limits>
#include <string>

#include "absl/strings/str_cat.h"
#include "server/streams/consumers/subscribe_operations.h"
#include "server/streams/consuming/position_text.h"
#include "storage/base/errors.h"
#include "storage/base/shard_id.h"

namespace trireme {
namespace {

// While another subscription of the registered consumer holds the shard.
constexpr absl::Duration kClaimRetry = absl::Milliseconds(500);
// A batch without records takes memory too.
constexpr uint64_t kBatchOverheadBytes = 128;

// `number` gets the text that the result refers to.
StartingPosition StartAfter(const LeasePosition& done, const Shard& shard,
                            absl::Time now, std::string* number) {
  StartingPosition start;
  switch (done.kind) {
    case LeasePositionKind::kLatest:
      start.type = ShardIteratorType::kLatest;
      break;
    case LeasePositionKind::kAtTimestamp:
      start.type = ShardIteratorType::kAtTimestamp;
      // Another node's clock may have been a little ahead.
      start.timestamp = std::min(absl::FromUnixMillis(done.timestamp_ms), now);
      break;
    case LeasePositionKind::kSequenceNumber:
      *number = SequenceNumberAt(done, shard);
      start.sequence_number = *number;
      start.is_checkpoint = !CoversWholeRecord(done);
      start.type = start.is_checkpoint
                       ? ShardIteratorType::kAtSequenceNumber
                       : ShardIteratorType::kAfterSequenceNumber;
      break;
    default:
      start.type = ShardIteratorType::kTrimHorizon;
  }
  return start;
}

// Removes the records that arrived at or after `until`. False if there are
// none.
bool CutAt(absl::Time until, SubscriptionEvent* event) {
  RecordRun& run = event->records;
  const auto late = std::ranges::find_if(run.spans, [until](const auto& span) {
    return absl::FromUnixMillis(span.arrival_ms) >= until;
  });
  if (late == run.spans.end()) return false;
  run.next = late->next - late->record_count;
  run.spans.erase(late, run.spans.end());
  run.record_count = 0;
  for (const EncodedSpan& span : run.spans)
    run.record_count += span.record_count;
  event->child_shards.clear();
  return true;
}

}  // namespace

std::shared_ptr<BatchFeed> BatchFeed::Open(std::shared_ptr<FeedCommons> commons,
                                           StreamPtr stream, const Shard* shard,
                                           const LeasePosition& from,
                                           std::vector<LeasePosition> skips) {
  auto feed = std::make_shared<BatchFeed>(std::move(commons), std::move(stream),
                                          shard, from, std::move(skips));
  feed->account_ = feed->commons_->window.Open([weak = std::weak_ptr(feed)] {
    if (const auto self = weak.lock()) self->OnTurn();
  });
  feed->Subscribe();
  return feed;
}

BatchFeed::BatchFeed(std::shared_ptr<FeedCommons> commons, StreamPtr stream,
                     const Shard* shard, const LeasePosition& from,
                     std::vector<LeasePosition> skips)
    : commons_(std::move(commons)),
      selects_(commons_->selector.is_needed() || !skips.empty()),
      stream_(std::move(stream)),
      shard_(shard),
      selected_{from, std::move(skips), std::nullopt},
      processed_(from),
      last_batch_at_(scope().Now()) {
  if (stream_->distribution == RecordDistribution::kUserPartitionKey)
    selected_.range = shard_->range;
}

void BatchFeed::Subscribe() {
  if (is_closed_ || selected_.done.at_end()) return;
  const std::string shard_id = ShardIdToString(shard_->index);
  const std::string stream_id = StreamIdToString(stream_->id);
  std::string number;
  const SubscribeToShardRequest request{
      {stream_->name, "", /*is_resource=*/false, stream_id},
      shard_id,
      StartAfter(selected_.done, *shard_, scope().parts().clock->WallNow(),
                 &number),
      scope().open().consumer_arn()};
  has_had_event_ = false;
  absl::StatusOr<std::shared_ptr<Subscription>> subscription =
      scope().parts().subscriptions->Subscribe(request, this,
                                               scope().Context());
  if (!subscription.ok()) return OnFinished(subscription.status());
  subscription_ = *std::move(subscription);
  self_ = shared_from_this();
}

void BatchFeed::Close() {
  if (std::exchange(is_closed_, true)) return;
  commons_->window.Close(*account_);
  batch_.reset();
  if (subscription_ != nullptr) subscription_->Stop(absl::OkStatus());
  if (!is_busy_) ReleaseEvent();
}

// --- the sink ---

void BatchFeed::Write(SubscriptionEvent event) {
  is_caught_up_ = event.millis_behind_latest == 0;
  scope().strand().Post(
      [self = shared_from_this(), event = std::move(event)]() mutable {
        self->OnEvent(std::move(event));
      });
}

void BatchFeed::Finish(absl::Status status) {
  scope().strand().Post(
      [self = shared_from_this(), status = std::move(status)] {
        self->subscription_ = nullptr;
        self->self_ = nullptr;
        self->OnFinished(status);
      });
}

absl::Duration BatchFeed::gather() const {
  return absl::Milliseconds(is_caught_up_ ? scope().open().poll_interval_ms()
                                          : 0);
}

void BatchFeed::EndTurn() {
  // The strand gives the turn to another shard.
  if (commons_->window.EndTurn(*account_)) scope().strand().Post([] {});
}

absl::Status BatchFeed::CheckAccess() const {
  return scope().access().CheckReading();
}

void BatchFeed::Abandon() {
  scope().strand().Post([scope = commons_->scope] {
    scope->End(MakeError(ErrorReason::kOverloaded,
                         "this node needs the memory of the records that the "
                         "client has not read; open a new call"));
  });
}

// --- the strand ---

void BatchFeed::OnFinished(const absl::Status& status) {
  if (is_closed_ || is_cut_) return;
  if (status.ok()) return Subscribe();
  if (ReasonOf(status) == ErrorReason::kResourceInUse && !has_had_event_) {
    if (!std::exchange(has_warned_, true))
      scope().TellStalled(shard_->index,
                          absl::StrCat(status.message(), "; retrying"));
    scope().parts().timers->After(kClaimRetry, [self = shared_from_this()] {
      self->scope().strand().PostFromPool([self] { self->Subscribe(); });
    });
    return;
  }
  has_failed_ = true;
  const StreamPtr stream = scope().parts().router->catalog().Find(stream_->id);
  const bool is_gone = stream == nullptr ||
                       stream->status == StreamStatus::kDeleting ||
                       stream->FindShard(shard_->index) == nullptr;
  // The next call finds out whether the shard has expired, or the stream is
  // deleted.
  commons_->trouble.Update(is_gone ? absl::UnavailableError(status.message())
                                   : status);
}

void BatchFeed::OnTurn() {
  if (has_more_) {
    if (!is_busy_ && !batch_.has_value()) Select();
  } else if (subscription_ != nullptr && !event_.has_value()) {
    subscription_->OnTurn();
  } else {
    EndTurn();
  }
}

void BatchFeed::OnEvent(SubscriptionEvent event) {
  has_had_event_ = true;
  event_ = std::move(event);
  is_new_ = true;
  if (!is_busy_ && !batch_.has_value()) ProcessEvent();
}

void BatchFeed::ProcessEvent() {
  is_new_ = false;
  if (is_closed_) return ReleaseEvent();
  is_cut_ = CutAt(scope().until(), &*event_);
  if (is_cut_) subscription_->Stop(absl::OkStatus());
  if (selects_ && event_->records.record_count > 0) return Select();
  const std::optional<LeasePosition> end = EndOfEvent();
  if (!end.has_value()) {
    // The client would otherwise not learn the lag of a quiet shard.
    if (sent_lag_ms_ != event_->millis_behind_latest)
      return Offer({}, selected_.done);
    EndTurn();
    return ReleaseEvent();
  }
  FedBatch batch;
  batch.records = event_->records;
  batch.bytes = batch.records.bytes;
  batch.content_bytes = CountedBytes(batch.records);
  Offer(std::move(batch), *end);
}

std::optional<LeasePosition> BatchFeed::EndOfEvent() const {
  if (!event_->child_shards.empty()) return kShardEndPosition;
  const RecordRun& run = event_->records;
  if (!run.spans.empty())
    return PositionAfter(run.spans.back().next - 1,
                         run.spans.back().arrival_ms);
  // Otherwise the next reader would report the gap again, or start later.
  if (event_->skipped_expired ||
      selected_.done.kind == LeasePositionKind::kLatest)
    return CheckpointBefore(std::max(run.next, kFirstPosition));
  return std::nullopt;
}

void BatchFeed::Select() {
  has_more_ = true;
  const size_t bytes_max = TakeTurn();
  if (bytes_max == 0) return;
  is_busy_ = true;
  scope().parts().work_pool->Schedule([self = shared_from_this(), bytes_max,
                                       run = event_->records,
                                       shard = selected_] {
    Selection selection =
        self->commons_->selector.Select(run, shard, bytes_max);
    self->scope().strand().Post(
        [self, selection = std::move(selection)]() mutable {
          self->OnSelected(std::move(selection));
        });
  });
}

void BatchFeed::OnSelected(Selection selection) {
  is_busy_ = false;
  if (is_closed_) return ReleaseEvent();
  has_more_ = selection.stopped_after.has_value();
  const LeasePosition end =
      selection.stopped_after.value_or(EndOfEvent().value_or(selected_.done));
  filtered_count_ += selection.batch.filtered_count();
  if (selection.bytes > 0 || end.at_end() || event_->skipped_expired ||
      scope().Now() - last_batch_at_ >= scope().progress_interval()) {
    return Offer({std::move(selection.batch),
                  {},
                  selection.bytes,
                  selection.content_bytes},
                 end);
  }
  commons_->window.EndFilteredTurn(*account_);
  selected_.done = std::max(selected_.done, end, IsBefore);
  owes_position_ = true;
  OnSent();
}

void BatchFeed::ReportFiltered() {
  if (owes_position_ && !event_.has_value() && !is_closed_)
    Offer({}, selected_.done);
}

void BatchFeed::Offer(FedBatch batch, const LeasePosition& end) {
  if (end.at_end()) {
    // Only a catalog in which the shard is closed has its ending number.
    StreamPtr stream = scope().parts().router->catalog().Find(stream_->id);
    const Shard* const shard =
        stream == nullptr ? nullptr : stream->FindShard(shard_->index);
    if (shard == nullptr) {
      OnFinished(absl::UnavailableError("the shard has been removed"));
      return Close();
    }
    stream_ = std::move(stream);
    shard_ = shard;
  }
  selected_.done = std::max(selected_.done, end, IsBefore);
  owes_position_ = false;
  last_batch_at_ = scope().Now();
  batch.bytes += kBatchOverheadBytes;
  v1::ConsumeBatch& message = batch.message;
  message.set_shard_id(ShardIdToString(shard_->index));
  message.set_position(PositionText(end, *shard_));
  message.set_filtered_count(std::exchange(filtered_count_, 0));
  if (event_.has_value()) {
    lag_ms_ = event_->millis_behind_latest;
    message.set_skipped_expired_records(
        std::exchange(event_->skipped_expired, false));
  }
  message.set_millis_behind_latest(has_more_ ? std::max<int64_t>(1, lag_ms_)
                                             : lag_ms_);
  sent_lag_ms_ = message.millis_behind_latest();
  ConsumeWindow& window = commons_->window;
  message.set_wants_progress(
      window.Hold(*account_, end, batch.bytes, batch.content_bytes) ||
      end.at_end());
  // The client may have processed it during an earlier call.
  window.Free(*account_, processed_);
  batch_ = std::move(batch);
  commons_->ready.push_back(weak_from_this());
}

std::optional<FedBatch> BatchFeed::TakeBatch() {
  is_busy_ |= batch_.has_value();
  return std::exchange(batch_, std::nullopt);
}

void BatchFeed::OnSent() {
  is_busy_ = false;
  if (is_new_) return ProcessEvent();
  if (has_more_ && !is_closed_) return Select();
  ReleaseEvent();
}

void BatchFeed::ReleaseEvent() {
  has_more_ = false;
  if (!event_.has_value()) return;
  read_until_ = event_->child_shards.empty()
                    ? std::max(read_until_, event_->records.next)
                    : std::numeric_limits<Counter>::max();
  lag_ms_ = event_->millis_behind_latest;
  event_.reset();
  std::erase_if(selected_.skips, [this](const LeasePosition& skip) {
    return HasPassed(selected_.done, skip);
  });
  selects_ = commons_->selector.is_needed() || !selected_.skips.empty();
  subscription_->OnWritten(true);
}

uint64_t BatchFeed::OnProcessed(const LeasePosition& processed) {
  processed_ = std::max(processed_, processed, IsBefore);
  return commons_->window.Free(*account_, processed_);
}

std::optional<absl::Duration> BatchFeed::HeldSince() const {
  return commons_->window.HeldSince(*account_);
}

bool BatchFeed::HasProcessed(Counter tip) const {
  return (is_cut_ || read_until_ >= tip) && !is_closed_ && !has_more_ &&
         !owes_position_ && !HeldSince().has_value();
}

}  // namespace trireme
