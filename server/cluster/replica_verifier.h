// ReplicaVerifier compares what the replicas of a group hold, while they serve:
// digests of the same moment, taken on each node at a bounded rate. Where one
// node alone differs from the others it can have it replace its state
// (docs/internals/replication.md, "Comparing replicas").
//
// Owned by a FrontEnd. Thread-safe; keeps no thread of its own. Nothing
// survives a crash.
#ifndef TRIREME_SERVER_CLUSTER_REPLICA_VERIFIER_H_
#define TRIREME_SERVER_CLUSTER_REPLICA_VERIFIER_H_

#include <atomic>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <variant>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "replication/replicas.h"
#include "replication/transport.h"
#include "server/cluster/group_verification.h"
#include "storage/base/clock.h"
#include "storage/base/ids.h"
#include "storage/base/monotonic_event.h"
#include "storage/catalog/catalog.h"
#include "storage/state/replicated_state.h"

namespace trireme {

struct VerifyRequest {
  std::vector<GroupId> groups;  // Empty: all.
  bool repair = false;
};
struct VerifyProgress {
  GroupId group;
  uint64_t bytes_read = 0;  // Of the group, by the node that has read most.
  size_t groups_done = 0;
  size_t groups_total = 0;
};
struct RepairOutcome {
  NodeId node;  // That replaces its state; value 0: none.
  std::string message;
};
using VerifyNews =
    std::variant<VerifyProgress, GroupVerification, RepairOutcome>;

struct ReplicaVerifierOptions {
  // That each node reads, so that those who are served do not notice.
  uint64_t bytes_per_second = 100u << 20;
  // For a replica that lags to apply what the others have applied.
  absl::Duration patience = absl::Seconds(30);
};

// All outlive the verifier.
struct ReplicaVerifierParts {
  Replicas* replicas = nullptr;
  ReplicatedState* state = nullptr;  // Of this node.
  const Catalog* catalog = nullptr;
  Transport* transport = nullptr;
  Clock* clock = nullptr;
};

class ReplicaVerifier {
 public:
  // Takes news as there are; false: nobody wants to know any more.
  using Listener = absl::FunctionRef<bool(const VerifyNews&)>;

  ReplicaVerifier(ReplicaVerifierOptions options, ReplicaVerifierParts parts);

  // Blocks until all groups are done. What cannot be compared is news, not an
  // error. Errors: kResourceNotFound for an unknown group, kResourceInUse
  // while another call runs, Cancelled.
  absl::Status Verify(const VerifyRequest& request, Listener listener);
  // Calls under way, and later ones, end soon.
  void Stop() { stop_.Set(); }

 private:
  // One replica of the group that is compared.
  struct Reading {
    NodeId node;
    std::unique_ptr<DigestSource> source;  // Null: all is read.
  };
  class Audience;
  using Horizons = decltype(DigestRange::horizons_ms);

  void VerifyAll(const VerifyRequest& request, Audience* audience);
  // An error is the reason why the group is not compared.
  absl::StatusOr<GroupVerification> Compare(GroupId group, Audience* audience);
  // Unavailable when a node is down, or recovers the group.
  std::vector<NodeId> NodesOf(GroupId group) const;
  absl::Status CheckNodes(GroupId group) const;
  absl::StatusOr<std::vector<Reading>> Open(GroupId group) const;
  // Blocks until this node's catalogue is fresh.
  absl::StatusOr<Horizons> ListHorizons() const;
  absl::StatusOr<std::map<NodeId, StateDigest>> ReadAll(
      std::vector<Reading> readings, LogIndex index, Audience* audience);
  void NameStreams(GroupVerification* found) const;
  RepairOutcome Repair(const std::vector<GroupVerification>& groups);
  // What keeps the one node that differs from being repaired, or the node.
  absl::StatusOr<NodeId> FindRepairable(
      const std::vector<GroupVerification>& groups) const;

  // Set at construction.
  const ReplicaVerifierOptions options_;
  const ReplicaVerifierParts parts_;

  std::atomic<bool> busy_{false};
  MonotonicEvent stop_;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_CLUSTER_REPLICA_VERIFIER_H_
