// The one definition of the problems of nodes and replication groups
// (docs/operate/monitoring.md#problems). The server applies it. The command
// line needs it only for --max-lag.
#ifndef TRIREME_PROTO_CLUSTER_PROBLEMS_H_
#define TRIREME_PROTO_CLUSTER_PROBLEMS_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/time/time.h"
#include "trireme/v1/cluster.pb.h"

namespace trireme {

inline constexpr uint64_t kReplicaLagMax = 100'000;  // In log entries.

// The kinds that the command line treats specially.
inline constexpr char kReplicaLagProblem[] = "replica_lag";
inline constexpr char kConnectionProblem[] = "connection_lost";
inline constexpr char kClockProblem[] = "clock_skew";
inline constexpr char kProducersProblem[] = "producers_rejected";
inline constexpr char kUnprotectedProblem[] = "data_keys_unprotected";

// "stream 'a'", or "streams 'a', 'b' and 3 more". `names` is not empty.
std::string NameStreams(const std::vector<std::string>& names);

v1::ProblemList FindProblems(const v1::GetClusterStatusResponse& status,
                             absl::Time now, uint64_t lag_max = kReplicaLagMax);

// Entries that the group has committed and this replica is not known to have.
// Nothing if the group has no leader, or the replica's node is unreachable.
std::optional<uint64_t> ReplicaLag(const v1::GetClusterStatusResponse& status,
                                   const v1::GroupStatus& group,
                                   const v1::ReplicaStatus& replica);

// Such as "528 ms", "1.1 s" or "26 h".
std::string RoughDuration(absl::Duration duration);

}  // namespace trireme

#endif  // TRIREME_PROTO_CLUSTER_PROBLEMS_H_
