#include "client/cli/queues/queue_worker.h"

#include <algorithm>
#include <csignal>
#include <deque>
#include <memory>
#include <thread>
#include <utility>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/strings/str_cat.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/clock.h"
#include "client/cli/output/exit_code.h"
#include "client/cli/output/format.h"
#include "client/cli/output/record_text.h"
#include "client/cli/output/standard_output.h"
#include "client/cli/queues/drained_backlog.h"
#include "client/cli/queues/job_process.h"
#include "client/cli/queues/queue_leases.h"
#include "client/error.h"
#include "client/internal/format/aggregation.h"
#include "client/status_macros.h"
#include "client/unpack_queue_record.h"
#include "proto/queue_limits.h"

namespace trireme::cli {
namespace {

constexpr absl::Duration kReceiveWaitMax = absl::Seconds(kQueueWaitSecondsMax);
constexpr absl::Duration kReceiveRetryPause = absl::Seconds(1);
// A queue's own timeout may be 0, which cannot be extended in time.
constexpr uint32_t kQueueTimeoutSecondsMin = 3;
// No valid key is longer, but an aggregate can hold one that is too long for
// the environment of a process.
constexpr size_t kKeyVariableBytesMax = 1'024;
// Linux rejects a variable of this size. Headers reach it only if their names
// consist of control characters, each of which takes six bytes in JSON.
constexpr size_t kVariableBytesLimit = 128 << 10;

// The main thread receives, and `concurrency` threads run the jobs. A job is a
// user record. A queue record is acknowledged once all its jobs have succeeded.
class QueueWorker {
 public:
  // Cancelling `receiver` stops the worker; `settler` must keep working then.
  QueueWorker(Session& session, const QueueWorkOptions& options,
              std::vector<std::string> command, uint32_t timeout_s,
              absl::Duration others_timeout, client::Client& receiver,
              client::Client& settler)
      : session_(session),
        options_(options),
        command_(std::move(command)),
        timeout_s_(timeout_s),
        others_timeout_(others_timeout),
        receiver_(receiver),
        settler_(settler),
        leases_(std::in_place, settler, options.queue, timeout_s,
                options.retry_delay_s.value_or(timeout_s),
                [this](const std::string& problem) { Report(problem); }) {}

  absl::Status Run() {
    std::vector<std::thread> threads;
    threads.reserve(options_.concurrency);
    for (uint32_t i = 0; i < options_.concurrency; ++i)
      threads.emplace_back([this] { RunJobs(); });
    ReceiveRecords();
    {
      absl::MutexLock lock(&mu_);
      is_closed_ = true;
    }
    for (std::thread& thread : threads) thread.join();
    leases_.reset();
    absl::MutexLock lock(&mu_);
    Summarize();
    return error_;
  }

 private:
  // A record of the queue. Its counts are guarded by mu_.
  struct Received {
    v1::QueueRecord record;
    size_t unfinished = 0;
    bool has_failed = false;
  };
  struct Job {
    std::shared_ptr<Received> from;
    client::UserRecord record;
  };

  bool HasFreeThread() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_) {
    return unfinished_ < options_.concurrency;
  }
  bool HasJobOrIsClosed() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_) {
    return !jobs_.empty() || is_closed_;
  }
  size_t AwaitFreeThreads() {
    absl::MutexLock lock(&mu_,
                         absl::Condition(this, &QueueWorker::HasFreeThread));
    return options_.concurrency - unfinished_;
  }
  // The time since --idle-exit has passed, which is negative until then.
  absl::Duration Overtime() {
    absl::MutexLock lock(&mu_);
    if (unfinished_ > 0) return -absl::InfiniteDuration();
    return absl::Now() - busy_at_ - options_.idle_exit;
  }

  // Whether the worker may exit, after a receive without records.
  absl::StatusOr<bool> IsIdle() {
    if (Overtime() < absl::ZeroDuration()) return false;
    const absl::Time now = absl::Now();
    CLIENT_ASSIGN_OR_RETURN(const v1::QueueBacklog backlog,
                            DrainedBacklog(receiver_, options_.queue));
    drained_at_ = absl::Now();
    if (backlog.in_flight_records() <= PendingRetries()) return true;
    // The records of a receiver that has crashed return within a visibility
    // timeout. Those that stay in flight for longer have a live receiver.
    if (!others_live_at_.has_value()) {
      others_live_at_ = now + others_timeout_ + kReceiveRetryPause;
      Report(absl::StrCat("waiting up to ",
                          absl::FormatDuration(others_timeout_),
                          " for the records that other receivers hold"));
    }
    return now >= *others_live_at_;
  }

  void Retry(const v1::QueueRecord& record) {
    leases_->Retry(record);
    absl::MutexLock lock(&mu_);
    ForgetDueRetries();
    retries_due_.push_back(
        absl::Now() +
        absl::Seconds(options_.retry_delay_s.value_or(timeout_s_)));
  }
  size_t PendingRetries() {
    absl::MutexLock lock(&mu_);
    ForgetDueRetries();
    return retries_due_.size();
  }
  void ForgetDueRetries() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_) {
    while (!retries_due_.empty() && retries_due_.front() <= absl::Now())
      retries_due_.pop_front();
  }

  // Takes no more records than can start, so other workers get the rest.
  void ReceiveRecords() {
    v1::ReceiveQueueRecordsRequest request;
    request.set_queue(options_.queue);
    request.set_visibility_timeout_seconds(timeout_s_);
    const absl::Duration wait =
        std::min({kReceiveWaitMax, session_.timeout / 2, options_.idle_exit});
    request.set_wait_time_seconds(
        std::max(1u, static_cast<uint32_t>(absl::ToInt64Seconds(wait))));
    client::Cancellation& stop = receiver_.cancellation();
    std::string reported;
    while (true) {
      request.set_limit(static_cast<uint32_t>(
          std::min<size_t>(AwaitFreeThreads(), kQueueBatchMax)));
      if (stop.cancelled()) return;
      auto records = receiver_.ReceiveQueueRecords(request);
      absl::StatusOr<bool> is_idle = false;
      if (!records.ok()) {
        is_idle = records.status();
      } else if (records->empty()) {
        is_idle = IsIdle();
      } else {
        others_live_at_.reset();
        for (const v1::QueueRecord& record : *records) leases_->Hold(record);
        for (v1::QueueRecord& record : *records) AddJobs(std::move(record));
      }
      if (stop.cancelled() || is_idle.value_or(false)) return;
      if (is_idle.ok()) {
        reported.clear();
        continue;
      }
      if (client::Classify(is_idle.status()) == client::Failure::kRefused ||
          std::min(Overtime(), absl::Now() - drained_at_) >= session_.timeout)
        return Abort(is_idle.status());
      const std::string problem(is_idle.status().message());
      if (std::exchange(reported, problem) != problem)
        Report(absl::StrCat("cannot receive records: ", problem, "; retrying"));
      stop.WaitFor(kReceiveRetryPause);
    }
  }

  absl::StatusOr<std::vector<client::UserRecord>> JobsIn(
      const v1::QueueRecord& record) const {
    if (!options_.raw)
      return client::UnpackQueueRecord(record, options_.decompress_all);
    client::UserRecord job;
    job.position.sequence_number = record.sequence_number();
    job.partition_key = record.partition_key();
    job.data = record.data();
    job.headers = client::CopyHeaders(record.headers());
    return std::vector<client::UserRecord>{std::move(job)};
  }

  void AddJobs(v1::QueueRecord record) {
    // A small record can unpack to a large one, so it waits for its turn.
    AwaitFreeThreads();
    auto jobs = JobsIn(record);
    if (!jobs.ok()) {
      Report(absl::StrCat("cannot unpack record ", record.sequence_number(),
                          ": ", jobs.status().message()));
      Retry(record);
      absl::MutexLock lock(&mu_);
      ++failed_;
      return;
    }
    if (jobs->empty()) return Acknowledge(record);
    record.clear_data();
    const auto received =
        std::make_shared<Received>(Received{std::move(record), jobs->size()});
    absl::MutexLock lock(&mu_);
    unfinished_ += jobs->size();
    for (client::UserRecord& job : *jobs)
      jobs_.push_back({received, std::move(job)});
  }

  void RunJobs() {
    while (true) {
      Job job;
      bool is_aborted = false;
      {
        absl::MutexLock lock(
            &mu_, absl::Condition(this, &QueueWorker::HasJobOrIsClosed));
        if (jobs_.empty()) return;
        job = std::move(jobs_.front());
        jobs_.pop_front();
        is_aborted = !error_.ok();
      }
      Finish(*job.from, !is_aborted && RunJob(job));
    }
  }

  // Returns whether the job has succeeded and its output is written.
  bool RunJob(const Job& job) {
    const client::RecordPosition& position = job.record.position;
    const uint32_t attempt = job.from->record.receive_count();
    const auto fail = [&](absl::string_view why) {
      Report(absl::StrCat("job ", position.sequence_number, ":",
                          position.sub_sequence_number, " failed in attempt ",
                          attempt, ": ", why));
      return false;
    };
    std::string headers = "TRIREME_HEADERS=";
    AppendHeadersJson(job.record.headers, &headers);
    if (headers.size() >= kVariableBytesLimit)
      return fail("its headers are too large for TRIREME_HEADERS");
    const absl::StatusOr<JobOutcome> outcome = RunJobProcess(
        command_,
        {"TRIREME_QUEUE=" + options_.queue,
         "TRIREME_SEQUENCE_NUMBER=" + position.sequence_number,
         absl::StrCat("TRIREME_SUB_SEQUENCE_NUMBER=",
                      position.sub_sequence_number),
         "TRIREME_PARTITION_KEY=" +
             job.record.partition_key.substr(0, kKeyVariableBytesMax),
         absl::StrCat("TRIREME_RECEIVE_COUNT=", attempt), headers},
        job.record.data, options_.job_timeout,
        [this](absl::string_view lines) { (void)Print(lines); });
    // These faults are the worker's. Continuing would turn good jobs into dead
    // letters.
    const absl::Status status =
        outcome.ok() ? Print("")
                     : absl::AbortedError(absl::StrCat(
                           "cannot start ", outcome.status().message()));
    if (!status.ok()) {
      Abort(status);
      return false;
    }
    if (outcome->ok()) return true;
    return fail(outcome->timed_out
                    ? "it ran longer than " +
                          absl::FormatDuration(options_.job_timeout)
                    : outcome->end.ToString());
  }

  void Finish(Received& from, bool has_succeeded) {
    bool is_last = false;
    {
      absl::MutexLock lock(&mu_);
      ++(has_succeeded ? succeeded_ : failed_);
      from.has_failed |= !has_succeeded;
      is_last = --from.unfinished == 0;
    }
    if (is_last && from.has_failed) Retry(from.record);
    if (is_last && !from.has_failed) Acknowledge(from.record);
    absl::MutexLock lock(&mu_);
    --unfinished_;
    busy_at_ = absl::Now();
  }

  void Acknowledge(const v1::QueueRecord& record) {
    leases_->Drop(record);
    v1::SettleQueueRecordsRequest request;
    request.set_queue(options_.queue);
    request.add_receipt_handles(record.receipt_handle());
    const auto failed = settler_.AcknowledgeQueueRecords(request);
    if (failed.ok() && failed->empty()) return;
    Report(absl::StrCat("cannot acknowledge record ", record.sequence_number(),
                        ", so it may run again: ",
                        failed.ok() ? failed->front().error_message()
                                    : std::string(failed.status().message())));
    // Without the permission, for example, every job would run again.
    if (!failed.ok() &&
        client::Classify(failed.status()) == client::Failure::kRefused)
      Abort(failed.status());
    absl::MutexLock lock(&mu_);
    ++unacknowledged_;
  }

  // Lets the running jobs finish, and starts no more.
  void Abort(const absl::Status& why) {
    {
      absl::MutexLock lock(&mu_);
      error_.Update(why);
    }
    receiver_.Cancel();
  }

  // Fails if this or any earlier output is lost.
  absl::Status Print(absl::string_view lines) {
    absl::MutexLock lock(&console_mu_);
    return FlushOutput(session_.console().out << lines);
  }
  void Report(const std::string& problem) {
    absl::MutexLock lock(&console_mu_);
    // One write, because the jobs share standard error.
    session_.console().err << absl::StrCat("trireme: ", TimeText(absl::Now()),
                                           " ", problem, "\n");
  }
  void Summarize() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_) {
    std::ostream& err = session_.console().err;
    if (session_.json()) {
      err << Dump({{"SucceededJobs", succeeded_},
                   {"FailedJobs", failed_},
                   {"UnacknowledgedRecords", unacknowledged_}},
                  false)
          << "\n";
      return;
    }
    err << "trireme: " << Counted(succeeded_, "job") << " succeeded, "
        << FormatCount(failed_) << " failed";
    if (unacknowledged_ > 0) {
      err << "; " << Counted(unacknowledged_, "record")
          << " could not be acknowledged";
    }
    err << "\n";
  }

  // Set at construction.
  Session& session_;
  const QueueWorkOptions& options_;
  const std::vector<std::string> command_;
  const uint32_t timeout_s_;
  const absl::Duration others_timeout_;  // Presumed of other receivers.
  client::Client& receiver_;
  client::Client& settler_;

  // Owned by the main thread.
  std::optional<absl::Time> others_live_at_;
  absl::Time drained_at_ = absl::InfinitePast();  // The last empty backlog.

  absl::Mutex console_mu_;  // Serializes writes to the console.

  absl::Mutex mu_;
  std::deque<Job> jobs_ ABSL_GUARDED_BY(mu_);    // Not started yet.
  size_t unfinished_ ABSL_GUARDED_BY(mu_) = 0;   // Those, and the running ones.
  bool is_closed_ ABSL_GUARDED_BY(mu_) = false;  // No more jobs will come.
  absl::Time busy_at_ ABSL_GUARDED_BY(mu_) = absl::Now();
  // When the records whose jobs have failed here are delivered again.
  std::deque<absl::Time> retries_due_ ABSL_GUARDED_BY(mu_);
  absl::Status error_ ABSL_GUARDED_BY(mu_);
  uint64_t succeeded_ ABSL_GUARDED_BY(mu_) = 0;
  uint64_t failed_ ABSL_GUARDED_BY(mu_) = 0;
  uint64_t unacknowledged_ ABSL_GUARDED_BY(mu_) = 0;

  std::optional<QueueLeases> leases_;  // Last, because its thread reports.
};

}  // namespace

int RunQueueWorker(Session& session, const QueueWorkOptions& options) {
  if (session.program.empty()) {
    return session.FailUsage(
        "no program was given; use `trireme queue work QUEUE -- PROGRAM "
        "[ARGUMENTS...]`");
  }
  std::vector<std::string> command = session.program;
  const auto program = FindProgram(command.front());
  if (!program.ok())
    return session.FailUsage(std::string(program.status().message()));
  command.front() = *program;
  const auto receiver = session.client();
  if (!receiver.ok()) return session.Fail(receiver.status());
  const auto queue = (*receiver)->DescribeQueue(options.queue);
  if (!queue.ok()) return session.Fail(queue.status());
  const auto settler = session.NewClient();
  if (!settler.ok()) return session.Fail(settler.status());
  // A closed pipe is then an error, and running jobs can finish.
  (void)std::signal(SIGPIPE, SIG_IGN);
  const uint32_t timeout_s = options.visibility_timeout_s.value_or(
      std::max(queue->visibility_timeout_seconds(), kQueueTimeoutSecondsMin));
  const absl::Duration others_timeout =
      absl::Seconds(std::max(timeout_s, queue->visibility_timeout_seconds()));
  const absl::Status status =
      QueueWorker(session, options, std::move(command), timeout_s,
                  others_timeout, **receiver, **settler)
          .Run();
  return status.ok() ? static_cast<int>(kExitOk) : session.Fail(status);
}

}  // namespace trireme::cli
