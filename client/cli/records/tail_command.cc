// trireme tail: records of a stream as they are pushed.
#include <algorithm>
#include <atomic>
#include <list>
#include <map>
#include <memory>
#include <set>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/clock.h"
#include "client/cli/output/exit_code.h"
#include "client/cli/records/record_printer.h"
#include "client/cli/records/tail.h"
#include "client/cli/records/user_records.h"
#include "client/cli/session/commands.h"
#include "client/cli/session/conclude.h"
#include "client/cli/session/freed_memory.h"
#include "client/error.h"
#include "client/subscriber.h"

namespace trireme::cli {
namespace {

// What a tail begins with.
struct Shards {
  std::vector<std::string> first;  // To subscribe to at once.
  std::set<std::string> to_come;   // These and their descendants there are.
  std::string newest;              // Of all there are.
};

// One subscriber per shard prints here; the main thread starts subscribers,
// also of shards that others split into, and decides about the end.
class Tail {
 public:
  Tail(Session& session, client::Client& client, const TailOptions& options,
       std::string consumer_arn, UserRecords user_records)
      : session_(session),
        client_(client),
        options_(options),
        consumer_arn_(std::move(consumer_arn)),
        user_records_(std::move(user_records)),
        printer_(session, options.format,
                 options.deaggregate ? &user_records_ : nullptr, options.limit),
        on_interrupt_(session.interrupt(), [this] { Interrupt(); }) {}

  absl::Status Run(const Shards& shards, const v1::StartingPosition& from) {
    {
      absl::MutexLock lock(&mu_);
      to_come_ = shards.to_come;
      newest_listed_ = shards.newest;
    }
    for (const std::string& shard : shards.first) Follow(shard, from);
    for (;;) {
      std::set<std::string> children;
      Idleness idleness = Idleness::kUnknown;
      {
        absl::MutexLock lock(&mu_);
        mu_.AwaitWithDeadline(absl::Condition(this, &Tail::HasWorkOrEnds),
                              std::max(last_record_ + options_.idle_exit,
                                       absl::Now() + kIdleCheckPeriod));
        if (ends_ || !error_.ok()) break;
        children = std::exchange(to_follow_, {});
        if (children.empty() && cursors_.empty()) break;
        if (children.empty()) idleness = CheckIdleness();
      }
      if (idleness == Idleness::kConfirmed) break;
      if (idleness == Idleness::kReported) Resubscribe();
      for (const std::string& child : children) {
        // A child may also have records from before the starting time.
        Follow(child, from.has_timestamp() ? from : client::FromTrimHorizon());
      }
    }
    Unsubscribe();
    absl::MutexLock lock(&mu_);
    return error_;
  }

 private:
  static constexpr absl::Duration kIdleCheckPeriod = absl::Milliseconds(20);
  // A registered consumer can replace its own subscription after this long.
  static constexpr absl::Duration kTakeoverDelay = absl::Seconds(5);

  // A shard that has been opened, and has not ended.
  struct Cursor {
    v1::StartingPosition next;
    bool is_caught_up = false;  // According to its last event.
    std::string problem = "the node has not reported the newest record";
  };
  // The last events of the shards may be old, or from a node that has been cut
  // off since. A new subscription passes a read barrier, so it confirms them.
  enum class Idleness : uint8_t { kUnknown, kReported, kConfirmed };

  bool HasWorkOrEnds() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_) {
    return ends_ || !error_.ok() || !to_follow_.empty() || cursors_.empty();
  }

  // Sets the error if a shard has not caught up within the session's timeout.
  Idleness CheckIdleness() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_) {
    const absl::Time now = absl::Now();
    const absl::Time idle_at = last_record_ + options_.idle_exit;
    if (now < idle_at) return Idleness::kUnknown;
    for (const auto& [shard, cursor] : cursors_) {
      if (cursor.is_caught_up) continue;
      if (now >= std::max(idle_at, confirmable_at_) + session_.timeout) {
        error_ = absl::UnavailableError(absl::StrCat(
            shard, " of stream '", options_.stream,
            "' may have unread records, but none has arrived within "
            "--idle-exit and --timeout: ",
            cursor.problem));
      }
      return Idleness::kUnknown;
    }
    return has_resubscribed_ ? Idleness::kConfirmed : Idleness::kReported;
  }

  // No callback runs after this.
  void Unsubscribe() {
    is_unsubscribing_ = true;
    for (client::Subscriber& subscriber : subscribers_)
      subscriber.RequestStop();
    subscribers_.clear();
    is_unsubscribing_ = false;
  }

  void Resubscribe() {
    Unsubscribe();
    std::map<std::string, Cursor> cursors;
    {
      absl::MutexLock lock(&mu_);
      for (auto& [shard, cursor] : cursors_) cursor = {.next = cursor.next};
      cursors = cursors_;
      has_resubscribed_ = true;
      confirmable_at_ = absl::Now();
      if (!consumer_arn_.empty()) confirmable_at_ += kTakeoverDelay;
    }
    for (const auto& [shard, cursor] : cursors) Subscribe(shard, cursor.next);
  }

  void Follow(const std::string& shard, const v1::StartingPosition& from) {
    {
      absl::MutexLock lock(&mu_);
      if (!followed_.insert(shard).second) return;
      cursors_[shard].next = from;
    }
    Subscribe(shard, from);
  }

  void Subscribe(const std::string& shard, const v1::StartingPosition& from) {
    client::SubscriberOptions options;
    options.stream_name = options_.stream;
    options.consumer_arn = consumer_arn_;
    options.shard_id = shard;
    options.from = from;
    options.on_views = [this, shard](const auto& event, const auto& records) {
      OnEvent(shard, event, records);
    };
    options.on_interruption = [this, shard](const absl::Status& status) {
      OnInterruption(shard, status);
    };
    options.on_end = [this](const absl::Status& status) { OnEnd(status); };
    subscribers_.emplace_back(client_, std::move(options));
  }

  void OnEvent(const std::string& shard, const v1::SubscribeToShardEvent& event,
               const client::RecordViews& records) {
    absl::MutexLock lock(&mu_);
    OnConnected(shard);
    if (event.skipped_expired_records())
      Warn(session_, absl::StrCat(shard, ": ", client::kRecordsSkippedText));
    if (!ends_) printer_.Print(shard, records);
    ends_ |= printer_.left() == 0;
    error_.Update(printer_.Flush());
    // After the flush, because a slow reader of the output is not idleness.
    if (!records.empty()) {
      last_record_ = absl::Now();
      has_resubscribed_ = false;
    }
    if (const std::string& number = event.continuation_sequence_number();
        !number.empty()) {
      cursors_[shard] = {.next = client::AfterSequenceNumber(number),
                         .is_caught_up = event.millis_behind_latest() == 0};
      return;
    }
    cursors_.erase(shard);
    ended_.insert(shard);
    if (!options_.shard.empty()) return;
    for (const v1::ChildShard& child : event.child_shards()) {
      user_records_.Learn(child);
      // Else the end of the other parent will name it again.
      if (ParentsEnded(child)) to_follow_.insert(child.shard_id());
    }
  }

  // No record of a child before the ends of both its parents, also of one that
  // has not been reached yet.
  bool ParentsEnded(const v1::ChildShard& child) const
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_) {
    return std::all_of(
        child.parent_shards().begin(), child.parent_shards().end(),
        [this](const std::string& parent) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_) {
          return ended_.contains(parent) || !Comes(parent);
        });
  }
  // Whether the shard is followed now, or will be.
  bool Comes(const std::string& shard) const
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_) {
    return to_come_.contains(shard) || shard > newest_listed_;
  }

  void OnInterruption(const std::string& shard, const absl::Status& status) {
    if (status.ok()) return;  // After 5 minutes, as planned.
    absl::MutexLock lock(&mu_);
    cursors_[shard].is_caught_up = false;
    cursors_[shard].problem = std::string(status.message());
    // A registered consumer must wait to replace its own subscription.
    if (has_resubscribed_ && client::Reason(status) == "ResourceInUseException")
      return;
    if (interrupted_.empty()) {
      session_.console().err
          << "trireme: " << shard
          << ": subscription lost, retrying: " << std::string(status.message())
          << std::endl;
    }
    interrupted_.insert(shard);
  }

  void OnConnected(const std::string& shard)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_) {
    if (interrupted_.erase(shard) == 0 || !interrupted_.empty()) return;
    session_.console().err << "trireme: subscription restored" << std::endl;
  }

  void OnEnd(const absl::Status& status) {
    if (is_unsubscribing_ || session_.interrupt().cancelled()) return;
    absl::MutexLock lock(&mu_);
    error_.Update(status);
  }

  void Interrupt() {
    absl::MutexLock lock(&mu_);
    ends_ = true;
  }

  // Set at construction.
  Session& session_;
  client::Client& client_;
  const TailOptions& options_;
  const std::string consumer_arn_;

  absl::Mutex mu_;
  UserRecords user_records_ ABSL_GUARDED_BY(mu_);
  RecordPrinter printer_ ABSL_GUARDED_BY(mu_);
  absl::Time last_record_ ABSL_GUARDED_BY(mu_) = absl::Now();
  bool has_resubscribed_ ABSL_GUARDED_BY(mu_) = false;  // Since last_record_.
  // The earliest time at which the new subscriptions can deliver an event.
  absl::Time confirmable_at_ ABSL_GUARDED_BY(mu_) = absl::InfinitePast();
  std::map<std::string, Cursor> cursors_ ABSL_GUARDED_BY(mu_);
  // Those of the shards at the beginning that are followed sooner or later. Ids
  // are of one length: newer ones are greater.
  std::set<std::string> to_come_ ABSL_GUARDED_BY(mu_);
  std::string newest_listed_ ABSL_GUARDED_BY(mu_);
  std::set<std::string> followed_ ABSL_GUARDED_BY(mu_);
  std::set<std::string> ended_ ABSL_GUARDED_BY(mu_);
  // Shards without a subscription: an outage is told once, and its end.
  std::set<std::string> interrupted_ ABSL_GUARDED_BY(mu_);
  std::set<std::string> to_follow_ ABSL_GUARDED_BY(mu_);
  absl::Status error_ ABSL_GUARDED_BY(mu_);
  bool ends_ ABSL_GUARDED_BY(mu_) = false;  // Limit reached or interrupted.

  std::atomic<bool> is_unsubscribing_ = false;
  client::Cancellation::Hook on_interrupt_;
  std::list<client::Subscriber> subscribers_;  // Main thread's.
};

// The shards to begin with: those whose parents are not in the list too, when
// all is read from the oldest record on; the children follow at their ends.
Shards FirstShards(const std::vector<v1::Shard>& listed, bool latest) {
  std::set<std::string> all;
  for (const v1::Shard& shard : listed) all.insert(shard.shard_id());
  Shards shards;
  if (!all.empty()) shards.newest = *all.rbegin();
  for (const v1::Shard& shard : listed) {
    const bool open =
        shard.sequence_number_range().ending_sequence_number().empty();
    const bool has_parent = all.contains(shard.parent_shard_id()) ||
                            all.contains(shard.adjacent_parent_shard_id());
    if (latest ? open : !has_parent) shards.first.push_back(shard.shard_id());
  }
  shards.to_come =
      latest ? std::set<std::string>(shards.first.begin(), shards.first.end())
             : all;
  return shards;
}

}  // namespace

int RunTail(Session& session, const TailOptions& options) {
  const auto from = ParseFrom(options.from);
  if (!from.ok()) return session.Fail(from.status());
  if (!from->sequence_number().empty() && options.shard.empty()) {
    return session.FailUsage(
        "--from with a sequence number needs --shard, because a sequence "
        "number belongs to one shard");
  }
  const auto client = session.client();
  if (!client.ok()) return session.Fail(client.status());
  Shards shards;
  shards.first = {options.shard};
  std::vector<v1::Shard> listed;
  if (options.shard.empty() || options.deaggregate) {
    auto answer = (*client)->ListShards(options.stream);
    if (!answer.ok()) return session.Fail(answer.status());
    listed = *std::move(answer);
  }
  if (options.shard.empty()) {
    shards = FirstShards(listed, from->type() == v1::LATEST);
  }
  std::string consumer_arn;
  if (!options.consumer.empty()) {
    const auto consumer =
        (*client)->DescribeStreamConsumer(options.stream, options.consumer);
    if (!consumer.ok()) return session.Fail(consumer.status());
    consumer_arn = consumer->consumer_arn();
  }
  UserRecords user_records(session.console(), options.decompress_all);
  if (options.deaggregate) {
    const absl::Status learned =
        user_records.Learn(**client, options.stream, listed);
    if (!learned.ok()) return session.Fail(learned);
  }
  KeepFreedMemory();
  Tail tail(session, **client, options, std::move(consumer_arn),
            std::move(user_records));
  const absl::Status status = tail.Run(shards, *from);
  return status.ok() ? static_cast<int>(kExitOk) : session.Fail(status);
}

void AddTailCommand(CLI::App& app, Session& session) {
  CLI::App* tail = app.add_subcommand(
      "tail", "Print new records as they arrive, until Ctrl-C");
  tail->footer(absl::StrCat(R"(
Subscribes to all shards and follows splits and merges, or to the one shard of
--shard. After a broken connection it resumes where it stopped. It stores no
position between runs; for that, use `trireme consume`. Ctrl-C exits with 0.
)",
                            kRecordFormatHelp, R"(
Examples:
  trireme tail orders
  trireme tail orders --from 10m --limit 100 --format json
  trireme tail orders --consumer billing
  trireme tail orders --from trim-horizon --idle-exit 5s --format raw
)"));
  const auto options = std::make_shared<TailOptions>();
  tail->add_option("STREAM", options->stream, "Name of the stream")->required();
  tail->add_option(
      "--consumer", options->consumer,
      "Subscribe as this registered consumer, given by name or ARN. This ends "
      "the consumer's earlier subscriptions to the same shards");
  AddShardOption(*tail, "--shard", options->shard, "Follow only this shard");
  AddFromOption(*tail, options->from);
  AddLimitOption(*tail, options->limit, "Exit after this many records");
  AddFormatOption(*tail, options->format);
  AddDeaggregateFlag(*tail, options->deaggregate);
  AddDecompressAllFlag(*tail, options->decompress_all)->needs("--deaggregate");
  AddDurationOption(*tail, "--idle-exit", options->idle_exit,
                    "Exit when no record has arrived for this long and every "
                    "shard is caught up. Fail if that is still unknown after "
                    "--timeout");
  RunWithoutClient(*tail, session, options, RunTail);
}

}  // namespace trireme::cli
