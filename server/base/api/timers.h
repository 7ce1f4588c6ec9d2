// Timers runs callbacks at their time on one thread: heartbeats and ends of
// subscriptions, retries of the stream life cycle. Callbacks must be short and
// must hold what they use (weakly, when it may be gone).
//
// Owned by a FrontEnd, and by a LifecycleDriver. Nothing survives a crash.
#ifndef TRIREME_SERVER_BASE_API_TIMERS_H_
#define TRIREME_SERVER_BASE_API_TIMERS_H_

#include <cstdint>
#include <map>
#include <memory>
#include <utility>

#include "absl/base/thread_annotations.h"
#include "absl/functional/any_invocable.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "server/base/api/task.h"
#include "storage/base/clock.h"
#include "storage/base/machine.h"
#include "storage/base/monotonic_event.h"

namespace trireme {

class Timers {
 public:
  explicit Timers(Clock* clock) : clock_(clock) {}
  ~Timers();

  // Starts the thread, unless it runs. Without it RunDue does the work (tests).
  void Start();
  // No callback runs, nor is there any, after this returns: what they hold may
  // need what is destroyed next.
  void Stop();

  // Runs `callback` once, `delay` from now or a little later; lets go of it
  // after Stop.
  void After(absl::Duration delay, absl::AnyInvocable<void()> callback);
  // Continues on the timers' thread after `delay`.
  Task<> Sleep(absl::Duration delay);
  // Runs what is due; false when nothing was.
  bool RunDue();

 private:
  using Queue =
      std::map<std::pair<absl::Duration, uint64_t>, absl::AnyInvocable<void()>>;

  void Run();

  // Set at construction.
  Clock* const clock_;
  std::unique_ptr<Thread> thread_;

  MonotonicEvent changed_;  // The first callback's time, or stopping_.

  absl::Mutex mu_;
  // By due time, then in the order they were made.
  Queue queue_ ABSL_GUARDED_BY(mu_);
  uint64_t next_id_ ABSL_GUARDED_BY(mu_) = 0;
  bool stopping_ ABSL_GUARDED_BY(mu_) = false;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_BASE_API_TIMERS_H_
