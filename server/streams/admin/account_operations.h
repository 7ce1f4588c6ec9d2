// AccountOperations is what is set for all streams together
// (docs/reference/grpc-api.md#streams-service, DescribeAccountSettings).
//
// Owned by the Broker; thread-safe.
#ifndef TRIREME_SERVER_STREAMS_ADMIN_ACCOUNT_OPERATIONS_H_
#define TRIREME_SERVER_STREAMS_ADMIN_ACCOUNT_OPERATIONS_H_

#include "absl/time/time.h"
#include "replication/replicas.h"
#include "server/base/api/api.h"
#include "server/base/api/call_meter.h"
#include "server/base/api/router.h"
#include "server/base/api/settings_api.h"
#include "storage/base/clock.h"
#include "storage/catalog/account_settings.h"

namespace trireme {

class AccountOperations {
 public:
  // All pointers must outlive this.
  AccountOperations(Router* router, Replicas* replicas, Clock* clock,
                    const CallMeter* meter)
      : router_(router), replicas_(replicas), clock_(clock), meter_(meter) {}

  void Describe(absl::Duration timeout, Done<AccountSettings> done);
  // `done` gets them as they are after it.
  void Update(const UpdateAccountRequest& request, absl::Duration timeout,
              Done<AccountSettings> done);

 private:
  // These follow the checks of the public method of the same name.
  void DescribeNow(absl::Duration timeout, Done<AccountSettings> done);
  void UpdateNow(const UpdateAccountRequest& request, absl::Duration timeout,
                 Done<AccountSettings> done);

  // Set at construction.
  Router* const router_;
  Replicas* const replicas_;
  Clock* const clock_;
  const CallMeter* const meter_;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_STREAMS_ADMIN_ACCOUNT_OPERATIONS_H_
