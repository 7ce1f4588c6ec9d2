// GroupCalls makes blocking calls to replication groups. A stopped node never
// responds to those that are pending, so they end once `stop` is set.
#ifndef TRIREME_SERVER_TIER_GROUP_CALLS_H_
#define TRIREME_SERVER_TIER_GROUP_CALLS_H_

#include "absl/status/status.h"
#include "replication/replicas.h"
#include "server/base/api/task.h"
#include "storage/base/monotonic_event.h"

namespace trireme {

namespace v1 {
class Command;
}

class GroupCalls {
 public:
  // Both must outlive it.
  GroupCalls(Replicas* replicas, MonotonicEvent* stop)
      : replicas_(replicas), stop_(stop) {}

  // Returns once this node has applied all that the group had committed.
  absl::Status CatchUp(GroupId group) const;
  // After an error, the command may still take effect.
  absl::Status Propose(GroupId group, const v1::Command& command) const;

 private:
  absl::Status Wait(Task<absl::Status> task) const;

  // Set at construction.
  Replicas* const replicas_;
  MonotonicEvent* const stop_;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_TIER_GROUP_CALLS_H_
