// trireme queue create | list | describe | update | delete | receive |
// acknowledge | restore | work
#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "client/cli/output/record_format.h"
#include "client/cli/output/record_text.h"
#include "client/cli/output/standard_output.h"
#include "client/cli/output/table.h"
#include "client/cli/queues/drained_backlog.h"
#include "client/cli/queues/queue_worker.h"
#include "client/cli/session/commands.h"
#include "client/cli/session/conclude.h"
#include "client/internal/format/aggregation.h"
#include "client/unpack_queue_record.h"
#include "proto/queue_limits.h"

namespace trireme::cli {
namespace {

constexpr uint64_t kConcurrentJobsMax = 256;

struct QueueOptions {
  std::string name;
  std::string stream;
  std::string from = "latest";
  std::optional<uint32_t> visibility_timeout_s;
  std::optional<uint32_t> max_receives;
  uint32_t limit = kQueueBatchMax;
  uint32_t wait_s = kQueueWaitSecondsDefault;
  bool dead_letters = false;
  bool acknowledge = false;
  bool deaggregate = false;
  bool decompress_all = false;
  std::optional<RecordFormat> format;
  std::vector<std::string> handles;

  client::QueueLine line() const {
    return dead_letters ? client::QueueLine::kDeadLetters
                        : client::QueueLine::kRecords;
  }
};
using QueueRun = int (*)(Session&, client::Client&, const QueueOptions&);

Json JsonOf(const v1::Queue& queue) {
  return {
      {"QueueName", queue.queue_name()},
      {"QueueARN", queue.queue_arn()},
      {"QueueStatus", v1::Queue::Status_Name(queue.queue_status())},
      {"QueueCreationTimestamp", FormatTime(queue.queue_creation_timestamp())},
      {"StreamName", queue.stream_name()},
      {"VisibilityTimeoutSeconds", queue.visibility_timeout_seconds()},
      {"MaxReceiveCount", queue.max_receive_count()}};
}

Json JsonOf(const v1::QueueBacklog& backlog) {
  return {{"WaitingRecords", backlog.waiting_records()},
          {"WaitingIsLowerBound", backlog.waiting_is_lower_bound()},
          {"InFlightRecords", backlog.in_flight_records()},
          {"DeadLetterRecords", backlog.dead_letter_records()},
          {"MissedRecords", backlog.missed_records()},
          {"OldestRecordAgeMillis", backlog.oldest_record_age_millis()}};
}

void PrintBacklog(const v1::QueueBacklog& backlog, std::ostream& out) {
  const int64_t age_ms = backlog.oldest_record_age_millis();
  out << "\nWaiting:        "
      << (backlog.waiting_is_lower_bound() ? "at least " : "")
      << FormatCount(backlog.waiting_records())
      << "\nIn flight:      " << FormatCount(backlog.in_flight_records())
      << "\nDead letters:   " << FormatCount(backlog.dead_letter_records())
      << "\nOldest record:  "
      << (age_ms == 0 ? "none"
                      : DurationText(absl::Milliseconds(age_ms)) + " old")
      << "\n";
  if (backlog.missed_records() == 0) return;
  out << "Missed:         at least " << FormatCount(backlog.missed_records())
      << ", which expired or were trimmed before they were acknowledged\n";
}

int TellAll(Session& session, const std::vector<v1::Queue>& queues) {
  Json all = Json::array();
  Table table({{"QUEUE"},
               {"STREAM"},
               {"STATUS"},
               {"VISIBILITY TIMEOUT", Align::kRight},
               {"MAX RECEIVES", Align::kRight},
               {"ARN"}});
  for (const v1::Queue& queue : queues) {
    all.push_back(JsonOf(queue));
    table.AddRow({queue.queue_name(), queue.stream_name(),
                  v1::Queue::Status_Name(queue.queue_status()),
                  absl::StrCat(queue.visibility_timeout_seconds(), " s"),
                  queue.max_receive_count() == 0
                      ? "unlimited"
                      : absl::StrCat(queue.max_receive_count()),
                  queue.queue_arn()});
  }
  if (session.json()) return ShowJson(session, {{"Queues", all}});
  return ShowTable(session, table);
}

int Tell(Session& session, const absl::StatusOr<v1::Queue>& queue,
         absl::string_view what) {
  if (!queue.ok()) return session.Fail(queue.status());
  return Conclude(session, absl::OkStatus(), JsonOf(*queue),
                  absl::StrCat("queue ", queue->queue_name(), " ", what));
}

int Create(Session& session, client::Client& client,
           const QueueOptions& options) {
  v1::CreateQueueRequest request;
  request.set_queue_name(options.name);
  request.set_stream_name(options.stream);
  const absl::StatusOr<v1::StartingPosition> from = ParseFrom(options.from);
  if (!from.ok()) return session.Fail(from.status());
  if (from->type() == v1::TRIM_HORIZON)
    request.set_start(v1::CreateQueueRequest::TRIM_HORIZON);
  if (from->has_timestamp()) {
    request.set_start(v1::CreateQueueRequest::AT_TIMESTAMP);
    *request.mutable_timestamp() = from->timestamp();
  }
  if (options.visibility_timeout_s)
    request.set_visibility_timeout_seconds(*options.visibility_timeout_s);
  if (options.max_receives)
    request.set_max_receive_count(*options.max_receives);
  return Tell(session, client.CreateQueue(request), "is being created");
}

int ListAll(Session& session, client::Client& client,
            const QueueOptions& options) {
  auto queues = client.ListQueues(options.stream);
  if (!queues.ok()) return session.Fail(queues.status());
  std::ranges::sort(*queues, {}, &v1::Queue::queue_name);
  return TellAll(session, *queues);
}

int Describe(Session& session, client::Client& client,
             const QueueOptions& options) {
  const auto described = client.DescribeQueueWithBacklog(options.name);
  if (!described.ok()) return session.Fail(described.status());
  std::ostream& out = session.console().out;
  if (session.json()) {
    Json queue = JsonOf(described->queue());
    if (described->has_backlog()) {
      queue["Backlog"] = JsonOf(described->backlog());
    } else {
      queue["BacklogError"] = described->backlog_error();
    }
    return ShowJson(session, {{"Queues", Json::array({queue})}});
  }
  TellAll(session, {described->queue()});
  if (described->has_backlog()) {
    PrintBacklog(described->backlog(), out);
  } else {
    Warn(session, "cannot measure the backlog: " + described->backlog_error());
  }
  return kExitOk;
}

int Update(Session& session, client::Client& client,
           const QueueOptions& options) {
  v1::UpdateQueueRequest request;
  request.set_queue(options.name);
  if (options.visibility_timeout_s)
    request.set_visibility_timeout_seconds(*options.visibility_timeout_s);
  if (options.max_receives)
    request.set_max_receive_count(*options.max_receives);
  return Tell(session, client.UpdateQueue(request), "was updated");
}

int Delete(Session& session, client::Client& client,
           const QueueOptions& options) {
  return Conclude(session, client.DeleteQueue(options.name),
                  {{"QueueName", options.name}, {"QueueStatus", "DELETING"}},
                  absl::StrCat("queue ", options.name, " is being deleted"));
}

int TellFailed(Session& session,
               const absl::StatusOr<std::vector<v1::FailedReceipt>>& failed,
               const std::string& done) {
  if (!failed.ok()) return session.Fail(failed.status());
  Json all = Json::array();
  for (const v1::FailedReceipt& receipt : *failed) {
    all.push_back({{"ReceiptHandle", receipt.receipt_handle()},
                   {"ErrorCode", receipt.error_code()},
                   {"ErrorMessage", receipt.error_message()}});
    if (!session.json())
      session.console().err << "trireme: " << receipt.error_message() << "\n";
  }
  if (session.json()) {
    session.console().out << Dump({{"Failed", all}}, true) << "\n";
  } else if (failed->empty()) {
    session.console().out << done << "\n";
  }
  return failed->empty() ? kExitOk : kExitPartial;
}

// `job` is the record itself, or one of the user records in it.
void PrintJob(Session& session, const v1::QueueRecord& record,
              client::UserRecord job, const QueueOptions& options) {
  std::ostream& out = session.console().out;
  if (options.format.has_value()) {
    job.position.sequence_number = record.sequence_number();
    const std::string first_fields = absl::StrCat(
        R"("ReceiptHandle":)", Dump(record.receipt_handle(), false),
        R"(,"ReceiveCount":)", record.receive_count(), ",");
    std::string text;
    options.format->Append(/*shard_id=*/"", job, &text, first_fields);
    out << text;
    return;
  }
  if (!session.json()) {
    out << job.data << "\n";
    return;
  }
  Json json = {{"ReceiptHandle", record.receipt_handle()},
               {"SequenceNumber", record.sequence_number()},
               {"PartitionKey", job.partition_key},
               {"Data", absl::Base64Escape(job.data)},
               {"ReceiveCount", record.receive_count()}};
  if (job.aggregated)
    json["SubSequenceNumber"] = job.position.sub_sequence_number;
  std::string line = Dump(json, false);
  if (!job.headers.empty()) {
    line.back() = ',';
    line.append(R"("Headers":)");
    AppendHeadersJson(job.headers, &line);
    line.push_back('}');
  }
  out << line << "\n";
}

void PrintReceived(Session& session, const v1::QueueRecord& record,
                   const QueueOptions& options) {
  if (options.deaggregate) {
    const auto jobs = client::UnpackQueueRecord(record, options.decompress_all);
    if (jobs.ok()) {
      for (const client::UserRecord& job : *jobs)
        PrintJob(session, record, job, options);
      return;
    }
    Warn(session,
         absl::StrCat(
             "cannot unpack record ", record.sequence_number(),
             ", so it is printed as stored: ", jobs.status().message()));
  }
  client::UserRecord stored;
  stored.partition_key = record.partition_key();
  stored.data = record.data();
  stored.headers = client::CopyHeaders(record.headers());
  PrintJob(session, record, stored, options);
}

// Returns no records only if none is waiting.
absl::StatusOr<std::vector<v1::QueueRecord>> ReceiveUnlessDrained(
    client::Client& client, v1::ReceiveQueueRecordsRequest request,
    absl::Duration timeout) {
  const absl::Time deadline =
      absl::Now() + absl::Seconds(request.wait_time_seconds()) + timeout;
  while (true) {
    auto records = client.ReceiveQueueRecords(request);
    if (!records.ok() || !records->empty()) return records;
    absl::Status drained = DrainedBacklog(client, request.queue()).status();
    if (drained.ok()) return records;
    if (!absl::IsUnavailable(drained) || absl::Now() >= deadline)
      return drained;
    request.set_wait_time_seconds(1);
  }
}

int Receive(Session& session, client::Client& client,
            const QueueOptions& options) {
  v1::ReceiveQueueRecordsRequest request;
  request.set_queue(options.name);
  request.set_limit(options.limit);
  request.set_wait_time_seconds(options.wait_s);
  if (options.visibility_timeout_s)
    request.set_visibility_timeout_seconds(*options.visibility_timeout_s);
  const auto records =
      options.dead_letters
          ? client.ReceiveQueueRecords(request, options.line())
          : ReceiveUnlessDrained(client, request, session.timeout);
  if (!records.ok()) return session.Fail(records.status());
  v1::SettleQueueRecordsRequest received;
  received.set_queue(options.name);
  for (const v1::QueueRecord& record : *records) {
    received.add_receipt_handles(record.receipt_handle());
    PrintReceived(session, record, options);
  }
  const absl::Status written = FlushOutput(session.console().out);
  if (!written.ok()) {
    return session.Fail(absl::AbortedError(
        absl::StrCat(written.message(), "; no record was acknowledged")));
  }
  if (!options.acknowledge || records->empty()) return kExitOk;
  const auto failed = client.AcknowledgeQueueRecords(received, options.line());
  if (failed.ok() && failed->empty()) return kExitOk;
  return TellFailed(session, failed, "");
}

v1::SettleQueueRecordsRequest SettleOf(const QueueOptions& options) {
  v1::SettleQueueRecordsRequest request;
  request.set_queue(options.name);
  for (const std::string& handle : options.handles)
    request.add_receipt_handles(handle);
  return request;
}

int Acknowledge(Session& session, client::Client& client,
                const QueueOptions& options) {
  return TellFailed(
      session,
      client.AcknowledgeQueueRecords(SettleOf(options), options.line()),
      "acknowledged");
}

int Restore(Session& session, client::Client& client,
            const QueueOptions& options) {
  return TellFailed(session,
                    client.RestoreDeadLetterQueueRecords(SettleOf(options)),
                    "restored to the queue");
}

void AddReceiveOptions(CLI::App* receive, QueueOptions* options) {
  receive
      ->add_option(
          "--limit", options->limit,
          "Maximum number of records to receive, from 1 to 10 [default: 10]")
      ->check(InRange(1, kQueueBatchMax));
  receive->add_option(
      "--wait", options->wait_s,
      "Seconds to wait for the first record, from 0 to 20 [default: 9]");
  receive->add_option("--visibility-timeout", options->visibility_timeout_s,
                      "Seconds for which the records are hidden from other "
                      "receivers [default: the queue's setting]");
  receive->add_flag("--acknowledge", options->acknowledge,
                    "Acknowledge the records after printing them");
  AddDeaggregateFlag(*receive, options->deaggregate);
  AddDecompressAllFlag(*receive, options->decompress_all)
      ->needs("--deaggregate");
  AddFormatOption(*receive, options->format);
}

constexpr char kQueueWorkFooter[] = R"(
trireme queue work QUEUE [OPTIONS] -- PROGRAM [ARGUMENTS...]

Starts PROGRAM once for each job, with the job's data on standard input. Exit
code 0 acknowledges the job. Otherwise the job is retried until it becomes a
dead letter. The job is hidden from other workers while it runs.

Each user record of an aggregated record is a job. If one of them fails, all
jobs of that record are retried.

The environment has TRIREME_QUEUE, TRIREME_PARTITION_KEY, TRIREME_RECEIVE_COUNT,
TRIREME_SEQUENCE_NUMBER, TRIREME_SUB_SEQUENCE_NUMBER and TRIREME_HEADERS, which
is a JSON array of {"Name":"…","Value":"BASE64"}. The output of PROGRAM goes to
standard output.

Ctrl-C finishes the jobs that were received. A second Ctrl-C exits immediately.

Examples:
  trireme queue work thumbnails --concurrency 8 -- ./resize.py
  trireme queue work mail --job-timeout 2m --idle-exit 10s -- ./send
)";

void AddQueueWorkCommand(CLI::App& queue, Session& session) {
  CLI::App* const work =
      queue.add_subcommand("work", "Run a program for each job in a queue");
  work->footer(kQueueWorkFooter);
  const auto options = std::make_shared<QueueWorkOptions>();
  work->add_option("QUEUE", options->queue, "Queue name or ARN")->required();
  work->add_option(
          "--concurrency", options->concurrency,
          "Number of jobs to run concurrently, from 1 to 256 [default: 1]")
      ->check(InRange(1, kConcurrentJobsMax));
  work->add_option("--visibility-timeout", options->visibility_timeout_s,
                   "Seconds until other workers receive this worker's jobs if "
                   "it dies [default: the queue's setting, at least 3]")
      ->check(InRange(1, kQueueVisibilitySecondsMax));
  work->add_option("--retry-delay", options->retry_delay_s,
                   "Seconds until a failed job is delivered again [default: "
                   "the visibility timeout]")
      ->check(InRange(0, kQueueVisibilitySecondsMax));
  AddDurationOption(*work, "--job-timeout", options->job_timeout,
                    "Time limit for one job. A job that runs longer is stopped "
                    "and counts as failed [default: no limit]");
  AddDurationOption(*work, "--idle-exit", options->idle_exit,
                    "Exit after this long without a job, once the backlog is "
                    "empty. Fail if that is still unknown after --timeout "
                    "[default: never]");
  work->add_flag("--raw", options->raw,
                 "Do not decompress or deaggregate records");
  AddDecompressAllFlag(*work, options->decompress_all)->excludes("--raw");
  RunWithoutClient(*work, session, options, RunQueueWorker);
}

void AddQueueSettingOptions(CLI::App* command, QueueOptions* options,
                            bool is_new) {
  command->add_option(
      "--visibility-timeout", options->visibility_timeout_s,
      absl::StrCat("Seconds for which a received record is hidden from other "
                   "receivers, from 0 to 43200",
                   is_new ? " [default: 30]" : ""));
  command->add_option(
      "--max-receives", options->max_receives,
      absl::StrCat("Number of receives after which an unacknowledged record "
                   "becomes a dead letter, up to 1000. 0 disables dead letters",
                   is_new ? " [default: 6]" : ""));
}

constexpr char kQueueFooter[] = R"(
A queue delivers each record of a stream to one receiver at a time, until the
record is acknowledged. It does not preserve order.

Examples:
  trireme queue create jobs --stream orders
  trireme queue work jobs --concurrency 4 -- ./job.py
  trireme queue receive jobs --acknowledge
  trireme queue describe jobs
)";
constexpr char kQueueCreateFooter[] = R"(
By default, the queue delivers the records that are put after this command
returns. With a time, it delivers every record that arrived at or after it.

Examples:
  trireme queue create jobs --stream orders
  trireme queue create replay --stream orders --from 2h
  trireme queue create backfill --stream orders --from trim-horizon
)";
constexpr char kQueueReceiveFooter[] = R"(
Without --acknowledge, the records are delivered again when their visibility
timeout ends. --output json and --format json show their receipt handles and
headers. `trireme get --help` describes the formats; a queue has no %p or %T.

Examples:
  trireme queue receive jobs --acknowledge
  trireme queue receive jobs --dead-letters --output json
)";
constexpr char kQueueAcknowledgeFooter[] = R"help(
Examples:
  handle=$(trireme queue receive jobs --limit 1 --output json |
    jq -r .ReceiptHandle)
  trireme queue acknowledge jobs "$handle"
)help";
constexpr char kQueueRestoreFooter[] = R"help(
Examples:
  handle=$(trireme queue receive jobs --dead-letters --limit 1 --output json |
    jq -r .ReceiptHandle)
  trireme queue restore jobs "$handle"
)help";

}  // namespace

void AddQueueCommands(CLI::App& app, Session& session) {
  CLI::App* const queue =
      app.add_subcommand("queue", "Manage queues and receive their records");
  queue->require_subcommand(1);
  queue->footer(kQueueFooter);
  const auto options = std::make_shared<QueueOptions>();
  const auto add = [&, options](const char* name, const char* help,
                                QueueRun run) {
    CLI::App* const added = queue->add_subcommand(name, help);
    RunWithClient(*added, session, options, run);
    return added;
  };
  const auto add_named = [&](const char* name, const char* help, QueueRun run) {
    CLI::App* const added = add(name, help, run);
    added
        ->add_option("QUEUE", options->name,
                     absl::string_view(name) == "create" ? "Queue name"
                                                         : "Queue name or ARN")
        ->required();
    return added;
  };
  CLI::App* const create = add_named("create", "Create a queue", Create);
  create->footer(kQueueCreateFooter);
  create->add_option("--stream", options->stream, "Stream to read")->required();
  CLI::Option* const from =
      AddGroupFromOption(*create, options->from, "Where the queue starts");
  from->description(from->get_description() + " [default: latest]");
  AddQueueSettingOptions(create, options.get(), /*is_new=*/true);
  add("list", "List queues", ListAll)
      ->footer("\nExamples:\n  trireme queue list --stream orders\n")
      ->add_option("--stream", options->stream,
                   "List only this stream's queues");
  add_named("describe", "Show a queue's settings and backlog", Describe)
      ->footer("\nExamples:\n  trireme queue describe jobs\n");
  CLI::App* const update =
      add_named("update", "Change a queue's settings", Update);
  update->footer("\nExamples:\n  trireme queue update jobs --max-receives 3\n");
  AddQueueSettingOptions(update, options.get(), /*is_new=*/false);
  add_named("delete", "Delete a queue, but not the stream's records", Delete)
      ->footer("\nExamples:\n  trireme queue delete jobs\n");
  CLI::App* const receive =
      add_named("receive", "Receive and print records", Receive);
  receive->footer(kQueueReceiveFooter);
  AddReceiveOptions(receive, options.get());
  CLI::App* const acknowledge =
      add_named("acknowledge", "Acknowledge received records", Acknowledge);
  acknowledge->footer(kQueueAcknowledgeFooter);
  CLI::App* const restore =
      add_named("restore", "Return dead letters to the queue", Restore);
  restore->footer(kQueueRestoreFooter);
  for (CLI::App* const command : {acknowledge, restore}) {
    command
        ->add_option(
            "RECEIPT-HANDLE", options->handles,
            "1 to 10 receipt handles from `queue receive --output json`")
        ->required();
  }
  receive->add_flag("--dead-letters", options->dead_letters,
                    "Receive dead letters instead of ordinary records");
  acknowledge->add_flag(
      "--dead-letters", options->dead_letters,
      "Acknowledge records that were received as dead letters");
  AddQueueWorkCommand(*queue, session);
}

}  // namespace trireme::cli
