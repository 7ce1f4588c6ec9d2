// FormatLevelRaiser records the highest format level that is safe, while its
// node leads the meta group (docs/internals/replication.md#format-levels).
// Below kFormatLevelFloor, a node proposes nothing else, so on every node it
// logs a raise that is stuck there.
//
// Owned by a LifecycleDriver; must outlive the callbacks of Replicas. It takes
// one step at a time, and nothing of it survives a crash.
#ifndef TRIREME_SERVER_STREAMS_LEADER_FORMAT_LEVEL_RAISER_H_
#define TRIREME_SERVER_STREAMS_LEADER_FORMAT_LEVEL_RAISER_H_

#include <cstdint>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "replication/replicas.h"
#include "server/base/api/task.h"
#include "server/base/api/timers.h"
#include "storage/base/clock.h"
#include "storage/catalog/catalog.h"

namespace trireme {

class FormatLevelRaiser {
 public:
  // All pointers must outlive it.
  FormatLevelRaiser(const Catalog* catalog, Replicas* replicas, Timers* timers,
                    Clock* clock)
      : catalog_(catalog),
        replicas_(replicas),
        timers_(timers),
        clock_(clock) {}

  // It continues until the cluster has the level of this release.
  void Start();
  // The level that may be recorded now, or why not even the floor may be.
  absl::StatusOr<uint32_t> SafeLevel() const;

 private:
  Task<> Run();
  Task<> MaybeRaise();
  void WarnIfStuck();

  // Set at construction.
  const Catalog* const catalog_;
  Replicas* const replicas_;
  Timers* const timers_;
  Clock* const clock_;

  absl::Duration started_;       // Set by Start. Monotonic.
  absl::Duration next_warning_;  // Owned by the timer's thread. Monotonic.
};

}  // namespace trireme

#endif  // TRIREME_SERVER_STREAMS_LEADER_FORMAT_LEVEL_RAISER_H_
