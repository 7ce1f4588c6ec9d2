// trireme tail: records of a stream as they are pushed.
#include <algorithm>
#include <chrono>
#include <future>
#include <memory>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/clock.h"
#include "client/cli/output/progress.h"
#include "client/cli/output/worker_errors.h"
#include "client/cli/records/record_printer.h"
#include "client/cli/records/tail.h"
#include "client/cli/session/commands.h"
#include "client/cli/session/conclude.h"
#include "client/cli/session/freed_memory.h"
#include "client/cli/session/reading_options.h"
#include "client/consumer.h"
#include "client/error.h"

namespace trireme::cli {
namespace {

// The shards' threads print. The main thread decides about the end.
class Tail {
 public:
  Tail(Session& session, const TailOptions& options)
      : session_(session),
        options_(options),
        printer_(session, options.format, nullptr, options.limit),
        progress_(session.console(), "get", 0) {}

  absl::Status Run(client::Client& client, client::ConsumerOptions options) {
    options.on_error = std::bind_front(&Tail::OnError, this);
    options.on_connect = std::bind_front(&Tail::OnConnect, this);
    client::Consumer consumer(
        client, std::move(options), [this](const client::ShardLease& lease) {
          return std::make_unique<ShardPrinter>(this, lease.shard_id);
        });
    const client::Cancellation::Hook on_end(
        ends_, [&consumer] { consumer.RequestStop(); });
    auto over =
        std::async(std::launch::async, [&consumer] { return consumer.Wait(); });
    while (over.wait_for(kCheckPeriod) != std::future_status::ready)
      CheckIdleness(consumer);
    const uint64_t resent = consumer.metrics().resent_records;
    const absl::MutexLock lock(&mu_);
    progress_.Finish();
    if (resent > 0) {
      session_.console().err
          << "trireme: left out " << Counted(resent, "user record")
          << " that the producer wrote again to the right shard\n";
    }
    error_.Update(over.get());
    return error_;
  }

 private:
  static constexpr std::chrono::milliseconds kCheckPeriod{20};

  class ShardPrinter : public client::RecordProcessor {
   public:
    ShardPrinter(Tail* tail, std::string shard_id)
        : tail_(*tail), shard_id_(std::move(shard_id)) {}

    absl::Status Process(const client::RecordBatch& batch,
                         client::Checkpointer& /*checkpointer*/) override {
      tail_.Print(shard_id_, batch);
      return absl::OkStatus();
    }

   private:
    Tail& tail_;
    const std::string shard_id_;
  };

  void Print(const std::string& shard_id, const client::RecordBatch& batch) {
    const absl::MutexLock lock(&mu_);
    printer_.Print(shard_id, batch.records);
    error_.Update(printer_.Flush());
    if (printer_.left() == 0 || !error_.ok()) ends_.Cancel();
    // After the flush, because a slow reader of the output is not idleness.
    last_record_ = absl::Now();
    last_problem_.clear();
    if (!options_.is_pushed && !session_.console().out_is_terminal)
      progress_.Update(printer_.printed(),
                       Counted(printer_.printed(), "record"));
  }

  void CheckIdleness(client::Consumer& consumer) {
    absl::Time before;
    {
      const absl::MutexLock lock(&mu_);
      before = last_record_;
    }
    if (absl::Now() < before + options_.idle_exit || ends_.cancelled()) return;
    const absl::Status caught_up = consumer.AwaitCaughtUp(session_.timeout);
    const absl::MutexLock lock(&mu_);
    if (last_record_ != before || absl::IsCancelled(caught_up)) return;
    if (!caught_up.ok()) {
      error_.Update(absl::UnavailableError(absl::StrCat(
          "stream '", options_.stream,
          "' may have unread records, but none has arrived within --idle-exit "
          "and --timeout: ",
          caught_up.message())));
    }
    ends_.Cancel();
  }

  void OnError(absl::string_view shard, const absl::Status& status) {
    if (!IsRetriedError(shard, status)) return;
    const absl::MutexLock lock(&mu_);
    progress_.Finish();
    if (!shard.empty())
      return Warn(session_, absl::StrCat(shard, ": ", status.message()));
    const absl::Time now = absl::Now();
    if (last_problem_.empty() || now - failed_at_ > kOutageGapMax)
      failing_since_ = now;
    failed_at_ = now;
    if (!options_.is_pushed && now - failing_since_ >= session_.timeout) {
      error_.Update(status);
      return ends_.Cancel();
    }
    // A new call may open and then fail in the same way.
    const bool is_new =
        std::exchange(last_problem_, std::string(status.message())) !=
            status.message() ||
        failing_since_ == now;
    if (!is_new || std::exchange(is_interrupted_, true)) return;
    session_.console().err << "trireme: subscription lost, retrying: "
                           << last_problem_ << "\n"
                           << std::flush;
  }

  void OnConnect() {
    const absl::MutexLock lock(&mu_);
    if (std::exchange(is_interrupted_, false))
      session_.console().err << "trireme: subscription restored"
                             << "\n"
                             << std::flush;
  }

  // Errors that are further apart belong to different outages.
  static constexpr absl::Duration kOutageGapMax = absl::Minutes(1);

  // Set at construction.
  Session& session_;
  const TailOptions& options_;

  client::Cancellation ends_;  // It has a lock of its own.

  absl::Mutex mu_;
  RecordPrinter printer_ ABSL_GUARDED_BY(mu_);
  Progress progress_ ABSL_GUARDED_BY(mu_);
  absl::Time last_record_ ABSL_GUARDED_BY(mu_) = absl::Now();
  std::string last_problem_ ABSL_GUARDED_BY(mu_);  // Since that record.
  absl::Time failing_since_ ABSL_GUARDED_BY(mu_);
  absl::Time failed_at_ ABSL_GUARDED_BY(mu_);
  bool is_interrupted_ ABSL_GUARDED_BY(mu_) = false;
  absl::Status error_ ABSL_GUARDED_BY(mu_);
};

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
  client::ConsumerOptions reader{.stream_name = options.stream,
                                 .from = *from,
                                 .reading = options.reading,
                                 .without_group = true,
                                 .shard_id = options.shard};
  reader.reading.unpack =
      options.deaggregate || !options.reading.filter.empty();
  reader.reading.records_max = 1'000;
  if (!options.is_pushed) {
    reader.reading.mode = client::ReadMode::kPoll;
    reader.reading.poll_interval = absl::Milliseconds(10);
  }
  // A Consumer would wait for a cluster that cannot be reached.
  if (options.shard.empty()) {
    const absl::Status listed = (*client)->ListShards(options.stream).status();
    if (!listed.ok()) return session.Fail(listed);
  }
  if (!options.consumer.empty()) {
    const auto consumer =
        (*client)->DescribeStreamConsumer(options.stream, options.consumer);
    if (!consumer.ok()) return session.Fail(consumer.status());
    reader.reading.consumer_arn = consumer->consumer_arn();
  }
  KeepFreedMemory();
  const absl::Status status =
      Tail(session, options).Run(**client, std::move(reader));
  return status.ok() ? ExitCodeOfRead(session, options.reading)
                     : session.Fail(status);
}

void AddTailCommand(CLI::App& app, Session& session) {
  CLI::App* tail = app.add_subcommand(
      "tail", "Print new records as they arrive, until Ctrl-C");
  tail->footer(absl::StrCat(R"(
Subscribes to all shards and follows splits and merges, or to the one shard of
--shard. After a broken connection it resumes where it stopped. It stores no
position between runs; for that, use `trireme consume`. Ctrl-C exits with 0.
The node applies --key, --header and --filter, which imply --deaggregate.
)",
                            kRecordFormatHelp, R"(
Examples:
  trireme tail orders
  trireme tail orders --from 10m --limit 100 --format json
  trireme tail orders --consumer billing
  trireme tail orders --filter '{"data": {"status": ["paid"]}}'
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
  AddDecompressAllFlag(*tail, options->reading.decompress_all)
      ->needs("--deaggregate");
  AddFilterOptions(*tail, options->reading.filter);
  AddUntilOption(*tail, options->reading);
  AddDurationOption(*tail, "--idle-exit", options->idle_exit,
                    "Exit when no record has arrived for this long and every "
                    "shard is caught up. Fail if that is still unknown after "
                    "--timeout");
  RunWithoutClient(*tail, session, options, RunTail);
}

}  // namespace trireme::cli
