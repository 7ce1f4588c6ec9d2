// PolicyOperations keeps the policies of resources
// (docs/reference/grpc-api.md#streams-service): JSON that is given
// back as it came. The Authorizer goes by them.
//
// Owned by the Broker; thread-safe.
#ifndef TRIREME_SERVER_STREAMS_ADMIN_POLICY_OPERATIONS_H_
#define TRIREME_SERVER_STREAMS_ADMIN_POLICY_OPERATIONS_H_

#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "server/base/api/api.h"
#include "server/base/api/request_context.h"
#include "server/base/api/router.h"
#include "server/base/api/settings_api.h"
#include "server/base/api/task.h"
#include "server/streams/admin/stream_changes.h"

namespace trireme {

// For streams; consumers' policies are ConsumerOperations'.
class PolicyOperations {
 public:
  // All pointers must outlive this.
  PolicyOperations(Router* router, StreamChanges* changes)
      : router_(router), changes_(changes) {}

  Task<absl::Status> Put(PutPolicyRequest request, RequestContext context);
  // "{}" for a resource that has none.
  Task<absl::StatusOr<std::string>> Get(StreamAddress resource,
                                        RequestContext context);
  Task<absl::Status> Delete(StreamAddress resource, RequestContext context);

 private:
  // Set at construction.
  Router* const router_;
  StreamChanges* const changes_;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_STREAMS_ADMIN_POLICY_OPERATIONS_H_
