#include "client/cli/lambda/function_worker.h"

#include <signal.h>

#include <algorithm>
#include <chrono>
#include <future>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/clock.h"
#include "client/batch_processor.h"
#include "client/cli/lambda/function_stats.h"
#include "client/cli/lambda/lambda_destinations.h"
#include "client/cli/lambda/lambda_function.h"
#include "client/cli/output/exit_code.h"
#include "client/cli/output/format.h"
#include "client/cli/output/worker_errors.h"
#include "client/cli/session/freed_memory.h"
#include "client/cli/session/reading_options.h"
#include "client/error.h"
#include "client/status_macros.h"

namespace trireme::cli {
namespace {

constexpr size_t kFunctionBufferBytes = 64U << 20U;
constexpr absl::Duration kWorkerTick = absl::Milliseconds(100);
constexpr absl::Duration kStuckAfter = absl::Seconds(30);
constexpr absl::Duration kStatusPeriod = absl::Seconds(30);
constexpr absl::Duration kTerminalStatusPeriod = absl::Seconds(5);

// What the settings come to for one stream.
struct FunctionTarget {
  Arn stream;
  std::string stream_arn;
  std::string function_arn;
};

absl::Status Explained(absl::string_view what, const absl::Status& status) {
  return client::MakeError(status.code(), client::Reason(status), "",
                           absl::StrCat(what, ": ", status.message()));
}

absl::Status CheckEventSource(const FunctionWorkerOptions& options,
                              const std::string& stream_arn,
                              client::Client& client) {
  const EventSourceMapping& mapping = options.mapping;
  if (!mapping.stream_arn.empty() && mapping.stream_arn != stream_arn) {
    return absl::InvalidArgumentError(absl::StrCat(
        "EventSourceArn names ", mapping.stream_arn, ", but the stream is ",
        stream_arn, "; correct the setting or remove it"));
  }
  if (mapping.consumer_arn.empty()) return absl::OkStatus();
  if (options.consumer.reading.mode == client::ReadMode::kPoll) {
    return absl::InvalidArgumentError(
        "EventSourceArn names a registered consumer, which cannot poll; remove "
        "--poll");
  }
  const absl::Status found =
      client.DescribeStreamConsumer("", mapping.consumer_arn).status();
  return found.ok() ? found : Explained("EventSourceArn", found);
}

// Lambda's filters and the order of a key both need the user records.
bool NeedsUserRecords(const client::BatchOptions& batches) {
  return !batches.filters.empty() || batches.parallelization_factor > 1;
}

void SetReading(FunctionWorkerOptions& options) {
  client::BatchOptions& batches = options.mapping.batches;
  client::ReadingOptions& reading = options.consumer.reading;
  reading.unpack =
      !options.raw && (options.deaggregate || NeedsUserRecords(batches) ||
                       !reading.filter.empty());
  // Any later record ends a window, also one that matches no pattern.
  reading.filter.patterns.clear();
  if (batches.tumbling_window == absl::ZeroDuration())
    reading.filter.patterns.swap(batches.filters);
  reading.decompress = !options.raw;
  reading.consumer_arn = options.mapping.consumer_arn;
  // With these two, a backlog gives full batches.
  reading.buffer_bytes_max = kFunctionBufferBytes;
  const int wanted = 1000 * batches.parallelization_factor;
  reading.records_max =
      std::max(1, wanted / batches.batch_size) * batches.batch_size;
}

absl::StatusOr<FunctionTarget> ResolveTarget(FunctionWorkerOptions& options,
                                             client::Client& client) {
  CLIENT_ASSIGN_OR_RETURN(
      const auto summary,
      client.DescribeStreamSummary(options.consumer.stream_name));
  FunctionTarget target;
  target.stream_arn = summary.stream_arn();
  target.stream = Arn::Parse(target.stream_arn).value_or(Arn());
  CLIENT_RETURN_IF_ERROR(CheckEventSource(options, target.stream_arn, client));
  const FunctionName function = options.mapping.function.value_or(
      FunctionName{options.consumer.group_name});
  target.function_arn = function.ArnBeside(target.stream);
  options.function.name = function.name;
  options.function.region = target.stream.region;
  // Leases are not encrypted, and a state may repeat what records contain.
  options.mapping.batches.store_window_state =
      summary.encryption_type() == v1::NONE;
  SetReading(options);
  return target;
}

// The shards' threads log and count. The main thread shows the progress and
// serves the metrics.
class FunctionWorker {
 public:
  FunctionWorker(Session& session, const FunctionWorkerOptions& options,
                 FunctionTarget target, client::Client& client)
      : session_(session),
        options_(options),
        target_(std::move(target)),
        client_(client),
        events_(options.mapping.consumer_arn.empty()
                    ? target_.stream_arn
                    : options.mapping.consumer_arn,
                target_.stream.region,
                absl::StrCat("arn:", target_.stream.partition,
                             ":iam::", target_.stream.account, ":role/",
                             options.function.name)),
        pool_(PoolOptions()),
        context_{pool_,
                 stats_,
                 events_,
                 target_.function_arn,
                 options.mapping.batches.report_batch_item_failures,
                 options.mapping.on_failure.has_value(),
                 [this](absl::string_view shard, const std::string& message) {
                   Log(shard, message);
                 },
                 &session.interrupt(),
                 &abandon_} {}

  absl::Status Run() {
    CLIENT_ASSIGN_OR_RETURN(client::RecordProcessorFactory factory,
                            MakeFactory());
    CLIENT_RETURN_IF_ERROR(ListenForMetrics());
    // A worker whose handler cannot start must not take shards from others.
    const absl::Status warm =
        pool_.Warm([this] { return session_.interrupt().cancelled(); });
    if (!warm.ok()) return absl::FailedPreconditionError(warm.message());
    const absl::Time start = absl::Now();
    client::ConsumerOptions options = options_.consumer;
    options.on_error = [this](absl::string_view shard,
                              const absl::Status& status) {
      OnError(shard, status);
    };
    client::Consumer consumer(client_, std::move(options), std::move(factory));
    absl::Status result = Follow(consumer);
    const client::ConsumerMetrics metrics = consumer.metrics();
    if (result.ok() || metrics.leases_gained > 0) {
      Summarize(metrics, absl::Now() - start);
    }
    return result;
  }

  // The last line, to write once the handlers have ended. It may be empty.
  const std::string& summary() const { return summary_; }

 private:
  FunctionOptions PoolOptions() {
    FunctionOptions function = options_.function;
    function.on_warning = [this](const std::string& message) {
      Log("", "warning: " + message);
    };
    return function;
  }

  absl::StatusOr<client::RecordProcessorFactory> MakeFactory() {
    client::BatchOptions batches = options_.mapping.batches;
    events_.LimitBatches(batches);
    batches.stream_arn = target_.stream_arn;
    batches.checkpoint_when_idle = false;
    batches.on_filtered = [this](uint64_t records) {
      stats_.CountFiltered(records);
    };
    if (const auto& on_failure = options_.mapping.on_failure) {
      const auto destination = OpenDestination(*on_failure);
      if (!destination.ok()) {
        return Explained("cannot use the on-failure destination",
                         destination.status());
      }
      batches.failure_destination = *destination;
    }
    return client::MakeBatchProcessorFactory(
        batches, [this](const client::ShardLease&) {
          return std::make_unique<LambdaFunction>(context_);
        });
  }

  absl::StatusOr<SharedDestination> OpenDestination(const OnFailure& to) {
    if (!to.bucket_url.empty()) {
      return OpenBucketDestination(
          to.bucket_url, target_.function_arn, events_,
          [this] { return session_.interrupt().cancelled(); });
    }
    if (to.stream_name == options_.consumer.stream_name) {
      return absl::InvalidArgumentError(
          "it is the stream that the function reads; use another stream");
    }
    const std::string arn = absl::StrCat(
        target_.stream_arn.substr(0, target_.stream_arn.find('/') + 1),
        to.stream_name);
    if (!to.stream_arn.empty() && to.stream_arn != arn) {
      return absl::InvalidArgumentError(absl::StrCat(
          to.stream_arn, " is in another account or region; use ", arn));
    }
    return OpenStreamDestination(client_, to.stream_name, target_.function_arn);
  }

  absl::Status ListenForMetrics() {
    if (!options_.metrics.has_value()) return absl::OkStatus();
    auto server = PolledServer::Listen(*options_.metrics);
    if (!server.ok()) {
      return absl::FailedPreconditionError(
          absl::StrCat("--metrics-listen: ", server.status().message()));
    }
    metrics_ = *std::move(server);
    std::string host = options_.metrics->host;
    if (absl::StrContains(host, ':')) host = "[" + host + "]";
    Log("", absl::StrCat("serving metrics at http://", host, ":",
                         metrics_->port(), "/metrics"));
    return absl::OkStatus();
  }

  absl::Status Follow(client::Consumer& consumer) {
    const client::Cancellation::Hook on_interrupt(
        session_.interrupt(), [&consumer] { consumer.RequestStop(); });
    auto over =
        std::async(std::launch::async, [&consumer] { return consumer.Wait(); });
    const auto pause = absl::ToChronoMilliseconds(
        metrics_ == nullptr ? kWorkerTick : absl::ZeroDuration());
    // Handlers write to the same terminal, so there is no line that redraws.
    const absl::Duration period = session_.console().err_is_terminal
                                      ? kTerminalStatusPeriod
                                      : kStatusPeriod;
    absl::Time status_at = absl::Now() + absl::Seconds(2);
    absl::Status gave_up;
    absl::Time running_at = absl::Now();
    while (over.wait_for(pause) != std::future_status::ready) {
      if (metrics_ != nullptr) ServeMetrics(consumer);
      if (absl::Now() >= status_at) {
        status_at = absl::Now() + period;
        ShowStatus(stats_.Read(consumer.metrics(), absl::Now()));
      }
      gave_up.Update(CheckRestarts());
      if (!gave_up.ok()) consumer.RequestStop();
      // The cluster enforces this timeout only if another worker wants a lease.
      if (!session_.interrupt().cancelled()) {
        running_at = absl::Now();
      } else if (absl::Now() - running_at >=
                 options_.consumer.hand_off_timeout) {
        abandon_.Cancel();
      }
    }
    gave_up.Update(over.get());
    return gave_up;
  }

  absl::Status CheckRestarts() const {
    const uint64_t failures = pool_.counts().failed_starts_in_a_row;
    if (options_.restarts_max < 0 ||
        failures <= static_cast<uint64_t>(options_.restarts_max)) {
      return absl::OkStatus();
    }
    return absl::AbortedError(absl::StrCat(
        "cannot start the function '", options_.function.name, "' after ",
        Counted(failures, "attempt"), "; its records were not checkpointed"));
  }

  void ServeMetrics(const client::Consumer& consumer) {
    const std::optional<PolledServer::Call> call = metrics_->Poll(kWorkerTick);
    if (!call.has_value()) return;
    const HttpRequest& request = call->request;
    if (call->rejection != 0 || request.method != "GET" ||
        request.target.substr(0, request.target.find('?')) != "/metrics") {
      metrics_->Respond(call->connection,
                        call->rejection != 0 ? call->rejection : 404,
                        "Content-Type: text/plain\r\n", "use GET /metrics\n");
      return;
    }
    // None of these names can contain a character that needs escaping.
    const std::string labels =
        absl::StrCat("stream=\"", options_.consumer.stream_name, "\",group=\"",
                     options_.consumer.group_name, "\",function=\"",
                     options_.function.name, "\"");
    metrics_->Respond(call->connection, 200,
                      "Content-Type: text/plain; version=0.0.4\r\n",
                      MetricsPage(stats_.Read(consumer.metrics(), absl::Now()),
                                  pool_.counts(), labels));
  }

  static std::string TotalsText(const FunctionStats::Totals& totals) {
    std::string text = Counted(totals.records, "record") + " processed";
    const auto add = [&text](uint64_t count, absl::string_view what) {
      if (count > 0) absl::StrAppend(&text, ", ", FormatCount(count), what);
    };
    add(totals.filtered, " filtered");
    add(totals.all_discarded(), " discarded");
    absl::StrAppend(&text, ", ", Counted(totals.invocations, "invocation"));
    add(totals.all_errors(), " failed");
    return text;
  }

  void ShowStatus(const FunctionStats::Snapshot& stats) {
    absl::Duration lag;
    const bool warns = absl::Now() >= warn_again_at_;
    for (const auto& [id, shard] : stats.shards) {
      lag = std::max(lag, shard.lag);
      if (!warns || shard.stuck < kStuckAfter) continue;
      warn_again_at_ = absl::Now() + kStuckAfter;
      Log("", absl::StrCat(id, " is stuck on a batch that has failed for ",
                           DurationText(shard.stuck), ": ", shard.error));
    }
    std::string status = absl::StrCat(TotalsText(stats.totals), ", ",
                                      Counted(stats.shards.size(), "shard"));
    if (lag == absl::InfiniteDuration()) {
      status += ", lag unknown";
    } else if (lag >= absl::Seconds(1)) {
      absl::StrAppend(&status, ", ", DurationText(lag), " behind");
    } else if (!stats.shards.empty()) {
      status += ", up to date";
    }
    if (status != last_status_) Log("", status);
    last_status_ = std::move(status);
  }

  void OnError(absl::string_view shard, const absl::Status& status) {
    if (IsWarning(status)) return Log(shard, std::string(status.message()));
    // The batches' own errors only repeat what the function has logged.
    const bool is_paused = absl::IsUnavailable(status) &&
                           client::FailedCall(status).empty() && !shard.empty();
    if (is_paused || !IsRetriedError(shard, status)) return;
    const std::string message(status.message());
    {
      absl::MutexLock lock(&mu_);
      if (std::exchange(logged_[std::string(shard)], message) == message)
        return;
    }
    Log(shard, message + "; retrying");
  }

  void Log(absl::string_view shard, const std::string& message) {
    // One write, so that the handlers' output cannot split the line.
    const std::string line =
        absl::StrCat("trireme: ", TimeText(absl::Now()), " ", shard,
                     shard.empty() ? "" : ": ", message, "\n");
    absl::MutexLock lock(&mu_);
    session_.console().err << line << std::flush;
  }

  void Summarize(const client::ConsumerMetrics& metrics, absl::Duration took) {
    const FunctionStats::Totals totals =
        stats_.Read(metrics, absl::Now()).totals;
    if (session_.json()) {
      summary_ = Dump({{"WorkerId", metrics.worker_id},
                       {"ProcessedRecords", totals.records},
                       {"FilteredRecords", totals.filtered},
                       {"DiscardedRecords", totals.all_discarded()},
                       {"Skips", metrics.skips},
                       {"ResentRecords", metrics.resent_records},
                       {"Invocations", totals.invocations},
                       {"FailedInvocations", totals.all_errors()},
                       {"ProcessStarts", pool_.counts().starts},
                       {"LeasesGained", metrics.leases_gained},
                       {"LeasesLost", metrics.leases_lost},
                       {"Seconds", absl::ToDoubleSeconds(took)}},
                      false);
      return;
    }
    summary_ =
        absl::StrCat("trireme: worker ", metrics.worker_id, " stopped after ",
                     DurationText(took), ": ", TotalsText(totals), ", ",
                     Counted(metrics.leases_gained, "lease"), " gained, ",
                     metrics.leases_lost, " lost");
  }

  // Set at construction.
  Session& session_;
  const FunctionWorkerOptions& options_;
  const FunctionTarget target_;
  client::Client& client_;
  const EventWriter events_;
  FunctionPool pool_;
  FunctionStats stats_;
  client::Cancellation abandon_;
  const LambdaContext context_;

  // Owned by the main thread.
  std::unique_ptr<PolledServer> metrics_;
  std::string last_status_;
  absl::Time warn_again_at_ = absl::InfinitePast();
  std::string summary_;

  // Guarded by mu_, as is the console.
  absl::Mutex mu_;
  std::map<std::string, std::string> logged_ ABSL_GUARDED_BY(mu_);  // By shard.
};

}  // namespace

int RunFunctionWorker(Session& session, FunctionWorkerOptions options,
                      absl::FunctionRef<void(client::Client&)> before_joining) {
  std::ostream& err = session.console().err;
  if (!options.mapping.enabled) {
    err << "trireme: the mapping's Enabled is false, so no records are read\n";
    return kExitOk;
  }
  const auto client = session.client();
  if (!client.ok()) return session.Fail(client.status());
  absl::StatusOr<FunctionTarget> target = ResolveTarget(options, **client);
  if (!target.ok()) return session.Fail(target.status());
  before_joining(**client);
  // Ctrl-C must not cancel the last checkpoint.
  const auto own = session.NewClient();
  if (!own.ok()) return session.Fail(own.status());
  signal(SIGPIPE, SIG_IGN);
  KeepFreedMemory();
  absl::Status result;
  std::string summary;
  {
    FunctionWorker worker(session, options, *std::move(target), **own);
    result = worker.Run();
    summary = worker.summary();
  }
  if (!summary.empty()) err << summary << "\n" << std::flush;
  return result.ok() ? ExitCodeOfRead(session, options.consumer.reading)
                     : session.Fail(result);
}

}  // namespace trireme::cli
