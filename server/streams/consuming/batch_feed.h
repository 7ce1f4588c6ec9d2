// BatchFeed makes the batches of one shard for a Consume call. It is the sink
// of a Subscription, which reads only when the call's window gives it a turn.
// It has at most one batch that the transport has not taken.
//
// Shared by its BatchFeeds and its subscription. The methods of the sink are
// for any thread, and the others for the call's strand.
#ifndef TRIREME_SERVER_STREAMS_CONSUMING_BATCH_FEED_H_
#define TRIREME_SERVER_STREAMS_CONSUMING_BATCH_FEED_H_

#include <atomic>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "server/streams/consuming/consume_scope.h"
#include "server/streams/consuming/consume_window.h"
#include "server/streams/consuming/record_selector.h"
#include "server/streams/reading/subscription.h"

namespace trireme {

class BatchFeed;

// What the feeds of a call share.
struct FeedCommons {
  FeedCommons(std::shared_ptr<ConsumeScope> of_call, RecordSelector selecting,
              uint64_t window_bytes)
      : scope(std::move(of_call)),
        selector(std::move(selecting)),
        window(window_bytes, scope->parts().clock) {}

  const std::shared_ptr<ConsumeScope> scope;
  const RecordSelector selector;
  ConsumeWindow window;

  // Owned by the strand.
  std::deque<std::weak_ptr<BatchFeed>> ready;  // Those that have a batch.
  absl::Status trouble;  // The first error that has ended a feed.
};

struct FedBatch {
  v1::ConsumeBatch message;
  RecordRun records;  // They belong to the message, which does not copy them.
  uint64_t bytes = 0;
  uint64_t content_bytes = 0;  // Only of keys, data and headers.
};

class BatchFeed : public SubscriptionSink,
                  public std::enable_shared_from_this<BatchFeed> {
 public:
  // Reads after `from`. `shard` belongs to `stream`.
  static std::shared_ptr<BatchFeed> Open(std::shared_ptr<FeedCommons> commons,
                                         StreamPtr stream, const Shard* shard,
                                         const LeasePosition& from,
                                         std::vector<LeasePosition> skips);
  BatchFeed(std::shared_ptr<FeedCommons> commons, StreamPtr stream,
            const Shard* shard, const LeasePosition& from,
            std::vector<LeasePosition> skips);

  // It reads no more, and frees its part of the window.
  void Close();
  // Call OnSent once the transport has taken the result.
  std::optional<FedBatch> TakeBatch();
  void OnSent();
  // Returns the content size of the batches that are now processed.
  uint64_t OnProcessed(const LeasePosition& processed);
  // Makes a batch of the position after the records that were left out.
  void ReportFiltered();

  bool has_failed() const { return has_failed_; }
  std::optional<absl::Duration> HeldSince() const;
  // Whether all records before `tip` are processed, or all before `until`.
  bool HasProcessed(Counter tip) const;

  // SubscriptionSink
  void Write(SubscriptionEvent event) override;
  void Finish(absl::Status status) override;
  absl::Duration gather() const override;
  bool accepts_blocks() const override { return !selects_; }
  size_t TakeTurn() override { return commons_->window.TakeTurn(account_); }
  void EndTurn() override;
  absl::Status CheckAccess() const override;
  void Abandon() override;

 private:
  ConsumeScope& scope() const { return *commons_->scope; }

  void Subscribe();
  void OnFinished(const absl::Status& status);
  void OnTurn();
  void OnEvent(SubscriptionEvent event);
  void ProcessEvent();
  void Select();
  void OnSelected(Selection selection);
  // The position after the event, if the client must learn it.
  std::optional<LeasePosition> EndOfEvent() const;
  void Offer(FedBatch batch, const LeasePosition& end);
  void ReleaseEvent();

  // Set at construction.
  const std::shared_ptr<FeedCommons> commons_;
  ConsumeWindow::AccountPtr account_;

  std::atomic<bool> selects_;
  std::atomic<bool> is_caught_up_ = false;

  // Owned by the strand.
  StreamPtr stream_;
  const Shard* shard_;       // Of `stream_`.
  SelectedShard selected_;   // Its `done` is where the next batch begins.
  LeasePosition processed_;  // By the client.
  Counter read_until_ = 0;
  std::shared_ptr<Subscription> subscription_;
  std::shared_ptr<BatchFeed> self_;  // Until the subscription has finished.
  // The subscription waits until all of it is sent.
  std::optional<SubscriptionEvent> event_;
  bool is_new_ = false;    // The event waits for an earlier batch.
  bool has_more_ = false;  // The selector has not reached the event's end.
  bool is_busy_ = false;   // With the selector, or with the transport.
  std::optional<FedBatch> batch_;
  uint64_t filtered_count_ = 0;  // Since the last batch.
  bool owes_position_ = false;
  absl::Duration last_batch_at_;
  int64_t lag_ms_ = 0;
  std::optional<int64_t> sent_lag_ms_;
  bool has_had_event_ = false;  // From this subscription.
  bool has_warned_ = false;
  bool is_cut_ = false;  // It has met a record that is not before `until`.
  bool is_closed_ = false;
  bool has_failed_ = false;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_STREAMS_CONSUMING_BATCH_FEED_H_
