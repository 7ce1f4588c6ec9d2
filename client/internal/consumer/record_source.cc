#include "client/internal/consumer/record_source.h"

#include <algorithm>
#include <deque>
#include <iterator>
#include <utility>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/clock.h"
#include "client/error.h"
#include "client/internal/format/aggregation.h"
#include "client/internal/rpc/backoff.h"
#include "client/shard_reader.h"
#include "client/status_macros.h"
#include "client/subscriber.h"

namespace trireme::client {
namespace {

// A time to wait until: what is in the past is now, and forever is a day.
absl::Duration TimeTo(absl::Time until) {
  return std::clamp(until - absl::Now(), absl::ZeroDuration(), absl::Hours(24));
}

absl::Status RecordsSkipped() {
  return MakeError(absl::StatusCode::kOutOfRange, kRecordsSkipped, "",
                   kRecordsSkippedText);
}

// `read` is a GetRecordsResponse or a SubscribeToShardEvent.
template <typename Read>
RecordPage PageOf(const Read& read, const RecordViews& records, bool at_end) {
  RecordPage page;
  page.records.reserve(records.size());
  for (const RecordView& record : records)
    record.CopyTo(&page.records.emplace_back());
  page.behind_latest = absl::Milliseconds(read.millis_behind_latest());
  page.at_end = at_end;
  page.follows_skip = read.skipped_expired_records();
  if (read.skipped_expired_records() && records.empty())
    page.skipped_to = read.continuation_sequence_number();
  return page;
}

class PushSource : public RecordSource {
 public:
  PushSource(Client& client, const ShardStart& start, size_t bytes_max)
      : bytes_max_(bytes_max) {
    SubscriberOptions options;
    options.stream_name = start.stream_name;
    options.shard_id = start.shard_id;
    options.from = start.from;
    options.consumer_arn = start.consumer_arn;
    options.on_views = [this, on_error = start.on_error](
                           const v1::SubscribeToShardEvent& event,
                           const RecordViews& records) {
      if (event.skipped_expired_records() && on_error)
        on_error(RecordsSkipped());
      Add(PageOf(event, records, event.continuation_sequence_number().empty()));
    };
    options.on_end = [this](const absl::Status& status) { End(status); };
    options.on_interruption = [on_error =
                                   start.on_error](const absl::Status& status) {
      if (!status.ok() && on_error) on_error(status);
    };
    subscriber_.emplace(client, std::move(options));
  }
  ~PushSource() override {
    {
      absl::MutexLock lock(&mu_);
      stopped_ = true;
    }
    subscriber_->Stop();
  }

  absl::StatusOr<std::optional<RecordPage>> Next(absl::Time until) override {
    absl::MutexLock lock(&mu_);
    mu_.AwaitWithTimeout(absl::Condition(this, &PushSource::HasNews),
                         TimeTo(until));
    interrupted_ = false;
    if (!pages_.empty()) return TakeAll();
    // At a closed shard's end its last page came before this.
    if (ended_ && !end_.ok()) return end_;
    return std::nullopt;
  }
  void Interrupt() override {
    absl::MutexLock lock(&mu_);
    interrupted_ = true;
  }

 private:
  struct Held {
    RecordPage page;
    size_t bytes = 0;
  };

  // In one page, up to the next skip: who is behind gets more at once.
  RecordPage TakeAll() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_) {
    RecordPage all = std::move(pages_.front().page);
    bytes_ -= pages_.front().bytes;
    pages_.pop_front();
    for (; !pages_.empty() && !pages_.front().page.follows_skip;
         pages_.pop_front()) {
      Held& held = pages_.front();
      bytes_ -= held.bytes;
      std::move(held.page.records.begin(), held.page.records.end(),
                std::back_inserter(all.records));
      all.behind_latest = held.page.behind_latest;
      all.at_end = held.page.at_end;
      if (!held.page.skipped_to.empty() || !held.page.records.empty())
        all.skipped_to = std::move(held.page.skipped_to);
    }
    return all;
  }
  void Add(RecordPage page) {
    // Empty records and empty pages take memory too.
    Held held{std::move(page), sizeof(Held)};
    for (const UserRecord& record : held.page.records)
      held.bytes += record.bytes() + record.position.sequence_number.size();
    absl::MutexLock lock(&mu_);
    mu_.Await(absl::Condition(this, &PushSource::HasRoom));
    if (stopped_) return;
    bytes_ += held.bytes;
    pages_.push_back(std::move(held));
  }
  void End(const absl::Status& status) {
    absl::MutexLock lock(&mu_);
    ended_ = true;
    end_ = status;
  }
  bool HasNews() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_) {
    return !pages_.empty() || interrupted_ || (ended_ && !end_.ok());
  }
  bool HasRoom() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_) {
    return stopped_ || pages_.empty() || bytes_ < bytes_max_;
  }

  // Set at construction.
  const size_t bytes_max_;

  absl::Mutex mu_;
  std::deque<Held> pages_ ABSL_GUARDED_BY(mu_);
  size_t bytes_ ABSL_GUARDED_BY(mu_) = 0;
  bool interrupted_ ABSL_GUARDED_BY(mu_) = false;
  bool stopped_ ABSL_GUARDED_BY(mu_) = false;
  bool ended_ ABSL_GUARDED_BY(mu_) = false;
  absl::Status end_ ABSL_GUARDED_BY(mu_);

  std::optional<Subscriber> subscriber_;  // Last: its thread uses the above.
};

class PollSource : public RecordSource {
 public:
  PollSource(Client& client, const ShardStart& start, int records_max,
             absl::Duration idle_interval)
      : records_max_(records_max),
        idle_interval_(idle_interval),
        on_error_(start.on_error),
        reader_(client, start.stream_name, start.shard_id, start.from) {}

  absl::StatusOr<std::optional<RecordPage>> Next(absl::Time until) override {
    {
      absl::MutexLock lock(&mu_);
      mu_.AwaitWithTimeout(absl::Condition(&interrupted_),
                           TimeTo(std::min(until, next_poll_)));
      const bool interrupted = std::exchange(interrupted_, false);
      if (interrupted || absl::Now() < next_poll_) return std::nullopt;
    }
    // It is not kept, because a worker may have many shards.
    ViewPage read;
    const absl::Status status = reader_.Read(&read, records_max_);
    if (!status.ok()) {
      if (Classify(status) == Failure::kRefused) return status;
      if (on_error_) on_error_(status);
      next_poll_ = absl::Now() + backoff_.Next();
      return std::nullopt;
    }
    backoff_.Reset();
    if (read.response.skipped_expired_records() && on_error_)
      on_error_(RecordsSkipped());
    const bool more = !read.records.empty() || reader_.at_end();
    next_poll_ = more ? absl::InfinitePast() : absl::Now() + idle_interval_;
    return PageOf(read.response, read.records, reader_.at_end());
  }
  void Interrupt() override {
    absl::MutexLock lock(&mu_);
    interrupted_ = true;
  }

 private:
  // Set at construction.
  const int records_max_;
  const absl::Duration idle_interval_;
  const std::function<void(const absl::Status&)> on_error_;

  // Owned by the caller of Next.
  ShardReader reader_;
  Backoff backoff_ = JitteredBackoff();
  absl::Time next_poll_ = absl::InfinitePast();

  absl::Mutex mu_;
  bool interrupted_ ABSL_GUARDED_BY(mu_) = false;
};

}  // namespace

std::unique_ptr<RecordSource> PushFrom(Client& client, const ShardStart& start,
                                       size_t bytes_max) {
  return std::make_unique<PushSource>(client, start, bytes_max);
}

std::unique_ptr<RecordSource> PollFrom(Client& client, const ShardStart& start,
                                       int records_max,
                                       absl::Duration idle_interval) {
  return std::make_unique<PollSource>(client, start, records_max,
                                      idle_interval);
}

absl::StatusOr<std::string> FindTip(Client& client, const std::string& stream,
                                    const std::string& shard_id,
                                    absl::Time until) {
  absl::Mutex mu;
  std::optional<std::string> tip;
  std::optional<absl::Status> end;
  SubscriberOptions options;
  options.stream_name = stream;
  options.shard_id = shard_id;
  options.from = FromLatest();
  options.on_event = [&](const v1::SubscribeToShardEvent& event) {
    absl::MutexLock lock(&mu);
    if (!tip.has_value()) tip = event.continuation_sequence_number();
  };
  options.on_end = [&](const absl::Status& status) {
    absl::MutexLock lock(&mu);
    end = status;
  };
  Subscriber subscriber(client, std::move(options));
  absl::MutexLock lock(&mu);
  const auto known = [&] { return tip.has_value() || end.has_value(); };
  if (!mu.AwaitWithTimeout(absl::Condition(&known), TimeTo(until))) {
    return MakeError(absl::StatusCode::kDeadlineExceeded, "",
                     "SubscribeToShard",
                     "timed out while finding the shard's latest position");
  }
  if (tip.has_value()) return *std::move(tip);
  return *std::move(end);
}

absl::StatusOr<bool> IsCompleteUntil(Client& client, const std::string& stream,
                                     const std::string& shard_id,
                                     const std::string& sequence_number,
                                     absl::Time time) {
  v1::GetRecordsRequest request;
  CLIENT_ASSIGN_OR_RETURN(
      *request.mutable_shard_iterator(),
      client.GetShardIterator(stream, shard_id,
                              AfterSequenceNumber(sequence_number)));
  request.set_limit(1);
  request.set_with_log_time(true);
  CLIENT_ASSIGN_OR_RETURN(const v1::GetRecordsResponse next,
                          client.GetRecords(request));
  if (!next.records().empty())
    return AsItIs(next.records(0)).approximate_arrival_timestamp >= time;
  const absl::Time log_time = absl::FromUnixSeconds(next.log_time().seconds()) +
                              absl::Nanoseconds(next.log_time().nanos());
  return next.millis_behind_latest() == 0 && log_time >= time;
}

}  // namespace trireme::client
