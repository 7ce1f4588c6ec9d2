// CellFormer takes nodes into the cluster that wait for it, by itself: as soon
// as three of them, one a zone, have waited for a while, so that whoever wants
// to say how many groups they bring comes first (`trireme cluster add-cell`).
//
// Owned by a FrontEnd; must outlive the callbacks of its timer.
#ifndef TRIREME_SERVER_CLUSTER_CELL_FORMER_H_
#define TRIREME_SERVER_CLUSTER_CELL_FORMER_H_

#include <functional>
#include <utility>
#include <vector>

#include "replication/replicas.h"
#include "server/base/api/task.h"
#include "server/base/api/timers.h"
#include "server/cluster/group_growth.h"
#include "storage/base/clock.h"

namespace trireme {

class CellFormer {
 public:
  static constexpr absl::Duration kPeriod = absl::Seconds(10);
  static constexpr int kLooks = 3;  // In a row that find the nodes waiting.

  // All pointers must outlive it. It adds no cell while `is_enabled` is false.
  CellFormer(GroupGrowth* growth, const Replicas* replicas, Timers* timers,
             const Clock* clock, std::function<bool()> is_enabled)
      : growth_(growth),
        replicas_(replicas),
        timers_(timers),
        clock_(clock),
        is_enabled_(std::move(is_enabled)) {}

  // Looks after a period, and again and again.
  void Start();

 private:
  Task<> Look();

  // Set at construction.
  GroupGrowth* const growth_;
  const Replicas* const replicas_;
  Timers* const timers_;
  const Clock* const clock_;
  const std::function<bool()> is_enabled_;

  // The timers' thread alone.
  std::vector<NodeId> waiting_;
  int looks_ = 0;  // In a row that have found just these.
};

}  // namespace trireme

#endif  // TRIREME_SERVER_CLUSTER_CELL_FORMER_H_
