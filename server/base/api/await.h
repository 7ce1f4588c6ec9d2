// For threads that may block: waits for what answers later.
#ifndef TRIREME_SERVER_BASE_API_AWAIT_H_
#define TRIREME_SERVER_BASE_API_AWAIT_H_

#include <memory>
#include <type_traits>
#include <utility>

#include "absl/functional/any_invocable.h"
#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "storage/base/monotonic_event.h"

namespace trireme {

// What `begin` answers, once it does; it is given what to call, once, with
// that. `Result` is a Status, or has one named `status`. A node that stops
// drops the callbacks in its pools and timers, and then the result is
// Unavailable.
template <typename Result>
Result Await(absl::FunctionRef<void(absl::AnyInvocable<void(Result)>)> begin) {
  Result result;
  const absl::Status dropped =
      absl::UnavailableError("this node is shutting down");
  if constexpr (std::is_same_v<Result, absl::Status>) {
    result = dropped;
  } else {
    result.status = dropped;
  }
  MonotonicEvent is_done;
  const auto set = [](MonotonicEvent* event) { event->Set(); };
  begin([&result, wake = std::unique_ptr<MonotonicEvent, decltype(set)>(
                      &is_done, set)](Result answer) mutable {
    result = std::move(answer);
    wake.reset();
  });
  is_done.WaitFor(absl::InfiniteDuration());
  return result;
}

}  // namespace trireme

#endif  // TRIREME_SERVER_BASE_API_AWAIT_H_
