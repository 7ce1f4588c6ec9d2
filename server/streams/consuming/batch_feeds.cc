#include "server/streams/consuming/batch_feeds.h"

#include <algorithm>
#include <utility>

#include "storage/base/status_macros.h"

namespace trireme {
namespace {

constexpr uint64_t kWindowBytes = 16U << 20U;
// If one shard fails in every call, the others still get this much of each.
constexpr absl::Duration kTroubledCallLifeMin = absl::Seconds(2);
constexpr absl::Duration kLinkDelayMin = absl::Milliseconds(250);

}  // namespace

absl::StatusOr<std::shared_ptr<BatchFeeds>> BatchFeeds::For(
    std::shared_ptr<ConsumeScope> scope) {
  ASSIGN_OR_RETURN(RecordSelector selector,
                   RecordSelector::For(&scope->open()));
  const uint64_t window = scope->open().window_bytes();
  return std::make_shared<BatchFeeds>(
      std::make_shared<FeedCommons>(std::move(scope), std::move(selector),
                                    window == 0 ? kWindowBytes : window));
}

BatchFeeds::BatchFeeds(std::shared_ptr<FeedCommons> commons)
    : commons_(std::move(commons)), opened_at_(scope().Now()) {
  commons_->window.LimitBatches(pace_.batch_bytes_max());
}

void BatchFeeds::Open(const StreamPtr& stream, const Shard& shard,
                      const LeasePosition& from,
                      std::vector<LeasePosition> skips) {
  if (is_closed_ || scope().has_ended()) return;
  Close(shard.index);
  feeds_[shard.index] =
      BatchFeed::Open(commons_, stream, &shard, from, std::move(skips));
}

void BatchFeeds::Close(ShardIndex shard) {
  if (const auto node = feeds_.extract(shard)) node.mapped()->Close();
}

void BatchFeeds::CloseAll() {
  is_closed_ = true;
  for (const auto& [shard, feed] : std::exchange(feeds_, {})) feed->Close();
}

uint64_t BatchFeeds::OnProcessed(ShardIndex shard,
                                 const LeasePosition& processed) {
  const auto found = feeds_.find(shard);
  return found == feeds_.end() ? 0 : found->second->OnProcessed(processed);
}

void BatchFeeds::OnReceived(uint64_t batch_number) {
  pace_.set_delay_max(std::max(kLinkDelayMin, scope().progress_interval()));
  pace_.OnReceived(batch_number, scope().Now());
  commons_->window.LimitBatches(pace_.batch_bytes_max());
}

void BatchFeeds::OnTick() {
  for (const auto& [shard, feed] : feeds_) feed->ReportFiltered();
  commons_->window.GiveTurns(/*always=*/true);
}

std::optional<FedBatch> BatchFeeds::TakeBatch() {
  auto& ready = commons_->ready;
  while (!ready.empty() && pace_.MaySend()) {
    std::shared_ptr<BatchFeed> feed = ready.front().lock();
    ready.pop_front();
    std::optional<FedBatch> batch =
        feed == nullptr ? std::nullopt : feed->TakeBatch();
    if (!batch.has_value()) continue;
    sending_ = std::move(feed);
    batch->message.set_number(pace_.next_number());
    if (pace_.OnSent(batch->bytes, scope().Now()) || is_awaited_)
      batch->message.set_wants_progress(true);
    return batch;
  }
  return std::nullopt;
}

void BatchFeeds::OnSent() {
  if (const auto feed = std::exchange(sending_, nullptr)) feed->OnSent();
}

absl::Status BatchFeeds::Trouble() const {
  const absl::Status& trouble = commons_->trouble;
  if (trouble.ok()) return trouble;
  const auto has_failed = [](const auto& entry) {
    return entry.second->has_failed();
  };
  const bool is_due = scope().Now() - opened_at_ >= kTroubledCallLifeMin ||
                      absl::IsInvalidArgument(trouble) ||
                      std::ranges::all_of(feeds_, has_failed);
  return is_due ? trouble : absl::OkStatus();
}

bool BatchFeeds::Holds(ShardIndex shard) const {
  const auto found = feeds_.find(shard);
  return found != feeds_.end() && found->second->HeldSince().has_value();
}

std::optional<ShardIndex> BatchFeeds::OldestHeld() const {
  std::optional<ShardIndex> oldest;
  absl::Duration since = absl::InfiniteDuration();
  for (const auto& [shard, feed] : feeds_) {
    const std::optional<absl::Duration> held = feed->HeldSince();
    if (!held.has_value() || *held >= since) continue;
    oldest = shard;
    since = *held;
  }
  return oldest;
}

bool BatchFeeds::HasProcessed(ShardIndex shard, Counter tip) {
  const auto found = feeds_.find(shard);
  if (found == feeds_.end()) return false;
  found->second->ReportFiltered();
  return found->second->HasProcessed(tip);
}

}  // namespace trireme
