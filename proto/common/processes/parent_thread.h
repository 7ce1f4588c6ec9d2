// ParentThread starts child processes for threads that may end before them. A
// ChildProcess is signaled when the thread that started it ends, and this
// thread lives as long as the object.
//
// Thread-safe. The thread begins with the first call.
#ifndef TRIREME_PROTO_COMMON_PROCESSES_PARENT_THREAD_H_
#define TRIREME_PROTO_COMMON_PROCESSES_PARENT_THREAD_H_

#include <thread>

#include "absl/base/thread_annotations.h"
#include "absl/functional/function_ref.h"
#include "absl/synchronization/mutex.h"

namespace trireme {

class ParentThread {
 public:
  ~ParentThread() {
    {
      absl::MutexLock lock(&mu_);
      stopping_ = true;
    }
    if (thread_.joinable()) thread_.join();
  }

  // Runs `job` on the thread, and waits for it.
  void Run(absl::FunctionRef<void()> job) {
    Job mine = {job};
    absl::MutexLock lock(&mu_);
    if (!thread_.joinable()) thread_ = std::thread([this] { Serve(); });
    mu_.Await(absl::Condition(this, &ParentThread::IsFree));
    job_ = &mine;
    mu_.Await(absl::Condition(&mine.done));
    job_ = nullptr;
  }

 private:
  struct Job {
    absl::FunctionRef<void()> run;
    bool done = false;
  };

  bool IsFree() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_) {
    return job_ == nullptr;
  }
  bool HasWork() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_) {
    return stopping_ || (job_ != nullptr && !job_->done);
  }
  void Serve() {
    absl::MutexLock lock(&mu_);
    while (true) {
      mu_.Await(absl::Condition(this, &ParentThread::HasWork));
      if (stopping_) return;
      job_->run();
      job_->done = true;
    }
  }

  // Guarded by mu_.
  absl::Mutex mu_;
  Job* job_ ABSL_GUARDED_BY(mu_) = nullptr;
  bool stopping_ ABSL_GUARDED_BY(mu_) = false;
  std::thread thread_;
};

}  // namespace trireme

#endif  // TRIREME_PROTO_COMMON_PROCESSES_PARENT_THREAD_H_
