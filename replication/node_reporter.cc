#include "replication/node_reporter.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "storage/base/logging.h"

namespace trireme {
namespace {

// A node of a later cell gets the meta group before it learns of its own
// groups, so only those count there.
bool IsCatchingUp(const GroupLoopOptions& options, const NodeReport& report) {
  return std::ranges::any_of(report.groups, [&](const GroupReport& group) {
    return group.recovering &&
           (options.cell.empty() || group.group != kMetaGroup);
  });
}

// A change is reported immediately. Other cells add the report's age, so they
// must also hear of a recovery from halfway, as after an election.
int StalenessLevel(const NodeReport& report) {
  std::optional<absl::Duration> highest;
  for (const GroupReport& group : report.groups)
    highest = std::max(highest, group.staleness);
  if (highest > kStalenessMax) return 2;
  return highest > kStalenessMax / 2 ? 1 : 0;
}

}  // namespace

void NodeReporter::Refresh(absl::Duration now, absl::Duration log_write_time,
                           absl::Duration log_write_pending) {
  std::vector<GroupReport> groups = DescribeGroups();
  NodeReport report;
  bool was_catching_up = false;
  parts_.reports->ChangeOwn([&](NodeReport& own) {
    was_catching_up = IsCatchingUp(options_, own);
    own.groups = std::move(groups);
    own.uptime = now - started_;
    own.log_write_pending = log_write_pending;
    own.log_write_time = std::max(log_write_time, log_write_pending);
    own.draining = parts_.balancer->IsDraining();
    own.incarnation = options_.incarnation;
    report = own;
  });
  if (IsCatchingUp(options_, report) != was_catching_up) {
    LogInfo(absl::StrCat(
        "node ", options_.self.value(),
        was_catching_up ? " has caught up with the other nodes"
                        : " is copying data from the other nodes to catch up"));
  }
  MaybeSend(std::move(report), now);
}

void NodeReporter::MaybeSend(NodeReport report, absl::Duration now) {
  // The file system may say otherwise, of a disk with a quota for example.
  if (parts_.disks->WaitsForSpace()) report.disk_free_bytes = 1;
  // That leaders left for want of space must be known where they go, or they
  // are handed back.
  const bool has_room = parts_.disks->HasRoom(options_.self);
  // Whoever asks from another cell goes by reports alone.
  uint64_t terms = 0;
  for (const GroupReport& group : report.groups) {
    if (group.leads) terms += group.term * (group.group.value() + 1);
  }
  const bool leads_others = std::exchange(reported_terms_, terms) != terms;
  const int staleness = StalenessLevel(report);
  const bool is_due = has_room != reported_room_ ||
                      staleness != reported_staleness_ || now >= next_report_;
  if (!is_due && !leads_others) return;
  if (is_due) next_report_ = now + options_.report_period;
  reported_room_ = has_room;
  reported_staleness_ = staleness;
  report.lost_peers = LostPeers();
  report.time = parts_.clock->Report();
  const auto shared = std::make_shared<const NodeReport>(std::move(report));
  for (const NodeId node : parts_.groups->OtherNodes()) {
    if (is_due || !parts_.groups->IsOfOwnCell(node))
      (*parts_.outbox)[node].report = shared;
  }
}

std::vector<GroupReport> NodeReporter::DescribeGroups() const {
  std::vector<GroupReport> groups;
  for (const auto& [id, group] : parts_.groups->replicas()) {
    const raft::Raft& core = group.core();
    GroupReport& described = groups.emplace_back();
    described.group = id;
    described.leader = core.leader();
    described.term = core.term();
    described.commit_index = core.commit_index();
    described.applied_index = parts_.state->Applied(id).index;
    described.recovering = core.recovering() || group.installing;
    described.staleness = parts_.groups->ReplicaStaleness(id);
    described.leads = core.role() == raft::Role::kLeader;
    if (!described.leads) continue;
    described.is_handed_over = parts_.handover->IsHandedOver(group);
    for (const raft::PeerStatus& peer : core.peers()) {
      described.peers.push_back({peer.node, peer.match, peer.recovering});
    }
  }
  return groups;
}

std::vector<LostPeer> NodeReporter::LostPeers() const {
  std::vector<LostPeer> lost;
  for (const NodeId node : parts_.groups->OtherNodes()) {
    const absl::Status connection = parts_.transport->ConnectionTo(node);
    if (connection.ok()) continue;
    lost.push_back({node, std::string(connection.message())});
  }
  return lost;
}

void NodeReporter::DescribeSelf(NodeReport about) {
  parts_.reports->ChangeOwn([&](NodeReport& own) {
    about.groups = std::move(own.groups);
    about.uptime = own.uptime;
    about.log_write_time = own.log_write_time;
    about.log_write_pending = own.log_write_pending;
    about.draining = own.draining;
    about.incarnation = own.incarnation;
    about.readers = std::move(own.readers);
    about.queues = std::move(own.queues);
    about.keys = std::move(own.keys);
    own = std::move(about);
    own.node = options_.self;
  });
}

std::vector<KnownNode> NodeReporter::KnownNodes() const {
  std::vector<KnownNode> known =
      parts_.reports->All(parts_.clock->MonotonicNow());
  known.front().report.lost_peers = LostPeers();
  // A loop that hangs no longer refreshes its report.
  for (GroupReport& group : known.front().report.groups)
    group.staleness = parts_.groups->ReplicaStaleness(group.group);
  for (KnownNode& node : known) {
    node.has_room = parts_.disks->HasRoom(node.report);
    node.clock_offset = parts_.clock->OffsetOf(node.report.node);
  }
  known.front().clock_offset = parts_.clock->own_offset();
  std::sort(known.begin(), known.end(),
            [](const KnownNode& a, const KnownNode& b) {
              return a.report.node < b.report.node;
            });
  return known;
}

void NodeReporter::MaybeLogLeader(const RaftGroup& group, absl::Duration now) {
  const raft::Raft& core = group.core();
  const NodeId leader = core.leader();
  const ForwardTarget target{leader, core.term()};
  LoggedLeader& logged = logged_leaders_[group.id()];
  if (leader == NodeId() || target == logged.target ||
      now - logged.at < options_.leader_log_period) {
    return;
  }
  logged = {target, now};
  if (options_.log_own_leaderships_only && leader != options_.self) return;
  std::string zone;  // Unknown until the leader has reported.
  parts_.reports->Read(leader,
                       [&](const NodeReport& report) { zone = report.zone; });
  LogInfo(absl::StrCat("group ", group.id().value(), ": node ", leader.value(),
                       zone.empty() ? "" : " in ", zone,
                       " is the leader in term ", core.term()));
}

}  // namespace trireme
