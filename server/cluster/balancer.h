// Balancer evens out what the replication groups take, by itself: now and then
// the meta group's leader looks, and moves busy shards when one group takes
// much more than the others.
//
// Keeps nothing. Owned by a FrontEnd; must outlive the callbacks of its timer.
#ifndef TRIREME_SERVER_CLUSTER_BALANCER_H_
#define TRIREME_SERVER_CLUSTER_BALANCER_H_

#include "replication/replicas.h"
#include "server/base/api/task.h"
#include "server/base/api/timers.h"
#include "server/cluster/balance_operations.h"
#include "storage/base/clock.h"

namespace trireme {

class Balancer {
 public:
  static constexpr absl::Duration kPeriod = absl::Minutes(1);

  // All pointers must outlive it.
  Balancer(BalanceOperations* balance, const Replicas* replicas, Timers* timers,
           const Clock* clock)
      : balance_(balance),
        replicas_(replicas),
        timers_(timers),
        clock_(clock) {}

  // Looks after a period, and again and again.
  void Start();

 private:
  Task<> Look();

  // Set at construction.
  BalanceOperations* const balance_;
  const Replicas* const replicas_;
  Timers* const timers_;
  const Clock* const clock_;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_CLUSTER_BALANCER_H_
