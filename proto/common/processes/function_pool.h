// FunctionPool runs a Lambda function in child processes. It serves Lambda's
// runtime API to each of them on a loopback port, so AWS's runtime clients run
// the handler unchanged (docs/guides/lambda.md).
//
// Thread-safe. The processes end with the pool, or with this process.
#ifndef TRIREME_PROTO_COMMON_PROCESSES_FUNCTION_POOL_H_
#define TRIREME_PROTO_COMMON_PROCESSES_FUNCTION_POOL_H_

#include <sys/types.h>

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <list>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"

namespace trireme {

// Lambda's limit for an event, and for a response.
inline constexpr size_t kFunctionPayloadBytesMax = 6U << 20;

struct FunctionOptions {
  std::vector<std::string> command;  // It begins with the program's path.
  std::string name;
  std::string region;
  absl::Duration timeout = absl::Seconds(60);  // Of one invocation.
  // Processes start when they are needed, up to this number.
  size_t concurrency = 1;
  // From the start of a process until it asks for its first event.
  absl::Duration init_timeout = absl::Seconds(60);
  int memory_size_mb = 128;  // Reported to the handler, but not enforced.
  // KEY=VALUE, added to the environment of this process.
  std::vector<std::string> environment;
  // A user who may connect to the runtime API, besides ours and root.
  std::optional<uid_t> user;
  // As in ChildOptions.
  std::vector<std::string> hidden_variables;
  // It takes each line that a handler prints, on another thread. Without it,
  // they go to our standard error.
  std::function<void(absl::string_view line)> on_output;
  bool shares_tmp = false;  // Otherwise each process has its own.
  // It is called once if the processes have to share /tmp after all.
  std::function<void(const std::string& message)> on_warning = nullptr;
};

// The result of an invocation whose event reached the handler.
struct Invocation {
  enum class Outcome {
    kSucceeded,
    kFunctionError,  // The handler reported an error, or its process ended.
    kTimedOut,
    kResponseTooLarge,
  };

  Outcome outcome = Outcome::kSucceeded;
  std::string request_id;
  std::string response;  // After kSucceeded.
  std::string error;     // Otherwise: one line for people.
  absl::Duration duration;
  bool has_crashed = false;     // The process has ended.
  bool was_terminated = false;  // SIGTERM or SIGINT has ended it.
};

class FunctionProcess;
class ParentThread;

class FunctionPool {
 public:
  struct Counts {
    uint64_t starts = 0;
    uint64_t failed_starts = 0;
    uint64_t failed_starts_in_a_row = 0;
    size_t processes = 0;
  };

  explicit FunctionPool(FunctionOptions options);
  // No call may be in flight. The processes get SIGTERM, and soon SIGKILL.
  ~FunctionPool();

  // Waits for a free process, and then for its response. `stops` is polled.
  // Errors: Unavailable if no process could be started or initialized, so the
  // event is not the cause; Cancelled once `stops` returns true.
  //
  // `stops` kills a handler that has the event. `stops_waiting` cancels the
  // call only before that. Either may be null. Callers are served in order, and
  // wait out the backoff after a failed start, so they can retry immediately.
  absl::StatusOr<Invocation> Invoke(
      absl::string_view event, absl::string_view function_arn,
      const std::function<bool()>& stops,
      const std::function<bool()>& stops_waiting = nullptr);

  // Waits until one process has initialized. Errors: as for Invoke.
  absl::Status Warm(const std::function<bool()>& stops);

  // Replaces the option. Processes that exist already are still used.
  void SetConcurrency(size_t concurrency);
  // Ends the processes that have had no event for `idle`, except for one.
  void EndSpare(absl::Duration idle);

  Counts counts() const;

 private:
  using Process = std::unique_ptr<FunctionProcess>;
  struct Waiter;

  // A process that is waiting for an event, or that has the waiter's.
  absl::StatusOr<Process> AcquireReady(Waiter& waiter);
  // An idle process, or null: the caller may start one, which is counted.
  absl::StatusOr<Process> Acquire(Waiter& waiter);
  Process AwaitHandOver(Waiter& waiter) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void HandOver(Process process);
  void Release(Process process);
  // Kills the process, if there is one, and frees its place.
  void Drop(Process process);
  // The same, for a process that failed to start. Returns the caller's error.
  absl::Status DropUnstarted(Process process, absl::string_view cause);
  void WakeFirstWaiter() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);

  // Set at construction.
  const FunctionOptions options_;
  const std::unique_ptr<ParentThread> parent_;

  std::atomic<bool> has_warned_ = false;

  // Guarded by mu_.
  mutable absl::Mutex mu_;
  size_t concurrency_ ABSL_GUARDED_BY(mu_) = options_.concurrency;
  std::vector<Process> idle_ ABSL_GUARDED_BY(mu_);  // The last is used first.
  std::list<Waiter*> waiters_ ABSL_GUARDED_BY(mu_);
  Counts counts_ ABSL_GUARDED_BY(mu_);
  absl::Status start_error_ ABSL_GUARDED_BY(mu_);
  // The end of the backoff, by SteadyNow.
  absl::Duration next_start_ ABSL_GUARDED_BY(mu_);
};

}  // namespace trireme

#endif  // TRIREME_PROTO_COMMON_PROCESSES_FUNCTION_POOL_H_
