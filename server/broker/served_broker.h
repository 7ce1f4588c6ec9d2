// ServedBroker is the Broker that calls go to, once there is one: a node
// listens while it starts, and tells callers so.
//
// Owned by a front end. Thread-safe.
#ifndef TRIREME_SERVER_BROKER_SERVED_BROKER_H_
#define TRIREME_SERVER_BROKER_SERVED_BROKER_H_

#include <atomic>
#include <string>

#include "absl/status/statusor.h"
#include "absl/synchronization/mutex.h"
#include "server/base/metrics/call_metrics.h"
#include "server/broker/broker.h"
#include "storage/base/errors.h"

namespace trireme {

class ServedBroker {
 public:
  // `broker` must outlive all calls.
  void Set(Broker* broker) { broker_.store(broker); }
  // Instead of Set: there will never be one.
  void Retire(const std::string& why) {
    absl::MutexLock lock(&mu_);
    why_none_ = MakeError(ErrorReason::kNodeRetired, why);
  }
  // Errors: kNodeStarting, kNodeRetired.
  absl::StatusOr<Broker*> Get() const {
    if (Broker* const broker = broker_.load()) return broker;
    absl::MutexLock lock(&mu_);
    return why_none_;
  }

  // How the calls went.
  CallMetrics& calls() const { return calls_; }

 private:
  std::atomic<Broker*> broker_{nullptr};
  mutable CallMetrics calls_;  // Thread-safe.

  mutable absl::Mutex mu_;
  absl::Status why_none_ ABSL_GUARDED_BY(mu_) =
      MakeError(ErrorReason::kNodeStarting,
                "this node is starting (waiting for its peers or replaying its "
                "log); nothing was done, so retry");
};

}  // namespace trireme

#endif  // TRIREME_SERVER_BROKER_SERVED_BROKER_H_
