// StepThread runs the steps of a peer's call that may block, for example on the
// tier. gRPC has only a few threads for callbacks, and all calls share them.
//
// Owned by a reactor. Thread-safe.
#ifndef TRIREME_REPLICATION_TRANSPORT_STEP_THREAD_H_
#define TRIREME_REPLICATION_TRANSPORT_STEP_THREAD_H_

#include <thread>
#include <utility>

#include "absl/base/thread_annotations.h"
#include "absl/functional/any_invocable.h"
#include "absl/synchronization/mutex.h"
#include "storage/base/named_thread.h"

namespace trireme {

class StepThread {
 public:
  ~StepThread() { Run(nullptr); }

  // It waits for the previous step, which must have nothing left to do but
  // return.
  void Run(absl::AnyInvocable<void()> step) {
    const absl::MutexLock lock(&mu_);
    if (thread_.joinable()) thread_.join();
    if (step != nullptr) thread_ = NamedThread("serve-peer", std::move(step));
  }

 private:
  absl::Mutex mu_;
  std::thread thread_ ABSL_GUARDED_BY(mu_);
};

}  // namespace trireme

#endif  // TRIREME_REPLICATION_TRANSPORT_STEP_THREAD_H_
