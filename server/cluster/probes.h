// What a node tells load balancers and orchestrators
// (docs/operate/monitoring.md#health-probes). It compares itself with the other
// nodes of its cell, so that a problem which they share fails none of them.
#ifndef TRIREME_SERVER_CLUSTER_PROBES_H_
#define TRIREME_SERVER_CLUSTER_PROBES_H_

#include "absl/status/status.h"
#include "server/cluster/cluster_status.h"

namespace trireme {

enum class Probe {
  kServing,  // Clients should use this node.
  kReady,    // In addition, it can form a quorum while another node stops.
};

// For the node that has made the status. Errors: Unavailable, with the reason.
absl::Status CheckProbe(const ClusterStatus& status, Probe probe);

}  // namespace trireme

#endif  // TRIREME_SERVER_CLUSTER_PROBES_H_
