// Waits for a task on a thread that may block.
#ifndef TRIREME_SERVER_BASE_API_AWAIT_H_
#define TRIREME_SERVER_BASE_API_AWAIT_H_

#include <memory>
#include <optional>
#include <type_traits>
#include <utility>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "server/base/api/task.h"
#include "storage/base/monotonic_event.h"

namespace trireme {

// `Result` is a Status or a StatusOr, or has a field named `status`. It is
// Unavailable if the node stops and drops the task.
template <typename Result>
Result Await(Task<Result> task) {
  Result result;
  const absl::Status dropped =
      absl::UnavailableError("this node is shutting down");
  if constexpr (std::is_assignable_v<Result&, absl::Status>) {
    result = dropped;
  } else {
    result.status = dropped;
  }
  MonotonicEvent is_done;
  const auto set = [](MonotonicEvent* event) { event->Set(); };
  Start(std::move(task),
        [&result,
         wake = std::unique_ptr<MonotonicEvent, decltype(set)>(&is_done, set)](
            Result answer) { result = std::move(answer); });
  is_done.WaitFor(absl::InfiniteDuration());
  return result;
}

// The same with a time limit, after which the result is nothing. The task then
// continues on its own, so it must not refer to the caller's variables.
template <typename Result>
std::optional<Result> AwaitFor(Task<Result> task, absl::Duration timeout) {
  struct Outcome {
    MonotonicEvent is_done;
    std::optional<Result> result;
  };
  const auto outcome = std::make_shared<Outcome>();
  Start(std::move(task), [outcome](Result result) {
    outcome->result = std::move(result);
    outcome->is_done.Set();
  });
  if (!outcome->is_done.WaitFor(timeout)) return std::nullopt;
  return std::move(outcome->result);
}

}  // namespace trireme

#endif  // TRIREME_SERVER_BASE_API_AWAIT_H_
