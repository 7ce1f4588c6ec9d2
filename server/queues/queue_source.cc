#include "server/queues/queue_source.h"

#include <algorithm>
#include <optional>
#include <set>
#include <utility>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"
#include "proto/common/check.h"
#include "storage/base/sequence_number.h"

namespace trireme {
namespace {

// `gaps` has at most one for each shard, in their order.
void AddGap(const QueueGap& gap, std::vector<QueueGap>* gaps) {
  const auto at =
      std::ranges::lower_bound(*gaps, gap.shard, {}, &QueueGap::shard);
  if (at != gaps->end() && at->shard == gap.shard) {
    at->until = gap.until;
  } else {
    gaps->insert(at, gap);
  }
}

Counter CounterIn(const EncodedRecord& record) {
  const auto number = SequenceNumber::Parse(record.sequence_number);
  CHECK(number.ok(), "a record was read without its number");
  return number->counter;
}

}  // namespace

// One shard. Its subscription knows it by address, so it lives until the
// subscription has finished.
class QueueSource::Feed : public SubscriptionSink,
                          public std::enable_shared_from_this<Feed> {
 public:
  Feed(ShardIndex shard, Counter next, std::weak_ptr<QueueSource> source)
      : shard_(shard), source_(std::move(source)), next_(next) {}

  // Subscribes if it is not subscribed, or at the shard's end.
  void Follow(const StreamPtr& stream, const Shard& shard,
              Subscriptions* subscriptions) {
    Counter next = 0;
    {
      absl::MutexLock lock(&mu_);
      if (shard.end.has_value() && next_ >= *shard.end) has_ended_ = true;
      if (self_ != nullptr || !events_.empty() || has_ended_ || is_stopped_)
        return;
      self_ = shared_from_this();
      next = next_;
    }
    auto subscription = subscriptions->Add(this);
    if (!subscription.ok()) return Finish(subscription.status());
    {
      absl::MutexLock lock(&mu_);
      subscription_ = *subscription;
    }
    (*subscription)->Begin(ShardPosition{stream, &shard, next});
  }

  // False when there is none. A gap before it goes to `gaps`. Without those, it
  // takes nothing after a gap.
  bool Take(ReadRecord* taken, std::vector<QueueGap>* gaps) {
    std::shared_ptr<Subscription> drained;
    {
      absl::MutexLock lock(&mu_);
      if (gap_.has_value()) {
        if (gaps == nullptr) return false;
        AddGap(*gap_, gaps);
        gap_.reset();
      }
      if (events_.empty()) return false;
      EncodedSpan& span = events_.front();
      const EncodedRecord record = TakeRecord(&span.bytes);
      const Counter counter = CounterIn(record);
      *taken = {{shard_, counter}, record, span.owner};
      untaken_ = counter + 1;
      if (span.bytes.empty()) events_.erase(events_.begin());
      if (events_.empty()) drained = std::exchange(writes_to_, nullptr);
    }
    if (drained != nullptr) drained->OnWritten(true);
    return true;
  }

  void Stop() {
    std::shared_ptr<Subscription> subscription;
    {
      absl::MutexLock lock(&mu_);
      is_stopped_ = true;
      subscription = subscription_;
    }
    if (subscription == nullptr) return;
    subscription->Stop(
        absl::CancelledError("the queue has stopped reading on this node"));
    Abandon();
  }

  // SubscriptionSink
  void Write(SubscriptionEvent event) override {
    std::shared_ptr<Subscription> writer;
    {
      absl::MutexLock lock(&mu_);
      if (event.continuation_sequence_number.empty()) has_ended_ = true;
      untaken_ = std::exchange(next_, event.records.next);
      if (event.skipped_expired) NoteGap(event.records);
      // Nobody would take them.
      if (!is_stopped_) events_ = std::move(event.records.spans);
      writer = subscription_;
      if (!events_.empty()) writes_to_ = std::exchange(writer, nullptr);
    }
    if (writer != nullptr) return writer->OnWritten(true);
    if (const auto source = source_.lock()) source->on_more_();
  }
  void Finish(absl::Status status) override {
    // The last reference may be this one.
    const std::shared_ptr<Feed> self = [this] {
      absl::MutexLock lock(&mu_);
      subscription_ = nullptr;
      writes_to_ = nullptr;
      return std::exchange(self_, nullptr);
    }();
    // One that ended in its time goes on at once, others after a while.
    const auto source = source_.lock();
    if (status.ok() && source != nullptr) source->on_more_();
  }
  void Abandon() override {
    std::shared_ptr<Subscription> writer;
    {
      absl::MutexLock lock(&mu_);
      writer = std::exchange(writes_to_, nullptr);
      // The memory is needed elsewhere. The next subscription reads them again.
      if (!events_.empty()) {
        events_.clear();
        next_ = untaken_;
        has_ended_ = false;
      }
    }
    if (writer != nullptr) writer->OnWritten(false);
  }

 private:
  // From `untaken_` to the run, which is not read again.
  void NoteGap(const RecordRun& run) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_) {
    const Counter from = gap_.has_value() ? gap_->from : untaken_;
    untaken_ = run.next;
    if (!run.spans.empty()) {
      absl::string_view first = run.spans.front().bytes;
      untaken_ = CounterIn(TakeRecord(&first));
    }
    gap_ = QueueGap{shard_, from, untaken_};
  }

  // Set at construction.
  const ShardIndex shard_;
  const std::weak_ptr<QueueSource> source_;

  absl::Mutex mu_;
  std::shared_ptr<Feed> self_ ABSL_GUARDED_BY(mu_);  // While subscribed.
  std::shared_ptr<Subscription> subscription_ ABSL_GUARDED_BY(mu_);
  // Waits until the event that is here is taken.
  std::shared_ptr<Subscription> writes_to_ ABSL_GUARDED_BY(mu_);
  std::vector<EncodedSpan> events_ ABSL_GUARDED_BY(mu_);
  Counter next_ ABSL_GUARDED_BY(mu_);         // After what is here.
  Counter untaken_ ABSL_GUARDED_BY(mu_) = 0;  // Where what is here begins.
  std::optional<QueueGap> gap_ ABSL_GUARDED_BY(mu_);  // It precedes the events.
  bool has_ended_ ABSL_GUARDED_BY(mu_) = false;
  bool is_stopped_ ABSL_GUARDED_BY(mu_) = false;
};

void QueueSource::Follow(const QueueState& state, int64_t queue_created_ms) {
  const StreamPtr stream = catalog_->Find(stream_);
  if (stream == nullptr) return;
  for (const Shard& shard : stream->shards) {
    std::shared_ptr<Feed>& feed = feeds_[shard.index];
    if (feed == nullptr) {
      const Counter next = ExpectedPosition(state, shard, queue_created_ms);
      feed = std::make_shared<Feed>(shard.index, next, weak_from_this());
    }
    feed->Follow(stream, shard, subscriptions_);
  }
}

std::vector<ReadRecord> QueueSource::Take(size_t count, size_t bytes_max,
                                          const ShardReader& reader,
                                          std::vector<QueueGap>* gaps) {
  const StreamPtr stream = catalog_->Find(stream_);
  std::vector<ReadRecord> taken;
  if (stream == nullptr) return taken;
  // A later gap of these shards must wait for the next call.
  std::set<ShardIndex> given;
  size_t bytes = 0;
  size_t empty = 0;  // Feeds in a row that have nothing.
  auto feed = feeds_.upper_bound(last_taken_);
  while (taken.size() < count && bytes < bytes_max && empty < feeds_.size()) {
    if (feed == feeds_.end()) feed = feeds_.begin();
    const ShardIndex index = last_taken_ = feed->first;
    ReadRecord record;
    const bool has_given = given.contains(index);
    const bool has_one =
        (feed++)->second->Take(&record, has_given ? nullptr : gaps);
    empty = has_one ? 0 : empty + 1;
    if (!has_one) continue;
    const Counter counter = record.place.counter;
    const Shard* const shard = stream->FindShard(index);
    // Arrival times never decrease, so a shard's later records are all kept.
    if (!has_given && (shard == nullptr ||
                       absl::FromUnixMillis(record.stored.arrival_ms) <
                           reader.ExpiredBefore(*stream, *shard, counter))) {
      AddGap({index, counter, counter + 1}, gaps);
      continue;
    }
    given.insert(index);
    bytes += record.stored.data.size() + record.stored.header_fields.size();
    taken.push_back(std::move(record));
  }
  return taken;
}

void QueueSource::Stop() {
  for (const auto& [shard, feed] : feeds_) feed->Stop();
  feeds_.clear();
}

}  // namespace trireme
