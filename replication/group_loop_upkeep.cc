// GroupLoop: what happens as time passes.
#include <algorithm>
#include <utility>

#include "absl/container/flat_hash_map.h"
#include "absl/strings/str_cat.h"
#include "replication/fair_share.h"
#include "replication/group_loop.h"
#include "storage/base/logging.h"

namespace trireme {
namespace {

constexpr absl::Duration kErasingPeriod = absl::Hours(24);
// A peer that is restarting too still finds the entries that it lacks.
constexpr absl::Duration kFirstErasingDelay = absl::Hours(1);
// For followers to receive the newest entries before those are trimmed.
constexpr absl::Duration kErasingGrace = absl::Seconds(10);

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

void GroupLoop::OnTick(absl::Duration now) {
  next_tick_ = now + options_.tick;
  for (Group& group : groups_) group.raft->core().Tick();
  if (std::optional<LogBatch> stalled = disks_.TakeStalled()) {
    write_started_ = now;
    writer_->Submit(*std::move(stalled));
  }
  applier_->OnTick(now);
  Expire(now);
  ProbeFreshness(now);
  EraseOldLog(now);
  BoundMemory(now);
  for (Group& group : groups_) {
    disks_.Judge(*group.raft);
    group.leads_at_home = balancer_.LeadsAtHome(*group.raft);
    handover_.HandOver(*group.raft);
    TellLeader(group, now);
  }
  ShowTakenOver();
  LookElsewhere();
  if (balancer_.BeginRound(now)) {
    handover_.InviteLearners(*FindGroup(kMetaGroup)->raft);
    for (Group& group : groups_) balancer_.Balance(*group.raft);
  }
  RefreshReport(now);
  cluster_clock_.KeepOnly(OtherNodes());
}

void GroupLoop::Expire(absl::Duration now) {
  forwarding_.Expire(now);
  const absl::Duration silence_max =
      options_.tick * options_.election_ticks * 2;
  for (auto& [peer, heard_at] : heard_at_) {
    // A peer cut off without a word takes what we forwarded with it. From other
    // cells nothing but reports may come.
    const absl::Duration silence = now - heard_at;
    if (silence > (IsOfOwnCell(peer) ? silence_max : kSilenceMax))
      forwarding_.OnConnectionLost(peer);
  }
  for (Group& group : groups_) {
    group.raft->Expire(now);
    group.barriers->Expire(now);
  }
  for (auto& [id, barriers] : barriers_elsewhere_) barriers.Expire(now);
}

void GroupLoop::ProbeFreshness(absl::Duration now) {
  if (now < next_probe_) return;
  next_probe_ = now + options_.probe_period;
  for (Group& group : groups_) {
    if (!HasGroup(group.raft->id())) continue;
    if (auto probe = freshness_.Probe(group.raft->id(), now))
      group.barriers->Add(*std::move(probe));
  }
}

absl::Duration GroupLoop::StalenessOf(GroupId group) const {
  // The catalog learns of a new group just before the loop does.
  if (group.value() >= group_count_) return absl::ZeroDuration();
  return freshness_.StalenessOf(group, clock_->MonotonicNow());
}

std::optional<absl::Duration> GroupLoop::ReplicaStaleness(GroupId group) const {
  if (freshness_.NeedsProbe(group)) return absl::InfiniteDuration();
  if (!HasGroup(group)) return std::nullopt;
  return StalenessOf(group);
}

// Deleted and expired records would otherwise stay in the log's files until
// later puts overwrite them.
void GroupLoop::EraseOldLog(absl::Duration now) {
  const absl::Time time = cluster_clock_.WallNow();
  if (!next_erasing_.has_value()) {
    int64_t newest_ms = 0;
    for (const Group& group : groups_)
      newest_ms =
          std::max(newest_ms, state_->Applied(group.raft->id()).stamp_ms);
    const bool was_idle =
        newest_ms > 0 &&
        absl::FromUnixMillis(newest_ms) + kErasingPeriod < time;
    next_erasing_ = was_idle ? time : time + kFirstErasingDelay;
  }
  // The second condition holds after the time has been set back.
  const bool is_due =
      time >= *next_erasing_ || time + 2 * kErasingPeriod < *next_erasing_;
  // It needs two more segments for a while, which must not stop puts.
  if (is_due && !log_->IsErasing() && disks_.HasAmpleRoom()) {
    next_erasing_ = time + kErasingPeriod;
    trims_erased_from_ = now + kErasingGrace;
    log_->Erase();
  }
  if (log_->ErasingIsDue()) log_marked_ = false;
}

void GroupLoop::BoundMemory(absl::Duration now) {
  std::vector<uint64_t> cached;
  std::vector<uint64_t> kept;
  for (Group& group : groups_) {
    group.raft->TakeStock();
    cached.push_back(group.raft->cached_bytes());
    kept.push_back(group.raft->log_bytes());
  }
  const uint64_t cached_max =
      FairShare(std::move(cached), options_.cached_payload_bytes);
  const uint64_t kept_max = FairShare(std::move(kept), options_.log_bytes_kept);
  absl::flat_hash_map<GroupId, LogIndex> excess;
  for (const auto& [group, last] : log_->FindExcess(
           options_.log_bytes_kept, /*erases=*/now >= trims_erased_from_))
    excess[group] = last;
  for (Group& group : groups_) {
    const GroupId id = group.raft->id();
    const LogIndex base = group.raft->core().base_index();
    const LogIndex trimmed = group.raft->Bound(
        state_->Durable(id).index, cached_max, kept_max, excess[id]);
    if (trimmed > base) log_->Trim(id, trimmed);
  }
}

void GroupLoop::TellLeader(Group& group, absl::Duration now) const {
  const raft::Raft& core = group.raft->core();
  const NodeId leader = core.leader();
  if (leader == NodeId() ||
      (leader == group.told_leader && core.term() == group.told_term) ||
      now - group.told_at < options_.leader_log_period) {
    return;
  }
  group.told_leader = leader;
  group.told_term = core.term();
  group.told_at = now;
  if (options_.log_own_leaderships_only && leader != options_.self) return;
  std::string zone;  // Unknown until the leader has reported.
  reports_.Read(leader, [&](const NodeReport& report) { zone = report.zone; });
  LogInfo(absl::StrCat("group ", group.raft->id().value(), ": node ",
                       leader.value(), zone.empty() ? "" : " in ", zone,
                       " is the leader in term ", core.term()));
}

void GroupLoop::RefreshReport(absl::Duration now) {
  NodeReport report = DescribeGroups();
  bool was_catching_up = false;
  reports_.ChangeOwn([&](NodeReport& own) {
    was_catching_up = IsCatchingUp(options_, own);
    own.groups = report.groups;
    own.uptime = now - started_;
    own.log_write_pending = LogWritePending(now);
    own.log_write_time = std::max(log_write_time_, own.log_write_pending);
    own.draining = balancer_.IsDraining();
    own.incarnation = options_.incarnation;
    report = own;
  });
  if (IsCatchingUp(options_, report) != was_catching_up) {
    LogInfo(absl::StrCat(
        "node ", options_.self.value(),
        was_catching_up ? " has caught up with the other nodes"
                        : " is copying data from the other nodes to catch up"));
  }
  // The file system may say otherwise, of a disk with a quota for example.
  if (disks_.WaitsForSpace()) report.disk_free_bytes = 1;
  // That leaders left for want of space must be known where they go, or they
  // are handed back.
  const bool has_room = disks_.HasRoom(options_.self);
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
  report.time = cluster_clock_.Report();
  const auto shared = std::make_shared<const NodeReport>(std::move(report));
  for (const NodeId node : OtherNodes()) {
    if (is_due || !IsOfOwnCell(node)) OutboxFor(node).report = shared;
  }
}

std::vector<LostPeer> GroupLoop::LostPeers() const {
  std::vector<LostPeer> lost;
  std::set<NodeId> others;
  {
    absl::MutexLock lock(&mu_);
    others = other_nodes_;
  }
  for (const NodeId node : others) {
    const absl::Status connection = transport_->ConnectionTo(node);
    if (connection.ok()) continue;
    lost.push_back({node, std::string(connection.message())});
  }
  return lost;
}

NodeReport GroupLoop::DescribeGroups() const {
  NodeReport report;
  for (const Group& group : groups_) {
    const raft::Raft& core = group.raft->core();
    GroupReport& described = report.groups.emplace_back();
    described.group = group.raft->id();
    described.leader = core.leader();
    described.term = core.term();
    described.commit_index = core.commit_index();
    described.applied_index = state_->Applied(described.group).index;
    described.recovering = core.recovering() || group.raft->installing;
    described.staleness = ReplicaStaleness(described.group);
    described.leads = core.role() == raft::Role::kLeader;
    if (!described.leads) continue;
    described.is_handed_over = handover_.IsHandedOver(*group.raft);
    for (const raft::PeerStatus& peer : core.peers()) {
      described.peers.push_back({peer.node, peer.match, peer.recovering});
    }
  }
  return report;
}

void GroupLoop::DescribeSelf(NodeReport about) {
  reports_.ChangeOwn([&](NodeReport& own) {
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

void GroupLoop::DescribeReaders(std::vector<ReaderReport> readers) {
  reports_.ChangeOwn(
      [&](NodeReport& own) { own.readers = std::move(readers); });
}

void GroupLoop::DescribeQueues(std::vector<QueueReport> queues) {
  reports_.ChangeOwn([&](NodeReport& own) { own.queues = std::move(queues); });
}

void GroupLoop::DescribeKeys(KeyReport keys) {
  reports_.ChangeOwn([&](NodeReport& own) { own.keys = std::move(keys); });
}

std::vector<KnownNode> GroupLoop::KnownNodes() const {
  std::vector<KnownNode> known = reports_.All(clock_->MonotonicNow());
  known.front().report.lost_peers = LostPeers();
  // A loop that hangs no longer refreshes its report.
  for (GroupReport& group : known.front().report.groups)
    group.staleness = ReplicaStaleness(group.group);
  for (KnownNode& node : known) {
    node.has_room = disks_.HasRoom(node.report);
    node.clock_offset = cluster_clock_.OffsetOf(node.report.node);
  }
  known.front().clock_offset = cluster_clock_.own_offset();
  std::sort(known.begin(), known.end(),
            [](const KnownNode& a, const KnownNode& b) {
              return a.report.node < b.report.node;
            });
  return known;
}

absl::Duration GroupLoop::LogWritePending(absl::Duration now) const {
  // A write that hangs tells before it ends. One that waits for space is not
  // slow.
  if (!writing_ || disks_.log_waits_for_space()) return absl::ZeroDuration();
  return now - write_started_;
}

}  // namespace trireme
