// AccountOperations is what is set for all streams together
// (docs/reference/grpc-api.md#streams-service, DescribeAccountSettings).
//
// Owned by the Broker; thread-safe.
#ifndef TRIREME_SERVER_STREAMS_ADMIN_ACCOUNT_OPERATIONS_H_
#define TRIREME_SERVER_STREAMS_ADMIN_ACCOUNT_OPERATIONS_H_

#include "absl/status/statusor.h"
#include "replication/replicas.h"
#include "server/base/api/api.h"
#include "server/base/api/call_meter.h"
#include "server/base/api/request_context.h"
#include "server/base/api/router.h"
#include "server/base/api/settings_api.h"
#include "server/base/api/task.h"
#include "storage/base/clock.h"
#include "storage/catalog/account_settings.h"

namespace trireme {

class AccountOperations {
 public:
  // All pointers must outlive it.
  struct Parts {
    Router* router = nullptr;
    Replicas* replicas = nullptr;
    Clock* clock = nullptr;
    const CallMeter* meter = nullptr;
  };

  explicit AccountOperations(const Parts& parts) : parts_(parts) {}

  Task<absl::StatusOr<AccountSettings>> Describe(RequestContext context);
  // Returns the settings after the update.
  Task<absl::StatusOr<AccountSettings>> Update(UpdateAccountRequest request,
                                               RequestContext context);

 private:
  const Parts parts_;  // Set at construction.
};

}  // namespace trireme

#endif  // TRIREME_SERVER_STREAMS_ADMIN_ACCOUNT_OPERATIONS_H_
