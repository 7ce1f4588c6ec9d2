// WorkPool runs short jobs on a few threads of its own, so that neither the
// transport's threads nor the applier wait for a disk: reads of shard logs,
// wakes of subscribers, continuations of control calls.
//
// Owned by a FrontEnd (one for reads, one for pushes). Nothing survives a
// crash.
#ifndef TRIREME_SERVER_BASE_API_WORK_POOL_H_
#define TRIREME_SERVER_BASE_API_WORK_POOL_H_

#include <cstddef>
#include <deque>
#include <memory>
#include <string>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/functional/any_invocable.h"
#include "absl/synchronization/mutex.h"
#include "server/base/api/task.h"
#include "storage/base/machine.h"

namespace trireme {

class WorkPool {
 public:
  using Job = absl::AnyInvocable<void()>;

  // With `threads` == 0 nothing runs but in RunOne: for tests that want to say
  // when. `queue_max` does not bound Schedule.
  WorkPool(const std::string& name, int threads, size_t queue_max);
  // Drops the jobs that have not begun.
  ~WorkPool();

  WorkPool(const WorkPool&) = delete;
  WorkPool& operator=(const WorkPool&) = delete;

  // For jobs whose number is bounded elsewhere. Dropped once stopping.
  void Schedule(Job job);
  // False, and `job` untouched, when too many wait already.
  [[nodiscard]] bool TrySchedule(Job& job);
  // The same for jobs of which one client can have thousands. They wait in a
  // queue of their own, and the two queues take turns.
  [[nodiscard]] bool TryScheduleBulk(Job& job);

  // Schedule and TrySchedule for a coroutine, which continues on a thread of
  // the pool. After false, it continues on its previous thread.
  Task<> Enter();
  Task<bool> TryEnter();

  // Runs one job on the calling thread; false when there is none.
  bool RunOne();
  // No job runs after this returns.
  void Stop();

 private:
  void Work();
  Job TakeFirst() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);

  // Set at construction.
  const size_t queue_max_;
  std::vector<std::unique_ptr<Thread>> threads_;

  absl::Mutex mu_;
  std::deque<Job> queue_ ABSL_GUARDED_BY(mu_);
  std::deque<Job> bulk_queue_ ABSL_GUARDED_BY(mu_);
  bool last_was_bulk_ ABSL_GUARDED_BY(mu_) = true;
  bool stopping_ ABSL_GUARDED_BY(mu_) = false;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_BASE_API_WORK_POOL_H_
