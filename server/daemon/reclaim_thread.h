// ReclaimThread paces a node's Reclaimer, and reports what keeps it from its
// work. It is a thread of its own, because a rewrite takes seconds.
//
// Owned by a Node.
#ifndef TRIREME_SERVER_DAEMON_RECLAIM_THREAD_H_
#define TRIREME_SERVER_DAEMON_RECLAIM_THREAD_H_

#include <atomic>
#include <memory>
#include <optional>
#include <string>

#include "absl/synchronization/mutex.h"
#include "server/daemon/background_parts.h"
#include "storage/base/machine.h"

namespace trireme {

class ReclaimThread {
 public:
  explicit ReclaimThread(const BackgroundParts& node) : node_(node) {}

  void Start(const std::string& name) {
    thread_ = Machine::Current().StartThread(name, [this] { Run(); });
  }
  void Join() { thread_.reset(); }
  // These two are thread-safe.
  void OnNewTrims() { has_new_trims_ = true; }
  absl::Duration BlockedFor() const;

 private:
  void Run();
  // Empty: nothing keeps the reclaimer from its work.
  void NoteObstacle(const std::string& obstacle)
      ABSL_LOCKS_EXCLUDED(obstacle_mu_);

  const BackgroundParts node_;
  std::atomic<bool> has_new_trims_ = false;
  mutable absl::Mutex obstacle_mu_;
  // Both are monotonic.
  std::optional<absl::Duration> obstructed_since_ ABSL_GUARDED_BY(obstacle_mu_);
  absl::Duration next_obstacle_log_ ABSL_GUARDED_BY(obstacle_mu_);
  std::unique_ptr<Thread> thread_;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_DAEMON_RECLAIM_THREAD_H_
