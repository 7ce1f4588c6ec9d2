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

namespace task_internal {

// If a task is dropped, the last owner of this drops the caller of WhenAll.
struct Join {
  std::atomic<size_t> due;
  Resume<> resume;
};

inline Task<> RunAndJoin(Task<> task, std::shared_ptr<Join> join) {
  Task<> running = std::move(task);  // See Deliver.
  co_await running;
  if (--join->due == 0) join->resume();
}

template <typename T>
Task<> Store(Task<T> task, std::optional<T>* slot) {
  slot->emplace(co_await task);
}

}  // namespace task_internal

// Starts the tasks in order, and continues on the thread of the last one to
// end. Their arguments may refer to the caller's variables.
inline Task<> WhenAll(std::vector<Task<>> tasks) {
  if (tasks.size() <= 1) {
    for (Task<>& task : tasks) co_await task;
    co_return;
  }
  auto begin = [all = std::move(tasks)](Resume<> resume) mutable {
    const auto join = std::make_shared<task_internal::Join>();
    join->due = all.size();
    join->resume = std::move(resume);
    for (Task<>& task : all)
      Start(task_internal::RunAndJoin(std::move(task), join));
  };
  co_await Suspend(begin);
}

// The same with their results, in order.
template <typename T>
Task<std::vector<T>> WhenAll(std::vector<Task<T>> tasks) {
  std::vector<std::optional<T>> slots(tasks.size());
  std::vector<Task<>> stores;
  stores.reserve(tasks.size());
  for (size_t i = 0; i < tasks.size(); ++i)
    stores.push_back(task_internal::Store(std::move(tasks[i]), &slots[i]));
  co_await WhenAll(std::move(stores));
  std::vector<T> results;
  results.reserve(slots.size());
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
