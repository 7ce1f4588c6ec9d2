// trireme consume: a program as a worker of a consumer group.
#include <signal.h>

#include <algorithm>
#include <atomic>
#include <chrono>
#include <future>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/clock.h"
#include "client/cli/consumers/shard_program.h"
#include "client/cli/lambda/function_flags.h"
#include "client/cli/lambda/function_worker.h"
#include "client/cli/output/exit_code.h"
#include "client/cli/output/format.h"
#include "client/cli/output/progress.h"
#include "client/cli/output/standard_output.h"
#include "client/cli/output/worker_errors.h"
#include "client/cli/session/commands.h"
#include "client/cli/session/freed_memory.h"
#include "client/cli/session/reading_options.h"
#include "client/consumer.h"
#include "proto/common/processes/child_process.h"
#include "proto/common/text/control_characters.h"

namespace trireme::cli {
namespace {

constexpr std::chrono::milliseconds kProgressInterval(200);
// So that the lag and the rate of a slow program are those of a moment ago.
constexpr int kRecordsPerBatch = 100;
constexpr int kReadRecordsPerBatch = 500;
constexpr absl::Duration kUpToDate = absl::Seconds(1);

std::string LagText(const client::ConsumerMetrics& metrics) {
  if (metrics.shards.empty()) return "";
  absl::Duration behind;
  for (const client::ShardProgress& shard : metrics.shards) {
    behind = std::max(behind, shard.behind_latest);
  }
  if (behind == absl::InfiniteDuration()) return ", lag unknown";
  return behind < kUpToDate ? ", up to date"
                            : ", " + DurationText(behind) + " behind";
}

// What counts for a new group only: one that is there has its own.
struct NewGroupOptions {
  CLI::Option* from = nullptr;
  CLI::Option* lease_duration = nullptr;
  CLI::Option* hand_off_timeout = nullptr;
};

struct ConsumeOptions {
  client::ConsumerOptions consumer;
  NewGroupOptions of_new_group;
  ProgramOptions program;
  FunctionFlags function;
  std::string from = "trim-horizon";
  std::string ack = "lines";
  int restarts_max = -1;  // -1: without end.
  bool poll = false;
  bool raw = false;
};

// The worker's console and its counts. Shards tell on their threads, the main
// thread draws.
class Consumption {
 public:
  Consumption(Session& session, const ConsumeOptions& options)
      : session_(session),
        options_(options),
        hooks_{.print = [this](absl::string_view lines) { Print(lines); },
               .flush = [this] { return Flush(); },
               .tell =
                   [this](absl::string_view shard, const std::string& message) {
                     Tell(shard, message);
                   },
               .on_acknowledged =
                   [this](uint64_t records) { acknowledged_ += records; },
               .on_not_checkpointed =
                   [this](uint64_t records) { OnNotCheckpointed(records); },
               .on_restart = [this] { ++restarts_; },
               .give_up = [this](const absl::Status& why) { GiveUp(why); }},
        progress_(session.console(), "consume", 0) {}

  int Run(client::Client& client) {
    const absl::Time start = absl::Now();
    client::ConsumerOptions options = options_.consumer;
    options.on_error = [this](absl::string_view shard,
                              const absl::Status& status) {
      OnError(shard, status);
    };
    client::Consumer consumer(client, std::move(options),
                              [this](const client::ShardLease& lease) {
                                return std::make_unique<ShardProgram>(
                                    options_.program, hooks_, lease);
                              });
    absl::Status result;
    {
      const auto stop = [&consumer] { consumer.RequestStop(); };
      const client::Cancellation::Hook on_interrupt(session_.interrupt(), stop);
      const client::Cancellation::Hook on_give_up(gave_up_, stop);
      result = Follow(consumer);
    }
    absl::MutexLock lock(&mu_);
    if (!why_.ok()) result = why_;
    const client::ConsumerMetrics metrics = consumer.metrics();
    // One that could not join has nothing to tell but why.
    if (result.ok() || metrics.leases_gained > 0) {
      Summarize(metrics, absl::Now() - start);
    }
    // Told by shard.
    if (result.ok() && has_unfinished_) return kExitFailed;
    if (result.ok()) return ExitCodeOfRead(session_, options_.consumer.reading);
    if (!session_.interrupt().cancelled()) return session_.Fail(result);
    // The signal has only asked for the stop, so it does not explain the error.
    Write("", std::string(result.message()));
    return kExitFailed;
  }

 private:
  absl::Status Follow(client::Consumer& consumer) {
    auto over =
        std::async(std::launch::async, [&consumer] { return consumer.Wait(); });
    while (session_.console().err_is_terminal &&
           over.wait_for(kProgressInterval) != std::future_status::ready) {
      const client::ConsumerMetrics metrics = consumer.metrics();
      absl::MutexLock lock(&mu_);
      progress_.Update(acknowledged_,
                       absl::StrCat(Counted(acknowledged_, "record"), ", ",
                                    Counted(metrics.shards.size(), "shard"),
                                    LagText(metrics)));
    }
    absl::Status result = over.get();
    absl::MutexLock lock(&mu_);
    progress_.Finish();
    return result;
  }

  void Print(absl::string_view lines) {
    absl::MutexLock lock(&out_mu_);
    session_.console().out << lines;
  }
  absl::Status Flush() {
    absl::MutexLock lock(&out_mu_);
    const absl::Status written = FlushOutput(session_.console().out);
    if (written.ok()) return written;
    return absl::AbortedError(absl::StrCat(
        written.message(),
        "; records whose output was not written are not checkpointed"));
  }
  void Tell(absl::string_view shard, const std::string& message) {
    absl::MutexLock lock(&mu_);
    Write(shard, message);
  }
  // What is tried again until it works is told once.
  void OnError(absl::string_view shard, const absl::Status& status) {
    if (IsWarning(status)) return Tell(shard, std::string(status.message()));
    if (!IsRetriedError(shard, status)) return;
    absl::MutexLock lock(&mu_);
    std::string& told = told_[std::string(shard)];
    if (told == status.message()) return;
    told = std::string(status.message());
    Write(shard, told + "; retrying");
  }
  void Write(absl::string_view shard, const std::string& message)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_) {
    progress_.Finish();
    session_.console().err << "trireme: " << TimeText(absl::Now()) << " "
                           << shard << (shard.empty() ? "" : ": ") << message
                           << std::endl;
  }
  void OnNotCheckpointed(uint64_t records) {
    not_checkpointed_ += records;
    // Else others have them again by now.
    if (session_.interrupt().cancelled() || gave_up_.cancelled())
      has_unfinished_ = true;
  }
  void GiveUp(const absl::Status& why) {
    {
      absl::MutexLock lock(&mu_);
      if (why_.ok()) why_ = why;
    }
    gave_up_.Cancel();
  }

  void Summarize(const client::ConsumerMetrics& metrics, absl::Duration took)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_) {
    std::ostream& err = session_.console().err;
    if (session_.json()) {
      err << Dump({{"WorkerId", metrics.worker_id},
                   {"AcknowledgedRecords", acknowledged_.load()},
                   {"NotCheckpointedRecords", not_checkpointed_.load()},
                   {"LeasesGained", metrics.leases_gained},
                   {"LeasesLost", metrics.leases_lost},
                   {"ProgramRestarts", restarts_.load()},
                   {"Skips", metrics.skips},
                   {"ResentRecords", metrics.resent_records},
                   {"Seconds", absl::ToDoubleSeconds(took)}},
                  false)
          << std::endl;
      return;
    }
    err << "trireme: worker " << EscapeControlCharacters(metrics.worker_id)
        << " stopped: " << Counted(acknowledged_, "record")
        << " acknowledged in " << DurationText(took);
    if (not_checkpointed_ > 0) {
      err << " (" << not_checkpointed_ << " of them not checkpointed)";
    }
    if (metrics.skips > 0)
      err << ", " << Counted(metrics.skips, "skip") << " of expired records";
    if (metrics.resent_records > 0)
      err << ", " << Counted(metrics.resent_records, "resent record")
          << " left out";
    err << ", " << Counted(metrics.leases_gained, "lease") << " gained, "
        << metrics.leases_lost << " lost, " << Counted(restarts_, "restart")
        << std::endl;
  }

  // Set at construction.
  Session& session_;
  const ConsumeOptions& options_;
  const ProgramHooks hooks_;
  client::Cancellation gave_up_;  // Has a lock of its own.

  std::atomic<uint64_t> acknowledged_ = 0;
  std::atomic<uint64_t> not_checkpointed_ = 0;  // Of these.
  std::atomic<bool> has_unfinished_ = false;
  std::atomic<uint64_t> restarts_ = 0;

  absl::Mutex out_mu_;  // Standard output, which may block for long.
  absl::Mutex mu_;      // Standard error too.
  Progress progress_ ABSL_GUARDED_BY(mu_);
  std::map<std::string, std::string> told_ ABSL_GUARDED_BY(mu_);  // By shard.
  absl::Status why_ ABSL_GUARDED_BY(mu_);
};

// What was asked for and the group has otherwise is not to be missed.
// `from_name` is the setting that gave the starting position, if any did.
void WarnOfIgnored(const ConsumeOptions& options, absl::string_view from_name,
                   client::Client& client, std::ostream& err) {
  const NewGroupOptions& asked = options.of_new_group;
  if (from_name.empty() && asked.lease_duration->empty() &&
      asked.hand_off_timeout->empty()) {
    return;
  }
  const client::ConsumerOptions& wanted = options.consumer;
  const auto group =
      client.DescribeConsumerGroup(wanted.stream_name, wanted.group_name);
  if (!group.ok()) return;  // It is new; what else is wrong, joining will tell.
  const v1::ConsumerGroupSettings& has = group->settings();
  const auto warn = [&](absl::string_view option, absl::string_view instead) {
    err << "trireme: " << option
        << " is ignored because it applies only to a new group: group '"
        << wanted.group_name << "' " << instead << std::endl;
  };
  const auto check = [&](const CLI::Option* option, absl::Duration wants,
                         int64_t has_ms) {
    if (option->empty() || wants == absl::Milliseconds(has_ms)) return;
    warn(option->get_name(),
         "uses " + DurationText(absl::Milliseconds(has_ms)));
  };
  check(asked.lease_duration, wanted.lease_duration, has.lease_duration_ms());
  check(asked.hand_off_timeout, wanted.hand_off_timeout,
        has.hand_off_timeout_ms());
  if (!from_name.empty() &&
      wanted.from.type() != has.starting_position().type()) {
    warn(
        from_name,
        "resumes from its checkpoints; use `trireme group reset` to move them");
  }
}

int ConsumeWithFunction(Session& session, ConsumeOptions& options) {
  options.function.batches.filters = options.consumer.reading.filter.patterns;
  auto mapping = MappingOf(options.function);
  if (!mapping.ok()) {
    return session.FailUsage(std::string(mapping.status().message()));
  }
  std::string from_name = options.of_new_group.from->empty() ? "" : "--from";
  if (from_name.empty() && mapping->from.has_value()) {
    from_name = "StartingPosition";
    options.consumer.from = *mapping->from;
  }
  if (options.poll) options.consumer.reading.mode = client::ReadMode::kPoll;
  FunctionWorkerOptions worker = options.function.worker;
  worker.consumer = options.consumer;
  worker.mapping = *std::move(mapping);
  worker.function.command = options.program.command;
  worker.restarts_max = options.restarts_max;
  worker.raw = options.raw;
  return RunFunctionWorker(
      session, std::move(worker), [&](client::Client& client) {
        WarnOfIgnored(options, from_name, client, session.console().err);
      });
}

int Consume(Session& session, ConsumeOptions& options) {
  if (session.program.empty()) {
    return session.FailUsage(
        "no program to run; name it after --, as in `trireme consume STREAM "
        "--group GROUP -- PROGRAM`");
  }
  const auto program = FindProgram(session.program.front());
  if (!program.ok()) {
    return session.FailUsage(std::string(program.status().message()));
  }
  const auto from = ParseFrom(options.from);
  if (!from.ok()) return session.Fail(from.status());
  options.program.command = session.program;
  options.program.command.front() = *program;
  options.program.hand_off_timeout = options.consumer.hand_off_timeout;
  if (options.ack == "read") options.program.ack = AckMode::kRead;
  if (options.program.format.has_value() && options.ack != "read") {
    return session.FailUsage(
        "--format requires --ack read, because a program acknowledges the "
        "records of the default format");
  }
  if (options.restarts_max >= 0) {
    options.program.restarts_max = options.restarts_max;
  }
  options.consumer.from = *from;
  if (options.function.enabled) return ConsumeWithFunction(session, options);
  client::ReadingOptions& reading = options.consumer.reading;
  reading.unpack = !options.raw;
  reading.checkpoint = client::CheckpointMode::kExplicit;
  reading.records_max = options.program.ack == AckMode::kRead
                            ? kReadRecordsPerBatch
                            : kRecordsPerBatch;
  if (options.poll) reading.mode = client::ReadMode::kPoll;
  // A worker waits for its stream's nodes; whoever starts one wants to know.
  const auto client = session.client();
  if (!client.ok()) return session.Fail(client.status());
  const auto stream =
      (*client)->DescribeStreamSummary(options.consumer.stream_name);
  if (!stream.ok()) return session.Fail(stream.status());
  WarnOfIgnored(options, options.of_new_group.from->empty() ? "" : "--from",
                **client, session.console().err);
  // What Ctrl-C begins needs one that it does not cancel.
  const auto own = session.NewClient();
  if (!own.ok()) return session.Fail(own.status());
  // Then a closed standard output is an error that is seen.
  signal(SIGPIPE, SIG_IGN);
  KeepFreedMemory();
  return Consumption(session, options).Run(**own);
}

constexpr char kFooter[] = R"(
trireme consume STREAM --group GROUP [OPTIONS] -- PROGRAM [ARGUMENTS...]

Runs one copy of PROGRAM for each shard that the group assigns to this worker.
PROGRAM reads the shard's records from standard input, one JSON object per line:
  {"ShardId":"…","SequenceNumber":"…","ApproximateArrivalTimestamp":"…",
   "Data":"BASE64","PartitionKey":"…"}
Records from an aggregated record also have a SubSequenceNumber. Records with
headers also have "Headers":[{"Name":"…","Value":"BASE64"}].

To acknowledge a record and all earlier ones, PROGRAM prints a line with its
SequenceNumber, or {"SequenceNumber":"…","SubSequenceNumber":N}, and flushes.
Acknowledgments are checkpointed every second. Other lines are copied to
standard output. With --ack read, a record counts as processed once PROGRAM has
read it, and all output is copied.

PROGRAM should exit at the end of its input. If it exits earlier, it is
restarted with the unacknowledged records. Its environment has TRIREME_STREAM,
TRIREME_GROUP, TRIREME_WORKER_ID and TRIREME_SHARD_ID.

With --function, PROGRAM is an AWS Lambda runtime client instead. A pool of its
processes gets Lambda's Kinesis events, with the settings of an event source
mapping. Flags override the settings in --mapping. See docs/guides/lambda.md.

Ctrl-C lets the programs finish and hands their shards to other workers. A
second Ctrl-C exits immediately. See docs/guides/consumer-groups.md.

Examples:
  trireme consume orders --group billing -- ./worker.py
  trireme consume orders --group copy --ack read --format raw --until end -- cat
  trireme consume orders --group audit --from 1h --worker-id audit-1 -- ./audit
  trireme consume orders --group billing --mapping file://mapping.json \
    --function -- python3 -m awslambdaric app.handler
)";

void AddStallOptions(CLI::App& consume, client::ReadingOptions& reading) {
  AddDurationOption(consume, "--stall-warning", reading.stall_warning,
                    "Warn if the program has records of a shard and "
                    "acknowledges none for this long [default: 1m]",
                    {absl::Seconds(2), absl::Hours(24 * 365)});
  AddDurationOption(consume, "--stall-timeout", reading.stall_timeout,
                    "After this long, also stop the program and release the "
                    "shard to another worker [default: 20m]",
                    {absl::Seconds(2), absl::Hours(24 * 365)});
}

}  // namespace

void AddConsumeCommand(CLI::App& app, Session& session) {
  CLI::App* consume = app.add_subcommand(
      "consume", "Run a program as a worker of a consumer group");
  consume->footer(kFooter);
  const auto options = std::make_shared<ConsumeOptions>();
  client::ConsumerOptions& consumer = options->consumer;
  consume->add_option("STREAM", consumer.stream_name, "Name of the stream")
      ->required();
  consume
      ->add_option(
          "--group", consumer.group_name,
          "Name of the consumer group. The first worker creates the group")
      ->required();
  consume->add_option("--worker-id", consumer.worker_id,
                      "ID of this worker. A worker that joins with the same ID "
                      "replaces it [default: random]");
  NewGroupOptions& of_new_group = options->of_new_group;
  of_new_group.from = AddGroupFromOption(*consume, options->from,
                                         "Starting position of a new group");
  of_new_group.from->description(of_new_group.from->get_description() +
                                 " [default: trim-horizon]");
  of_new_group.lease_duration = AddDurationOption(
      *consume, "--lease-duration", consumer.lease_duration,
      "Time without a heartbeat after which a worker loses its shards, 1s to "
      "1h. Applies only to a new group [default: 10s]",
      {absl::Seconds(1), absl::Hours(1)});
  of_new_group.hand_off_timeout = AddDurationOption(
      *consume, "--hand-off-timeout", consumer.hand_off_timeout,
      "Time that a program has to finish when this worker releases its shard, "
      "up to 1h. Also sets the hand-off timeout of a new group [default: 30s]",
      {absl::Milliseconds(1), absl::Hours(1)});
  AddStallOptions(*consume, consumer.reading);
  consume
      ->add_option("--ack", options->ack,
                   "When a record counts as processed: once the program prints "
                   "its sequence number (lines), or once the program has read "
                   "it (read) [default: lines]")
      ->check(CLI::IsMember({"lines", "read"}));
  AddFormatOption(*consume, options->program.format)
      ->description(
          "How the program gets each record, as for `trireme get`: "
          "json, raw or a template. It requires --ack read");
  AddFilterOptions(*consume, consumer.reading.filter);
  AddUntilOption(*consume, consumer.reading);
  consume
      ->add_option(
          "--batch", options->program.records_max,
          "Maximum number of unacknowledged records per shard [default: 1000]")
      ->check(InRange(1, 1'000'000));
  consume
      ->add_option("--max-restarts", options->restarts_max,
                   "Number of consecutive restarts without an acknowledgment "
                   "after which the worker fails [default: unlimited]")
      ->check(InRange(0, 1'000'000));
  consume->add_flag(
      "--poll", options->poll,
      "Read an idle shard only once a second, with the permission "
      "of GetRecords instead of SubscribeToShard");
  consume->add_flag(
      "--raw", options->raw,
      "Deliver records as stored, without decompressing or deaggregating them");
  AddDecompressAllFlag(*consume, consumer.reading.decompress_all)
      ->excludes("--raw");
  AddFunctionFlags(*consume, options->function);
  consume->callback([&session, options] {
    session.command = [&session, options] {
      return Consume(session, *options);
    };
  });
}

}  // namespace trireme::cli
