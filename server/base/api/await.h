// Waits for a task on a thread that may block.
#ifndef TRIREME_SERVER_BASE_API_AWAIT_H_
#define TRIREME_SERVER_BASE_API_AWAIT_H_

#include <memory>
#include <type_traits>
#include <utility>

#include "absl/status/status.h"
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

}  // namespace trireme

#endif  // TRIREME_SERVER_BASE_API_AWAIT_H_
