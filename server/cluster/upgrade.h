// Upgrade records the format level of this release once all nodes run it
// (docs/operate/upgrading.md). Nodes that are down later then block no feature.
//
// Owned by the Broker; thread-safe.
#ifndef TRIREME_SERVER_CLUSTER_UPGRADE_H_
#define TRIREME_SERVER_CLUSTER_UPGRADE_H_

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/time/time.h"
#include "replication/replicas.h"
#include "server/base/api/feature_gate.h"
#include "server/base/api/timers.h"

namespace trireme {

class Upgrade {
 public:
  // All pointers must outlive it.
  Upgrade(const FeatureGate* gate, Replicas* replicas)
      : gate_(gate), replicas_(replicas) {}

  // Errors: as FeatureGate::Check.
  void Finish(absl::Duration timeout,
              absl::AnyInvocable<void(absl::Status)> done);
  // Has the meta group's leader do so as soon as it can. The timers are stopped
  // before this is gone.
  void FinishSoon(Timers* timers);

 private:
  // Set at construction.
  const FeatureGate* const gate_;
  Replicas* const replicas_;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_CLUSTER_UPGRADE_H_
