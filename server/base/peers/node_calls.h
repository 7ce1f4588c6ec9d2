// NodeCalls sends a call to a node that has a replication group, preferably its
// leader. NodeCallReceiver is the other end.
//
// Owned by a FrontEnd, which is stopped after the transport. Thread-safe.
#ifndef TRIREME_SERVER_BASE_PEERS_NODE_CALLS_H_
#define TRIREME_SERVER_BASE_PEERS_NODE_CALLS_H_

#include <string>

#include "absl/status/statusor.h"
#include "replication/replicas.h"
#include "replication/transport.h"
#include "server/base/api/request_context.h"
#include "server/base/api/task.h"
#include "server/base/api/timers.h"
#include "storage/catalog/catalog.h"
#include "trireme/internal/node_calls.pb.h"

namespace trireme {

class NodeCalls {
 public:
  // All pointers must outlive it.
  NodeCalls(const Catalog* catalog, Replicas* replicas, Transport* transport,
            Timers* timers)
      : catalog_(catalog),
        replicas_(replicas),
        transport_(transport),
        timers_(timers) {}

  // It tries the nodes of the call's group until one responds, or until the
  // deadline.
  Task<absl::StatusOr<v1::NodeReply>> Send(v1::NodeCall call,
                                           RequestContext context) const;

 private:
  NodeId WhoHas(GroupId group, int tries) const;

  // Set at construction.
  const Catalog* const catalog_;
  Replicas* const replicas_;
  Transport* const transport_;
  Timers* const timers_;
};

// One attempt at one node, with a serialized NodeCall. Errors: those of
// Transport::Ask.
Task<absl::StatusOr<std::string>> AskNode(Transport* transport, NodeId node,
                                          std::string question,
                                          RequestContext context);

}  // namespace trireme

#endif  // TRIREME_SERVER_BASE_PEERS_NODE_CALLS_H_
