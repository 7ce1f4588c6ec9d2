// How a Consume call finds its worker, or joins the group.
#ifndef TRIREME_SERVER_STREAMS_CONSUMING_WORKER_JOIN_H_
#define TRIREME_SERVER_STREAMS_CONSUMING_WORKER_JOIN_H_

#include "absl/status/status.h"
#include "server/base/api/task.h"
#include "server/streams/consuming/membership.h"

namespace trireme {

// Sets the stream, the worker and the settings. The worker has the number of
// the new call, which its first heartbeat must store.
Task<absl::Status> FindOrJoin(Membership* member);

// What the worker's earlier call has last reported.
WorkerStall StoredStall(const Membership& member);

// The error with which the call ends after a failed heartbeat.
absl::Status ErrorOfHeartbeat(const Membership& member, absl::Status error);

}  // namespace trireme

#endif  // TRIREME_SERVER_STREAMS_CONSUMING_WORKER_JOIN_H_
