#include "proto/common/processes/function_pool.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "proto/common/backoff.h"
#include "proto/common/processes/function_process.h"
#include "proto/common/processes/parent_thread.h"

namespace trireme {
namespace {

constexpr Backoff kStartBackoff(absl::Milliseconds(100), absl::Seconds(10));
// For callers that are not first in the queue, of which there may be hundreds.
constexpr absl::Duration kQueuedPollPeriod = absl::Milliseconds(250);
// The time between SIGTERM and SIGKILL when the pool ends.
constexpr absl::Duration kShutdownGrace = absl::Seconds(2);

}  // namespace

// A caller that needs a process. The pool's lock guards all but the first three
// fields.
struct FunctionPool::Waiter {
  const std::function<bool()> stops;
  const std::optional<absl::string_view> event = std::nullopt;
  const absl::string_view function_arn = {};

  absl::CondVar turn;
  // HandOver has taken it from the queue, and will set `process`.
  bool is_claimed = false;
  Process process = nullptr;
  bool is_sent = false;  // The process has the event already.
};

FunctionPool::FunctionPool(FunctionOptions options)
    : options_(std::move(options)), parent_(std::make_unique<ParentThread>()) {}

FunctionPool::~FunctionPool() {
  absl::MutexLock lock(&mu_);
  for (const Process& process : idle_) process->AskToEnd();
  const absl::Duration deadline = SteadyNow() + kShutdownGrace;
  for (const Process& process : idle_) process->AwaitEnd(deadline);
  idle_.clear();
}

absl::StatusOr<Invocation> FunctionPool::Invoke(
    absl::string_view event, absl::string_view function_arn,
    const std::function<bool()>& stops,
    const std::function<bool()>& stops_waiting) {
  Waiter waiter{.stops =
                    [&] {
                      return (stops && stops()) ||
                             (stops_waiting && stops_waiting());
                    },
                .event = event,
                .function_arn = function_arn};
  absl::StatusOr<Process> ready = AcquireReady(waiter);
  if (!ready.ok()) return ready.status();
  Process process = *std::move(ready);
  const bool is_new = !process->was_invoked();
  if (!waiter.is_sent) process->Send(event, function_arn);
  absl::StatusOr<Invocation> invocation = process->AwaitResult(stops);
  if (absl::IsUnavailable(invocation.status())) {
    return DropUnstarted(std::move(process), invocation.status().message());
  }
  if (is_new && invocation.ok()) {
    absl::MutexLock lock(&mu_);
    counts_.failed_starts_in_a_row = 0;
  }
  // A handler that timed out is dead before its event can be retried.
  if (process->is_reusable()) {
    HandOver(std::move(process));
  } else {
    Drop(std::move(process));
  }
  return invocation;
}

absl::Status FunctionPool::Warm(const std::function<bool()>& stops) {
  Waiter waiter{.stops = stops};
  absl::StatusOr<Process> ready = AcquireReady(waiter);
  if (!ready.ok()) return ready.status();
  Release(*std::move(ready));
  return absl::OkStatus();
}

void FunctionPool::SetConcurrency(size_t concurrency) {
  const absl::MutexLock lock(&mu_);
  concurrency_ = concurrency;
}

void FunctionPool::EndSpare(absl::Duration idle) {
  std::vector<Process> spare;
  {
    const absl::MutexLock lock(&mu_);
    while (idle_.size() > 1 && SteadyNow() - idle_.front()->sent_at() >= idle) {
      spare.push_back(std::move(idle_.front()));
      idle_.erase(idle_.begin());
    }
  }
  for (Process& process : spare) Drop(std::move(process));
}

FunctionPool::Counts FunctionPool::counts() const {
  absl::MutexLock lock(&mu_);
  return counts_;
}

absl::StatusOr<FunctionPool::Process> FunctionPool::AcquireReady(
    Waiter& waiter) {
  while (true) {
    absl::StatusOr<Process> acquired = Acquire(waiter);
    if (!acquired.ok() || waiter.is_sent) return acquired;
    const bool is_new = *acquired == nullptr;
    if (is_new) acquired = FunctionProcess::Start(options_, *parent_);
    if (!acquired.ok()) {
      return DropUnstarted(nullptr, acquired.status().message());
    }
    Process process = *std::move(acquired);
    if (!process->warning().empty() && options_.on_warning &&
        !has_warned_.exchange(true))
      options_.on_warning(process->warning());
    absl::Status ready = process->AwaitReady(waiter.stops);
    if (ready.ok()) return process;
    if (absl::IsCancelled(ready)) {
      Release(std::move(process));
      return ready;
    }
    if (is_new) return DropUnstarted(std::move(process), ready.message());
    // It ended while it was idle, which is no fault of this event.
    Drop(std::move(process));
  }
}

absl::StatusOr<FunctionPool::Process> FunctionPool::Acquire(Waiter& waiter) {
  const std::function<bool()>& stops = waiter.stops;
  if (stops && stops()) return absl::CancelledError("the call was cancelled");
  absl::MutexLock lock(&mu_);
  const auto place = waiters_.insert(waiters_.end(), &waiter);
  const uint64_t failed_starts = counts_.failed_starts;
  absl::StatusOr<Process> result = Process();
  while (true) {
    if (waiter.is_claimed) return AwaitHandOver(waiter);
    const bool is_first = place == waiters_.begin();
    if (is_first && !idle_.empty()) {
      result = std::move(idle_.back());
      idle_.pop_back();
      break;
    }
    if (counts_.processes == 0 && counts_.failed_starts != failed_starts) {
      result = start_error_;
      break;
    }
    if (is_first && counts_.processes < concurrency_ &&
        SteadyNow() >= next_start_) {
      ++counts_.processes;
      ++counts_.starts;
      break;
    }
    if (!waiter.turn.WaitWithTimeout(
            &mu_, is_first ? kStopPollPeriod : kQueuedPollPeriod))
      continue;
    mu_.Unlock();
    const bool stopped = stops && stops();
    mu_.Lock();
    if (stopped && !waiter.is_claimed) {
      result = absl::CancelledError("the call was cancelled");
      break;
    }
  }
  waiters_.erase(place);
  if (!idle_.empty() || counts_.processes < concurrency_) {
    WakeFirstWaiter();
  }
  return result;
}

FunctionPool::Process FunctionPool::AwaitHandOver(Waiter& waiter) {
  while (waiter.process == nullptr) waiter.turn.Wait(&mu_);
  waiter.is_claimed = false;
  return std::move(waiter.process);
}

// This thread sends the next caller's event, so that the handler is not idle
// while that caller's thread wakes up.
void FunctionPool::HandOver(Process process) {
  Waiter* next = nullptr;
  {
    absl::MutexLock lock(&mu_);
    if (waiters_.empty() || !waiters_.front()->event.has_value()) {
      idle_.push_back(std::move(process));
      return WakeFirstWaiter();
    }
    next = waiters_.front();
    next->is_claimed = true;
    waiters_.pop_front();
    if (!idle_.empty() || counts_.processes < concurrency_) {
      WakeFirstWaiter();
    }
  }
  const bool sends = process->IsReadySoon() && !next->stops();
  if (sends) process->Send(next->event.value_or(""), next->function_arn);
  absl::MutexLock lock(&mu_);
  next->is_sent = sends;
  next->process = std::move(process);
  next->turn.Signal();
}

void FunctionPool::Release(Process process) {
  absl::MutexLock lock(&mu_);
  idle_.push_back(std::move(process));
  WakeFirstWaiter();
}

void FunctionPool::Drop(Process process) {
  process = nullptr;
  absl::MutexLock lock(&mu_);
  --counts_.processes;
  WakeFirstWaiter();
}

absl::Status FunctionPool::DropUnstarted(Process process,
                                         absl::string_view cause) {
  process = nullptr;
  absl::MutexLock lock(&mu_);
  --counts_.processes;
  ++counts_.failed_starts;
  next_start_ =
      SteadyNow() + kStartBackoff.Delay(counts_.failed_starts_in_a_row++);
  start_error_ = absl::UnavailableError(
      absl::StrCat("cannot start the function '", options_.name, "': ", cause));
  WakeFirstWaiter();
  return start_error_;
}

void FunctionPool::WakeFirstWaiter() {
  if (!waiters_.empty()) waiters_.front()->turn.Signal();
}

}  // namespace trireme
