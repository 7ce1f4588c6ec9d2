// NodeCalls sends a call to a node that has a replication group, preferably its
// leader. NodeCallReceiver is the other end.
//
// Owned by a FrontEnd, which is stopped after the transport. Thread-safe.
#ifndef TRIREME_SERVER_BASE_PEERS_NODE_CALLS_H_
#define TRIREME_SERVER_BASE_PEERS_NODE_CALLS_H_

#include <memory>

#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "replication/replicas.h"
#include "replication/transport.h"
#include "server/base/api/timers.h"
#include "storage/base/clock.h"
#include "storage/catalog/catalog.h"
#include "trireme/internal/node_calls.pb.h"

namespace trireme {

class NodeCalls {
 public:
  using Done = absl::AnyInvocable<void(absl::StatusOr<v1::NodeReply>)>;

  // All pointers must outlive it.
  NodeCalls(const Catalog* catalog, Replicas* replicas, Transport* transport,
            Timers* timers, Clock* clock)
      : catalog_(catalog),
        replicas_(replicas),
        transport_(transport),
        timers_(timers),
        clock_(clock) {}

  // It tries the nodes of the call's group until one responds, within
  // `timeout`.
  void Send(const v1::NodeCall& call, absl::Duration timeout, Done done) const;

 private:
  struct Attempt;

  void Try(const std::shared_ptr<Attempt>& attempt) const;
  NodeId WhoHas(GroupId group, int tries) const;

  // Set at construction.
  const Catalog* const catalog_;
  Replicas* const replicas_;
  Transport* const transport_;
  Timers* const timers_;
  Clock* const clock_;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_BASE_PEERS_NODE_CALLS_H_
