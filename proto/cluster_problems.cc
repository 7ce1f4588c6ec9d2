#include "proto/cluster_problems.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "proto/common/text/control_characters.h"

namespace trireme {
namespace {

constexpr absl::Duration kClockOffsetMax = absl::Seconds(30);
constexpr absl::Duration kLogWriteMax = absl::Seconds(3);
constexpr absl::Duration kReclaimBlockedMax = absl::Hours(6);
constexpr absl::Duration kTierFailureMax = absl::Seconds(30);
constexpr absl::Duration kUploadLagMax = absl::Hours(1);
constexpr absl::Duration kCertificateNotice = absl::Hours(14 * 24);
constexpr absl::Duration kBackupAgeMax = absl::Hours(26);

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

std::string LastReport(const v1::NodeStatus& node) {
  const absl::Duration age = absl::Milliseconds(node.last_report_age_ms());
  if (age > absl::Hours(24 * 365)) return "no report received yet";
  return absl::StrCat("last report ", RoughDuration(age), " ago");
}

std::string NameOf(const v1::NodeStatus& node) {
  return absl::StrCat("node ", node.node_id(), " in ", node.zone());
}

class ProblemFinder {
 public:
  ProblemFinder(const v1::GetClusterStatusResponse* status, absl::Time now)
      : status_(*status), now_(now) {}

  v1::ProblemList Find(uint64_t lag_max) && {
    CheckLeaders();
    for (const v1::NodeStatus& node : status_.nodes()) CheckNode(node);
    for (const v1::GroupStatus& group : status_.groups())
      CheckReplicas(group, lag_max);
    CheckCluster();
    errors_.MergeFrom(warnings_);
    return std::move(errors_);
  }

 private:
  template <typename... Parts>
  v1::Problem& Add(v1::ProblemList& list, const char* kind, uint32_t node_id,
                   const Parts&... message) {
    v1::Problem& problem = *list.add_items();
    problem.set_kind(kind);
    problem.set_warning(&list == &warnings_);
    problem.set_node_id(node_id);
    problem.set_message(absl::StrCat(message...));
    problem.set_count(1);
    return problem;
  }

  void CheckLeaders();
  void CheckNode(const v1::NodeStatus& node);
  void CheckDisk(const v1::NodeStatus& node);
  void CheckTier(const v1::NodeStatus& node);
  void CheckKeys(const v1::NodeStatus& node);
  void CheckReplicas(const v1::GroupStatus& group, uint64_t lag_max);
  void CheckCluster();

  const v1::GetClusterStatusResponse& status_;
  const absl::Time now_;
  v1::ProblemList errors_;
  v1::ProblemList warnings_;
};

void ProblemFinder::CheckLeaders() {
  if (status_.nodes().empty() || status_.groups().empty())
    Add(errors_, "no_leader", 0, "the responding node reports no ",
        status_.nodes().empty() ? "nodes" : "replication groups");
  std::vector<uint32_t> leaderless;
  for (const v1::GroupStatus& group : status_.groups()) {
    if (group.leader() == 0) leaderless.push_back(group.group_id());
  }
  if (leaderless.empty()) return;
  const bool is_one = leaderless.size() == 1;
  Add(errors_, "no_leader", 0, is_one ? "group " : "each of the groups ",
      absl::StrJoin(leaderless, ", "),
      " has no leader; electing one needs a quorum of its replicas")
      .set_count(static_cast<uint32_t>(leaderless.size()));
}

void ProblemFinder::CheckNode(const v1::NodeStatus& node) {
  const uint32_t id = node.node_id();
  if (node.health() == v1::UNREACHABLE) {
    Add(errors_, "node_unreachable", id, NameOf(node), " is UNREACHABLE (",
        LastReport(node), ")", WhyUnreachable(status_, id));
    // An expired certificate may be the cause.
    return CheckKeys(node);
  }
  CheckDisk(node);
  CheckTier(node);
  if (node.health() != v1::HEALTHY) {
    Add(errors_, "node_behind", id, NameOf(node), " is ",
        v1::NodeHealth_Name(node.health()),
        node.stale_replica_count() == 0
            ? ""
            : absl::StrCat(": it is not up to date in ",
                           node.stale_replica_count(),
                           " of its replication groups; if that lasts, check "
                           "its disk and network"));
  }
  for (const v1::UnreachablePeer& peer : node.unreachable_peers()) {
    if (IsUnreachable(status_, peer.node_id())) continue;
    Add(errors_, kConnectionProblem, id, NameOf(node), " cannot reach node ",
        peer.node_id(), ": ", peer.why());
  }
  const absl::Duration offset =
      absl::AbsDuration(absl::Milliseconds(node.clock_offset_ms()));
  if (offset > kClockOffsetMax) {
    Add(errors_, kClockProblem, id, "the clock of ", NameOf(node), " is ",
        RoughDuration(offset),
        node.clock_offset_ms() > 0 ? " ahead of" : " behind",
        " the cluster's time; check NTP on all nodes");
  }
  CheckKeys(node);
}

void ProblemFinder::CheckDisk(const v1::NodeStatus& node) {
  const uint32_t id = node.node_id();
  if (node.disk_full()) {
    Add(errors_, "disk_full", id, NameOf(node), " is low on disk space (",
        node.disk_free_bytes() >> 20,
        " MiB free) and cannot lead groups; free some space");
  }
  const absl::Duration pending =
      absl::Milliseconds(node.log_write_pending_ms());
  if (pending > kLogWriteMax) {
    Add(errors_, "disk_stalled", id, "the disk of ", NameOf(node),
        " has not completed a write for ", RoughDuration(pending),
        "; check or replace it");
  }
  if (!node.repair_obstacle().empty()) {
    Add(errors_, "store_corrupt", id, "the store of ", NameOf(node),
        " is corrupt, and cannot be replaced yet: ", node.repair_obstacle());
  }
  const absl::Duration blocked = absl::Milliseconds(node.reclaim_blocked_ms());
  if (blocked > kReclaimBlockedMax) {
    Add(warnings_, "reclaim_blocked", id, NameOf(node),
        " has been unable to free disk space for ", RoughDuration(blocked),
        "; see its log for the cause");
  }
}

// These are warnings, so that nodes can still be restarted and replaced.
void ProblemFinder::CheckTier(const v1::NodeStatus& node) {
  const uint32_t id = node.node_id();
  const v1::TierStatus& tier = node.tier();
  if (!tier.unreadable().empty()) {
    Add(warnings_, "tier_unreadable", id, NameOf(node),
        " cannot read some records from the tier: ", tier.unreadable());
  }
  const absl::Duration failing = absl::Milliseconds(tier.failing_ms());
  if (failing > kTierFailureMax) {
    Add(warnings_, "tier_failing", id, NameOf(node),
        " has been unable to use the tier for ", RoughDuration(failing), ": ",
        tier.error());
  }
  const absl::Duration lag = absl::Milliseconds(tier.upload_lag_ms());
  if (lag > kUploadLagMax) {
    Add(warnings_, "tier_upload_lag", id, "the uploads of ", NameOf(node),
        " are ", RoughDuration(lag),
        " behind, so those records stay on the disks");
  }
}

void ProblemFinder::CheckKeys(const v1::NodeStatus& node) {
  const uint32_t id = node.node_id();
  constexpr char kAddKey[] = "; add it to `master_keys` and send SIGHUP";
  if (const uint64_t count = node.locked_secret_count()) {
    Add(errors_, "secrets_locked", id, NameOf(node),
        " lacks the master key of ", count, " access key secret",
        count == 1 ? "" : "s", kAddKey);
  }
  if (node.locked_data_key_count() > 0) {
    Add(warnings_, "master_key_missing", id, NameOf(node),
        " lacks the master key of an encrypted stream", kAddKey);
  }
  for (const v1::CertificateStatus& certificate : node.certificates()) {
    const std::string name = absl::StrCat(
        "the certificate ", certificate.name(), " of ", NameOf(node));
    const absl::Duration left =
        absl::FromUnixMillis(certificate.expires_ms()) - now_;
    if (left <= absl::ZeroDuration()) {
      Add(errors_, "certificate_expired", id, name,
          " has expired; replace the file");
    } else if (left < kCertificateNotice) {
      Add(warnings_, "certificate_expiring", id, name, " expires in ",
          RoughDuration(left), "; renew it");
    }
  }
}

void ProblemFinder::CheckReplicas(const v1::GroupStatus& group,
                                  uint64_t lag_max) {
  for (const v1::ReplicaStatus& replica : group.replicas()) {
    const std::string name =
        absl::StrCat("the replica of group ", group.group_id(), " on node ",
                     replica.node_id());
    if (replica.recovering()) {
      Add(errors_, "replica_recovering", replica.node_id(), name,
          " is recovering from the other nodes");
    }
    const uint64_t lag = ReplicaLag(status_, group, replica).value_or(0);
    if (lag <= lag_max) continue;
    Add(errors_, kReplicaLagProblem, replica.node_id(), name, " is ", lag,
        " entries behind the leader; the limit is ", lag_max);
  }
}

void ProblemFinder::CheckCluster() {
  // All replicas of a shard report the same, so one of them is enough.
  for (const v1::NodeStatus& node : status_.nodes()) {
    if (node.rejects_producers_of().empty() || node.health() == v1::UNREACHABLE)
      continue;
    Add(errors_, kProducersProblem, 0, "a shard of stream '",
        node.rejects_producers_of(),
        "' rejects exactly-once puts, because it tracks too many producers; "
        "finish the upgrade of all nodes, or use fewer producer IDs");
    break;
  }
  if (const auto& names = status_.unprotected_streams(); !names.empty()) {
    Add(errors_, kUnprotectedProblem, 0, "the data keys of ",
        NameStreams({names.begin(), names.end()}),
        " are stored in plaintext; give all nodes the same `master_keys`, and "
        "the cluster wraps them automatically")
        .set_count(static_cast<uint32_t>(names.size()));
  }
  if (!status_.stalled_workers().empty()) {
    const v1::StalledWorker& worker = status_.stalled_workers(0);
    Add(warnings_, "worker_stalled", 0, "worker '",
        EscapeControlCharacters(worker.worker_id()), "' of consumer group '",
        worker.group_name(), "' has made no progress in ", worker.shard_id(),
        " of stream '", worker.stream_name(), "' for ",
        RoughDuration(absl::Milliseconds(worker.stalled_ms())),
        "; restart it, or use `trireme group skip` for a record that it cannot "
        "process")
        .set_count(static_cast<uint32_t>(status_.stalled_workers_size()));
  }
  if (status_.lets_strangers_in()) {
    Add(warnings_, "authentication_disabled", status_.answered_by(),
        "authentication is disabled, so anyone who can reach node ",
        status_.answered_by(),
        " can read, write and delete everything; run `trireme auth enable`");
  }
  const absl::Duration age =
      now_ - absl::FromUnixMillis(status_.last_backup().finished_ms());
  if (status_.has_last_backup() && age > kBackupAgeMax)
    Add(warnings_, "backup_old", 0, "the last backup is ", RoughDuration(age),
        " old");
}

}  // namespace

v1::ProblemList FindProblems(const v1::GetClusterStatusResponse& status,
                             absl::Time now, uint64_t lag_max) {
  return ProblemFinder(&status, now).Find(lag_max);
}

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

std::string NameStreams(const std::vector<std::string>& names) {
  const auto count = static_cast<ptrdiff_t>(names.size());
  const ptrdiff_t shown = std::min<ptrdiff_t>(count, 10);
  return absl::StrCat(
      count == 1 ? "stream '" : "streams '",
      absl::StrJoin(names.begin(), names.begin() + shown, "', '"), "'",
      count == shown ? "" : absl::StrCat(" and ", count - shown, " more"));
}

std::string RoughDuration(absl::Duration duration) {
  if (duration < absl::Seconds(1))
    return absl::StrCat(absl::ToInt64Milliseconds(duration), " ms");
  if (duration < absl::Minutes(2))
    return absl::StrFormat("%.1f s", absl::ToDoubleSeconds(duration));
  if (duration < absl::Hours(2))
    return absl::StrFormat("%.0f min", absl::ToDoubleMinutes(duration));
  const double hours = absl::ToDoubleHours(duration);
  return hours < 48 ? absl::StrFormat("%.0f h", hours)
                    : absl::StrFormat("%.0f days", hours / 24);
}

}  // namespace trireme
