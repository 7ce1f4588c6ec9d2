// Upgrade records the format level of this release for a request that cannot
// wait for the FormatLevelRaiser (docs/operate/upgrading.md).
//
// Owned by the Broker; thread-safe.
#ifndef TRIREME_SERVER_BASE_API_UPGRADE_H_
#define TRIREME_SERVER_BASE_API_UPGRADE_H_

#include <atomic>
#include <cstdint>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "replication/replicas.h"
#include "server/base/api/feature_gate.h"
#include "server/base/api/request_context.h"
#include "server/base/api/task.h"
#include "server/base/api/timers.h"

namespace trireme {

Task<absl::Status> RaiseFormatLevel(Replicas* replicas, uint32_t format_level,
                                    RequestContext context);

class Upgrade {
 public:
  // All pointers must outlive it.
  Upgrade(const FeatureGate* gate, Replicas* replicas)
      : gate_(gate), replicas_(replicas) {}

  // Errors: as FeatureGate::Check.
  Task<absl::Status> Finish(RequestContext context);
  // Call it once, before the node serves. The timers must be stopped before
  // this is destroyed.
  void Start(Timers* timers);
  // Precedes the creation of a stream, because a new cluster begins at format
  // level 1. After Start, it finishes the upgrade unless a node is older or has
  // not reported in time. Errors: those of the proposal.
  Task<absl::Status> FinishIfPossible(RequestContext context);

 private:
  absl::Status CheckNodes() const;

  // Set at construction.
  const FeatureGate* const gate_;
  Replicas* const replicas_;

  Timers* timers_ = nullptr;  // Set by Start.
  // A node that has just started has not heard from its peers yet.
  std::atomic<bool> expects_reports_ = true;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_BASE_API_UPGRADE_H_
