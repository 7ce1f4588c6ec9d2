// Strand runs jobs one after another without a thread of its own: the thread
// that posts a job runs it, unless another thread is already running some. A
// pool takes over if jobs keep coming, so that no poster is held up for long.
//
// Shared by the parts of one Consume call; thread-safe.
#ifndef TRIREME_SERVER_STREAMS_CONSUMING_STRAND_H_
#define TRIREME_SERVER_STREAMS_CONSUMING_STRAND_H_

#include <deque>
#include <memory>
#include <utility>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"
#include "server/base/api/task.h"
#include "server/base/api/work_pool.h"

namespace trireme {

class Strand : public std::enable_shared_from_this<Strand> {
 public:
  using Job = WorkPool::Job;

  // `pool` must outlive it. `after_jobs` runs after each series of jobs.
  Strand(WorkPool* pool, Job after_jobs)
      : pool_(pool), after_jobs_(std::move(after_jobs)) {}

  void Post(Job job);
  // For a thread that must not do the work of others, such as the applier.
  void PostFromPool(Job job);
  // Continues in the strand.
  Task<> Enter();

 private:
  void Run();

  // Set at construction.
  WorkPool* const pool_;
  Job after_jobs_;

  absl::Mutex mu_;
  std::deque<Job> jobs_ ABSL_GUARDED_BY(mu_);
  bool is_running_ ABSL_GUARDED_BY(mu_) = false;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_STREAMS_CONSUMING_STRAND_H_
