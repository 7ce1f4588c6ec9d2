// Turns runs jobs one after the other, each on the thread of whoever brought
// it or of who was running one already: what they share needs no lock. A job
// that brings another does not wait for it.
//
// Thread-safe.
#ifndef TRIREME_SERVER_BASE_API_TURNS_H_
#define TRIREME_SERVER_BASE_API_TURNS_H_

#include <deque>
#include <utility>

#include "absl/base/thread_annotations.h"
#include "absl/functional/any_invocable.h"
#include "absl/synchronization/mutex.h"

namespace trireme {

class Turns {
 public:
  using Job = absl::AnyInvocable<void()>;

  // Jobs are short, and must hold what they use.
  void Take(Job job) {
    {
      absl::MutexLock lock(&mu_);
      jobs_.push_back(std::move(job));
      if (std::exchange(is_running_, true)) return;
    }
    while (true) {
      Job next;
      {
        absl::MutexLock lock(&mu_);
        if (jobs_.empty()) {
          is_running_ = false;
          return;
        }
        next = std::move(jobs_.front());
        jobs_.pop_front();
      }
      next();
    }
  }

 private:
  absl::Mutex mu_;
  std::deque<Job> jobs_ ABSL_GUARDED_BY(mu_);
  bool is_running_ ABSL_GUARDED_BY(mu_) = false;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_BASE_API_TURNS_H_
