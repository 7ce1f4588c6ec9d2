// UserRemoval deletes a user or a role. It first revokes what resource policies
// grant to its name, so that whoever gets the name next inherits nothing
// (docs/reference/policies.md#principals). After a failure, the user still
// exists and the deletion can be repeated.
//
// Owned by the Broker; thread-safe; nothing blocks.
#ifndef TRIREME_SERVER_STREAMS_ADMIN_USER_REMOVAL_H_
#define TRIREME_SERVER_STREAMS_ADMIN_USER_REMOVAL_H_

#include <optional>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "replication/replicas.h"
#include "server/base/api/request_context.h"
#include "server/base/api/task.h"
#include "server/streams/tables/access_operations.h"
#include "server/streams/tables/table_operations.h"

namespace trireme {

namespace v1 {
class Command;
}

class UserRemoval {
 public:
  // All must outlive it.
  UserRemoval(AccessOperations* access, TableOperations* tables,
              Replicas* replicas)
      : access_(access), tables_(tables), replicas_(replicas) {}

  Task<absl::Status> Delete(absl::string_view name,
                            RequestContext context) const;

 private:
  // These find one policy that grants something to the user, and return the
  // command that revokes it, or the ID of its queue or channel.
  std::optional<v1::Command> PlanRevocation(absl::string_view name) const;
  template <typename Outlet>
  std::optional<std::string> FindGranting(absl::string_view name) const;

  template <typename Outlet>
  Task<absl::Status> RevokeInOutlet(std::string id, absl::string_view name,
                                    RequestContext context) const;

  // Set at construction.
  AccessOperations* const access_;
  TableOperations* const tables_;
  Replicas* const replicas_;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_STREAMS_ADMIN_USER_REMOVAL_H_
