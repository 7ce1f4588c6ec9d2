// StreamChanges is how every operation changes an ACTIVE stream: find it after
// a read barrier, plan the command for it as it is, propose that to the meta
// group, and say a refusal in the words that all operations use. It responds
// once this node has applied the change.
//
// Owned by the Broker, shared by its operations; thread-safe.
#ifndef TRIREME_SERVER_STREAMS_ADMIN_STREAM_CHANGES_H_
#define TRIREME_SERVER_STREAMS_ADMIN_STREAM_CHANGES_H_

#include <string>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "replication/replicas.h"
#include "server/base/api/api.h"
#include "server/base/api/request_context.h"
#include "server/base/api/router.h"
#include "server/base/api/task.h"
#include "server/base/api/timers.h"

namespace trireme {

namespace v1 {
class Command;
}

struct ChangedStream {
  StreamPtr before;   // As it was when the change was planned.
  std::string reply;  // The command's.
};

class StreamChanges {
 public:
  // Makes the command for the stream, or says why it cannot be done to it.
  // It is called for each attempt, so it must outlive the task.
  using Plan =
      absl::FunctionRef<absl::StatusOr<v1::Command>(const Stream& stream)>;

  // All pointers must outlive this.
  StreamChanges(Router* router, Replicas* replicas, Timers* timers)
      : router_(router), replicas_(replicas), timers_(timers) {}

  Task<absl::StatusOr<ChangedStream>> Change(StreamAddress address, Plan plan,
                                             RequestContext context);
  // For a caller that only wants to know whether it was done.
  Task<absl::Status> Apply(StreamAddress address, Plan plan,
                           RequestContext context);

 private:
  // Set at construction.
  Router* const router_;
  Replicas* const replicas_;
  Timers* const timers_;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_STREAMS_ADMIN_STREAM_CHANGES_H_
