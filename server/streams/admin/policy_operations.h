// PolicyOperations keeps the policies of resources
// (docs/reference/grpc-api.md#streams-service): JSON that is given
// back as it came. The Authorizer goes by them.
//
// Owned by the Broker; thread-safe.
#ifndef TRIREME_SERVER_STREAMS_ADMIN_POLICY_OPERATIONS_H_
#define TRIREME_SERVER_STREAMS_ADMIN_POLICY_OPERATIONS_H_

#include <string>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/time/time.h"
#include "replication/replicas.h"
#include "server/base/api/api.h"
#include "server/base/api/router.h"
#include "server/base/api/settings_api.h"
#include "server/streams/admin/stream_changes.h"
#include "storage/base/clock.h"

namespace trireme {

// For streams; consumers' policies are ConsumerOperations'.
class PolicyOperations {
 public:
  using StatusDone = absl::AnyInvocable<void(absl::Status)>;

  // All pointers must outlive this.
  PolicyOperations(Router* router, StreamChanges* changes)
      : router_(router), changes_(changes) {}

  void Put(const PutPolicyRequest& request, absl::Duration timeout,
           StatusDone done);
  // "{}" for a resource that has none.
  void Get(const StreamAddress& resource, absl::Duration timeout,
           Done<std::string> done);
  void Delete(const StreamAddress& resource, absl::Duration timeout,
              StatusDone done);

 private:
  // Set at construction.
  Router* const router_;
  StreamChanges* const changes_;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_STREAMS_ADMIN_POLICY_OPERATIONS_H_
