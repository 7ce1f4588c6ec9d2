// Upgrade has what an older node could not read wait until all nodes run this
// release (docs/compatibility.md), and notes it for good once they do: nodes
// that are away later do not matter then.
//
// Owned by the Broker; thread-safe.
#ifndef TRIREME_SERVER_BROKER_UPGRADE_H_
#define TRIREME_SERVER_BROKER_UPGRADE_H_

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "replication/replicas.h"
#include "server/api/timers.h"
#include "server/broker/cluster_members.h"
#include "storage/catalog/catalog.h"

namespace trireme {

class Upgrade {
 public:
  // All pointers must outlive it.
  Upgrade(const ClusterMembers* members, const Catalog* catalog,
          Replicas* replicas)
      : members_(members), catalog_(catalog), replicas_(replicas) {}

  // ResourceInUse names a node that cannot `do_what`, "read encrypted records",
  // or has not said yet what it runs. `level` is the format level that brought
  // it.
  absl::Status Check(absl::string_view do_what, uint32_t level = 2) const;
  // Whether every node has reported this key as its current master key. Nodes
  // of format level 2 report none.
  bool AllUseMasterKey(absl::string_view id) const;
  // Errors: as Check.
  void Finish(absl::Duration timeout,
              absl::AnyInvocable<void(absl::Status)> done);
  // Has the meta group's leader do so as soon as it can. The timers are stopped
  // before this is gone.
  void FinishSoon(Timers* timers);

 private:
  bool has_reached(uint32_t level) const {
    return catalog_->account().format_level >= level;
  }

  // Set at construction.
  const ClusterMembers* const members_;
  const Catalog* const catalog_;
  Replicas* const replicas_;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_BROKER_UPGRADE_H_
