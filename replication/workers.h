// Workers runs jobs on several stages, so that they can use several cores. A
// stage that submits a job usually runs it itself after its turn. Another
// thread joins in only when jobs pile up (replication/crew.h).
//
// Owned by a Node. Thread-safe. Jobs that have not begun when the stages stop
// are dropped.
#ifndef TRIREME_REPLICATION_WORKERS_H_
#define TRIREME_REPLICATION_WORKERS_H_

#include <cstddef>
#include <deque>
#include <optional>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/functional/any_invocable.h"
#include "absl/functional/function_ref.h"
#include "absl/strings/string_view.h"
#include "absl/synchronization/mutex.h"
#include "replication/stages.h"

namespace trireme {

class Workers {
 public:
  // It gets the number of its worker, which runs one job at a time.
  using Job = absl::AnyInvocable<void(size_t worker)>;

  // A further worker starts while `backlog_min` jobs are waiting.
  Workers(size_t count, size_t backlog_min)
      : count_(count), backlog_min_(backlog_min) {}

  // Once, before the stages start.
  void AddTo(Stages* stages, absl::string_view name);
  size_t count() const { return count_; }

  void Submit(Job job);
  // Runs `work` on this thread, and on up to `helpers` workers that come free
  // before it returns here. The runs must divide the work among themselves. It
  // waits only for the runs that have begun, so a stage may call it.
  void RunShared(size_t helpers, absl::FunctionRef<void()> work);

 private:
  void Run(size_t worker);
  // The worker that is to start now, if any.
  std::optional<size_t> TakeIdle() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);

  const size_t count_;
  const size_t backlog_min_;
  // Set by AddTo.
  Stages* stages_ = nullptr;
  std::vector<Stages::Stage> stage_of_;  // By worker.

  absl::Mutex mu_;
  std::deque<Job> jobs_ ABSL_GUARDED_BY(mu_);
  std::vector<size_t> idle_ ABSL_GUARDED_BY(mu_);
  // Its stage has been called, and has not begun yet.
  std::optional<size_t> starting_ ABSL_GUARDED_BY(mu_);
};

}  // namespace trireme

#endif  // TRIREME_REPLICATION_WORKERS_H_
