// UserRemoval deletes a user or a role. It first revokes what resource policies
// grant to its name, so that whoever gets the name next inherits nothing
// (docs/reference/policies.md#principals). After a failure, the user still
// exists and the deletion can be repeated.
//
// Owned by the Broker; thread-safe; nothing blocks.
#ifndef TRIREME_SERVER_STREAMS_ADMIN_USER_REMOVAL_H_
#define TRIREME_SERVER_STREAMS_ADMIN_USER_REMOVAL_H_

#include <memory>

#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "replication/replicas.h"
#include "server/streams/tables/access_operations.h"
#include "server/streams/tables/table_operations.h"

namespace trireme {

class UserRemoval {
 public:
  using StatusDone = TableOperations::StatusDone;

  // All must outlive it.
  UserRemoval(AccessOperations* access, TableOperations* tables,
              Replicas* replicas)
      : access_(access), tables_(tables), replicas_(replicas) {}

  void Delete(absl::string_view name, absl::Duration timeout,
              StatusDone done) const;

 private:
  struct Call;
  using CallPtr = std::shared_ptr<Call>;

  // Each step changes one policy, and the last one deletes the user.
  void Continue(const CallPtr& call, const absl::Status& previous) const;
  void Step(const CallPtr& call) const;
  // These return whether they have found a policy to change.
  bool RevokeInCatalog(const CallPtr& call) const;
  template <typename Outlet>
  bool RevokeInOutlets(const CallPtr& call) const;
  absl::Duration TimeLeft(const Call& call) const;

  // Set at construction.
  AccessOperations* const access_;
  TableOperations* const tables_;
  Replicas* const replicas_;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_STREAMS_ADMIN_USER_REMOVAL_H_
