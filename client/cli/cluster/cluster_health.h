// What to make of a cluster's status.
#ifndef TRIREME_CLIENT_CLI_CLUSTER_CLUSTER_HEALTH_H_
#define TRIREME_CLIENT_CLI_CLUSTER_CLUSTER_HEALTH_H_

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "client/cli/output/console.h"
#include "client/cli/session/session.h"
#include "client/client_class.h"
#include "proto/cluster_problems.h"
#include "trireme/v1/cluster.pb.h"

namespace trireme::cli {

// What counts.
struct HealthScope {
  uint64_t lag_max = kReplicaLagMax;  // Entries that a replica may lack.
  bool only_answering = false;  // Only the node that was asked, and leaders.
  bool only_nodes = false;      // Not the limits of streams.

  // What a command can wait for.
  HealthScope Awaited() const { return {lag_max, only_answering, true}; }
};

std::vector<v1::Problem> ProblemsOf(const v1::GetClusterStatusResponse& status,
                                    const HealthScope& scope);
// The messages of those that are not warnings. Empty: the cluster is healthy.
std::vector<std::string> ClusterTroubles(
    const v1::GetClusterStatusResponse& status, const HealthScope& scope = {});
// The first of them, or an empty string. A node that has just failed looks
// healthy in its last report, so every node must have reported within `waited`.
std::string FindUnhealthy(const v1::GetClusterStatusResponse& status,
                          absl::Duration waited, const HealthScope& scope = {});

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

#endif  // TRIREME_CLIENT_CLI_CLUSTER_CLUSTER_HEALTH_H_
