// Proposals and read barriers as tasks. Each continues on a thread of the
// replication layer, which must not block.
#ifndef TRIREME_SERVER_BASE_API_REPLICA_TASKS_H_
#define TRIREME_SERVER_BASE_API_REPLICA_TASKS_H_

#include <set>

#include "absl/status/status.h"
#include "replication/replicas.h"
#include "server/base/api/request_context.h"
#include "server/base/api/task.h"
#include "storage/base/ids.h"

namespace trireme {

namespace v1 {
class Command;
}

// It sets the proposal's `done`.
Task<ProposalOutcome> Propose(Replicas* replicas, Proposal proposal);
Task<ProposalOutcome> ProposeCommand(Replicas* replicas, GroupId group,
                                     v1::Command command,
                                     RequestContext context);

// OK once this node has everything that the group had acknowledged.
Task<absl::Status> PassBarrier(Replicas* replicas, GroupId group,
                               RequestContext context);
// The same for several groups concurrently.
Task<absl::Status> PassBarriers(Replicas* replicas, std::set<GroupId> groups,
                                RequestContext context);

}  // namespace trireme

#endif  // TRIREME_SERVER_BASE_API_REPLICA_TASKS_H_
