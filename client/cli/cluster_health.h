// What to make of a cluster's status.
#ifndef TRIREME_CLIENT_CLI_CLUSTER_HEALTH_H_
#define TRIREME_CLIENT_CLI_CLUSTER_HEALTH_H_

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "client/cli/console.h"
#include "client/cli/session.h"
#include "client/client_class.h"
#include "trireme/v1/cluster.pb.h"

namespace trireme::cli {

// What counts.
struct HealthScope {
  uint64_t lag_max = 100'000;   // Entries that a replica may lack.
  bool only_answering = false;  // Only the node that was asked, and leaders.
};

// What is wrong, in words; empty when all is well: every node is HEALTHY, has
// room on its disk and reaches the others, every group has a leader, and no
// replica recovers or lags.
std::vector<std::string> ClusterTroubles(
    const v1::GetClusterStatusResponse& status, const HealthScope& scope = {});

// Entries that the group has committed and this replica is not known to have;
// none when nobody leads the group, or the replica's node is unreachable.
std::optional<uint64_t> ReplicaLag(const v1::GetClusterStatusResponse& status,
                                   const v1::GroupStatus& group,
                                   const v1::ReplicaStatus& replica);

// The cluster's status as it was last, and what was missing then.
struct AwaitedCluster {
  absl::StatusOr<v1::GetClusterStatusResponse> status;
  std::string missing;  // Empty: nothing.
};
// Asks until `find_missing` gives nothing, or the session's time is over.
AwaitedCluster AwaitCluster(
    Session& session, client::Client& client, const std::string& label,
    absl::FunctionRef<std::string(const v1::GetClusterStatusResponse&)>
        find_missing);

// For people: "0 (meta)".
std::string GroupName(uint32_t group_id);

// The zone of each group's leader, by group; without those that have none.
std::map<uint32_t, std::string> LeaderZones(
    const v1::GetClusterStatusResponse& status);

// Nodes by zone: health, groups led, disk.
void PrintNodes(const v1::GetClusterStatusResponse& status, Console& console);

}  // namespace trireme::cli

#endif  // TRIREME_CLIENT_CLI_CLUSTER_HEALTH_H_
