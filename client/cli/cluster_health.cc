#include "client/cli/cluster_health.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "absl/time/time.h"
#include "client/cli/format.h"
#include "client/cli/progress.h"

namespace trireme::cli {
namespace {

constexpr absl::Duration kAskAgain = absl::Milliseconds(200);

const v1::NodeStatus* FindNode(const v1::GetClusterStatusResponse& status,
                               uint32_t node_id) {
  for (const v1::NodeStatus& node : status.nodes()) {
    if (node.node_id() == node_id) return &node;
  }
  return nullptr;
}

bool IsUnreachable(const v1::GetClusterStatusResponse& status,
                   uint32_t node_id) {
  const v1::NodeStatus* const node = FindNode(status, node_id);
  return node != nullptr && node->health() == v1::UNREACHABLE;
}

// Why the node that was asked does not reach another; may be nothing.
std::string WhyUnreachable(const v1::GetClusterStatusResponse& status,
                           uint32_t node_id) {
  const v1::NodeStatus* const asked = FindNode(status, status.answered_by());
  if (asked == nullptr) return "";
  for (const v1::UnreachablePeer& peer : asked->unreachable_peers()) {
    if (peer.node_id() == node_id) return absl::StrCat(": ", peer.why());
  }
  return "";
}

// For a node that is silent: since when.
std::string LastReport(const v1::NodeStatus& node) {
  if (node.health() != v1::UNREACHABLE) return "";
  const absl::Duration age = absl::Milliseconds(node.last_report_age_ms());
  // It has not reported since the asked node runs.
  if (age > absl::Hours(24 * 365)) return " (no report received yet)";
  // The age has no fraction of a millisecond to show.
  const std::string text = age < absl::Seconds(1)
                               ? absl::StrCat(node.last_report_age_ms(), " ms")
                               : DurationText(age);
  return absl::StrCat(" (last report ", text, " ago)");
}

// Beside those that all know to be unreachable: a name that does not resolve
// on one node, for example.
void AddLostConnections(const v1::GetClusterStatusResponse& status,
                        const v1::NodeStatus& node,
                        std::vector<std::string>* troubles) {
  if (node.health() == v1::UNREACHABLE) return;
  for (const v1::UnreachablePeer& peer : node.unreachable_peers()) {
    if (IsUnreachable(status, peer.node_id())) continue;
    troubles->push_back(absl::StrCat("node ", node.node_id(), " in ",
                                     node.zone(), " cannot reach node ",
                                     peer.node_id(), ": ", peer.why()));
  }
}

void AddClockSkew(const v1::NodeStatus& node,
                  std::vector<std::string>* troubles) {
  constexpr absl::Duration kOffsetMax = absl::Seconds(30);
  const absl::Duration offset = absl::Milliseconds(node.clock_offset_ms());
  if (node.health() == v1::UNREACHABLE ||
      absl::AbsDuration(offset) <= kOffsetMax)
    return;
  troubles->push_back(
      absl::StrCat("the clock of node ", node.node_id(), " in ", node.zone(),
                   " is ", DurationText(absl::AbsDuration(offset)),
                   offset > absl::ZeroDuration() ? " ahead of" : " behind",
                   " the cluster's time; check NTP on all nodes"));
}

void AddTroublesOf(const v1::GetClusterStatusResponse& status,
                   const v1::NodeStatus& node,
                   std::vector<std::string>* troubles) {
  const std::string name =
      absl::StrCat("node ", node.node_id(), " in ", node.zone());
  if (node.health() != v1::HEALTHY) {
    troubles->push_back(
        absl::StrCat(name, " is ", v1::NodeHealth_Name(node.health()),
                     LastReport(node), WhyUnreachable(status, node.node_id())));
  }
  if (node.disk_full() && node.health() != v1::UNREACHABLE) {
    troubles->push_back(absl::StrCat(
        name, " is low on disk space (", FormatBytes(node.disk_free_bytes()),
        " free) and cannot lead groups; free some space"));
  }
  if (node.locked_secret_count() > 0) {
    troubles->push_back(
        absl::StrCat(name, " lacks the master key of ",
                     Counted(node.locked_secret_count(), "access key secret"),
                     "; add it to `master_keys` and send SIGHUP"));
  }
  for (const v1::CertificateStatus& certificate : node.certificates()) {
    if (absl::FromUnixMillis(certificate.expires_ms()) > absl::Now()) continue;
    troubles->push_back(absl::StrCat("the certificate ", certificate.name(),
                                     " of ", name,
                                     " has expired; replace the file"));
  }
}

void AddTroublesOf(const v1::GetClusterStatusResponse& status,
                   const v1::GroupStatus& group,
                   const v1::ReplicaStatus& replica, uint64_t lag_max,
                   std::vector<std::string>* troubles) {
  const std::string name =
      absl::StrCat("the replica of group ", group.group_id(), " on node ",
                   replica.node_id());
  if (replica.recovering()) {
    troubles->push_back(
        absl::StrCat(name, " is recovering from the other nodes"));
  }
  const std::optional<uint64_t> lag = ReplicaLag(status, group, replica);
  if (lag.value_or(0) <= lag_max) return;
  troubles->push_back(absl::StrCat(name, " is ", *lag,
                                   " entries behind the leader; the limit is ",
                                   lag_max));
}

}  // namespace

std::optional<uint64_t> ReplicaLag(const v1::GetClusterStatusResponse& status,
                                   const v1::GroupStatus& group,
                                   const v1::ReplicaStatus& replica) {
  if (replica.node_id() == group.leader()) return 0;
  if (group.leader() == 0 || IsUnreachable(status, replica.node_id())) {
    return std::nullopt;
  }
  return group.commit_index() -
         std::min<uint64_t>(group.commit_index(), replica.match_index());
}

std::vector<std::string> ClusterTroubles(
    const v1::GetClusterStatusResponse& status, const HealthScope& scope) {
  const auto counts = [&](uint32_t node_id) {
    return !scope.only_answering || node_id == status.answered_by();
  };
  std::vector<std::string> troubles;
  if (status.nodes().empty())
    troubles.push_back("the responding node reports no nodes");
  if (scope.only_answering && status.answered_by() == 0) {
    troubles.push_back(
        "the responding node runs an older release, which does not support "
        "--self");
  }
  for (const v1::NodeStatus& node : status.nodes()) {
    if (counts(node.node_id())) AddTroublesOf(status, node, &troubles);
  }
  if (!scope.only_answering) {
    for (const v1::NodeStatus& node : status.nodes()) {
      AddLostConnections(status, node, &troubles);
      AddClockSkew(node, &troubles);
    }
  }
  if (status.groups().empty())
    troubles.push_back("the responding node reports no replication groups");
  for (const v1::GroupStatus& group : status.groups()) {
    if (group.leader() == 0) {
      troubles.push_back(absl::StrCat(
          "group ", group.group_id(),
          " has no leader; electing one needs a quorum of its replicas"));
    }
    for (const v1::ReplicaStatus& replica : group.replicas()) {
      if (!counts(replica.node_id())) continue;
      AddTroublesOf(status, group, replica, scope.lag_max, &troubles);
    }
  }
  return troubles;
}

AwaitedCluster AwaitCluster(
    Session& session, client::Client& client, const std::string& label,
    absl::FunctionRef<std::string(const v1::GetClusterStatusResponse&)>
        find_missing) {
  const absl::Time deadline = absl::Now() + session.timeout;
  Progress progress(session.console(), label, 0);
  while (true) {
    AwaitedCluster now{client.GetClusterStatus(), ""};
    now.missing = now.status.ok() ? find_missing(*now.status)
                                  : std::string(now.status.status().message());
    if (now.missing.empty()) return now;
    progress.Update(0, now.missing);
    if (absl::Now() >= deadline || !session.interrupt().WaitFor(kAskAgain)) {
      return now;
    }
  }
}

}  // namespace trireme::cli
