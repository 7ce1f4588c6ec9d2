// The cluster's status as GetClusterStatus returns it.
#ifndef TRIREME_SERVER_CLUSTER_STATUS_MESSAGE_H_
#define TRIREME_SERVER_CLUSTER_STATUS_MESSAGE_H_

#include "absl/time/time.h"
#include "server/cluster/cluster_status.h"
#include "trireme/v1/cluster.pb.h"

namespace trireme {

// It has the problems of nodes and replication groups, but not of readers.
v1::GetClusterStatusResponse StatusMessage(const ClusterStatus& status,
                                           absl::Time now);

}  // namespace trireme

#endif  // TRIREME_SERVER_CLUSTER_STATUS_MESSAGE_H_
