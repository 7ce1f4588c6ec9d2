// Runs several tasks concurrently.
#ifndef TRIREME_SERVER_BASE_API_WHEN_ALL_H_
#define TRIREME_SERVER_BASE_API_WHEN_ALL_H_

#include <atomic>
#include <cstddef>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "server/base/api/task.h"

namespace trireme {

// Starts the tasks in order, and returns their results in that order. It
// continues on the thread of the last one to end. Their arguments may refer to
// the caller's variables.
template <typename T>
Task<std::vector<T>> WhenAll(std::vector<Task<T>> tasks) {
  std::vector<T> results;
  results.reserve(tasks.size());
  if (tasks.size() <= 1) {
    for (Task<T>& task : tasks) results.push_back(co_await task);
    co_return results;
  }
  // If a task is dropped, the last owner of this drops the caller.
  struct Join {
    std::atomic<size_t> due;
    Resume<> resume;
  };
  std::vector<std::optional<T>> slots(tasks.size());
  auto begin = [all = std::move(tasks), &slots](Resume<> resume) mutable {
    const auto join = std::make_shared<Join>();
    join->due = all.size();
    join->resume = std::move(resume);
    for (size_t i = 0; i < all.size(); ++i) {
      Start(std::move(all[i]), [join, slot = &slots[i]](T result) {
        slot->emplace(std::move(result));
        if (--join->due == 0) join->resume();
      });
    }
  };
  co_await Suspend(begin);
  for (std::optional<T>& slot : slots) results.push_back(*std::move(slot));
  co_return results;
}

// The same with the first error as the result.
inline Task<absl::Status> WhenAllOk(std::vector<Task<absl::Status>> tasks) {
  const std::vector<absl::Status> all = co_await WhenAll(std::move(tasks));
  absl::Status first;
  for (const absl::Status& status : all) first.Update(status);
  co_return first;
}

}  // namespace trireme

#endif  // TRIREME_SERVER_BASE_API_WHEN_ALL_H_
