// GroupLoop owns all replication groups of a node and turns "propose" into
// "committed" (docs/internals/design.md#one-event-loop,
// docs/internals/replication.md). Each turn takes what arrived, steps the
// groups, starts one write of the segment log for all of them, sends, and hands
// committed entries to the applier.
//
// Owned by a Node. The public methods under "Any thread" are thread-safe and
// never block; RunOnce belongs to one thread at a time of the node's crew (or
// the simulator). What survives a crash is the segment log and the replicated
// state.
#ifndef TRIREME_REPLICATION_GROUP_LOOP_H_
#define TRIREME_REPLICATION_GROUP_LOOP_H_

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/container/flat_hash_map.h"
#include "absl/functional/any_invocable.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "replication/applier.h"
#include "replication/catch_up.h"
#include "replication/cell_handover.h"
#include "replication/cluster_clock.h"
#include "replication/disk_policy.h"
#include "replication/entry_packer.h"
#include "replication/forwarding.h"
#include "replication/freshness.h"
#include "replication/inbox.h"
#include "replication/known_reports.h"
#include "replication/leader_balancer.h"
#include "replication/log_writer.h"
#include "replication/node_report.h"
#include "replication/proposal.h"
#include "replication/raft_group.h"
#include "replication/rate_ledger.h"
#include "replication/read_barriers.h"
#include "replication/replicas.h"
#include "replication/shard_rates.h"
#include "replication/transport.h"
#include "replication/workers.h"
#include "storage/base/clock.h"
#include "storage/catalog/account_settings.h"
#include "storage/catalog/cells.h"
#include "storage/log/segment_log.h"
#include "storage/state/replicated_state.h"

namespace trireme {

struct GroupLoopOptions {
  NodeId self;
  std::vector<NodeId> nodes;  // That formed the cluster, one a zone, ascending.
  // Of a node that came later: its own cell, self included, ascending.
  std::vector<NodeId> cell = {};
  uint64_t incarnation = 0;  // Of this node's disk.
  // With which the cluster was formed, the meta group included.
  uint32_t group_count = 9;
  std::vector<AddedGroups> added_groups;  // As the state has them.
  // Differs with each start: numbers of questions begin there, so that the
  // answer to a question of an earlier life is not taken for one of this.
  uint64_t seed = 0;
  bool recovering = false;  // The disk is new, or its log was damaged.

  absl::Duration tick = absl::Milliseconds(50);
  int election_ticks = 12;
  int heartbeat_ticks = 3;
  // How long entries gather for a follower that a majority does without: the
  // most that a put loses when the other follower stalls.
  absl::Duration spare_wait = absl::Milliseconds(5);
  // With this many proposals in flight, a new one does not wake the loop. It
  // waits for the next log write or peer message, and `gather_wait` at most.
  size_t gather_proposals_min = 8;
  absl::Duration gather_wait = absl::Milliseconds(1);
  // How often leaders are moved to where they belong.
  absl::Duration balance_period = absl::Seconds(2);
  absl::Duration report_period = absl::Seconds(1);
  // How often each replica checks that it is up to date (Freshness).
  absl::Duration probe_period = absl::Milliseconds(500);
  // How often a group's leader is logged, at most, when it changes.
  absl::Duration leader_log_period = absl::Seconds(1);
  // Others of the process's nodes log theirs.
  bool log_own_leaderships_only = false;
  // A log that has been idle for so long gets a mark, which proves that what
  // precedes it was synced (segment_log.h).
  absl::Duration mark_idle_log_after = absl::Seconds(1);

  // Entries are packed up to this size; a larger record goes alone.
  uint64_t entry_bytes_max = 1u << 20;
  // What one write of the log holds, about: what is proposed beyond it waits
  // for the next.
  uint64_t batch_bytes_max = 8u << 20;
  // Proposals are refused beyond this much waiting in the inbox and the groups,
  // and beyond a shard's part of it.
  uint64_t waiting_bytes_max = 64u << 20;
  uint64_t apply_bytes_max = 64u << 20;  // Handed to the applier at a time.
  // Of a group: what it has proposed and not committed yet, and what is on its
  // way to one follower without an answer.
  uint64_t uncommitted_bytes_max = 64u << 20;
  uint64_t inflight_bytes_max = 16u << 20;
  uint64_t cached_payload_bytes = 96u << 20;  // Of all groups, in memory.
  // Applied entries kept in the log for replicas that are behind: a fair share
  // for each group, none older than so many bytes of the log's files.
  uint64_t log_bytes_kept = 256u << 20;
  // Puts are refused when less is free on the disk.
  uint64_t disk_free_bytes_min = 256u << 20;
  // How fast shards take records. None: as fast as they come.
  std::optional<PutLimits> put_limits;
  PackingOptions packing;
  // While the node is busy, they call back the independent proposals. They must
  // stop before the loop is destroyed. Null: the loop and the applier do.
  Workers* responders = nullptr;
  // Rejects a command that would stop every replica once it was committed.
  absl::Status (*check_command)(absl::string_view) = nullptr;
  // The level that this replica has applied. Null: it is not checked.
  std::function<uint32_t()> format_level = nullptr;
};

class GroupLoop final : public Replicas, public EnvelopeReceiver {
 public:
  // All pointers must outlive the loop. `on_fatal` is called once when the
  // disk broke: the process must stop and must not answer anyone any more.
  GroupLoop(const GroupLoopOptions& options, Clock* clock, SegmentLog* log,
            const Replay& replay, ReplicatedState* state, Applier* applier,
            LogWriter* writer, CatchUp* catch_up, Transport* transport,
            absl::AnyInvocable<void(absl::Status)> on_fatal);
  ~GroupLoop() override;

  // Called when something arrives for RunOnce. Before anything does.
  void OnWork(absl::AnyInvocable<void()> on_work) {
    inbox_.OnArrival(std::move(on_work));
  }

  // --- Any thread ---

  // Replicas
  NodeId self() const override { return options_.self; }
  void Propose(Proposal proposal) override;
  void ReadBarrier(Barrier barrier) override;
  NodeId LeaderOf(GroupId group) const override;
  std::vector<KnownNode> KnownNodes() const override;
  bool HasGroup(GroupId group) const override {
    return group.value() < has_group_.size() && has_group_[group.value()];
  }
  uint64_t placement_version() const override { return placement_version_; }
  bool IsOutOfSpace(GroupId group) const override {
    return disks_.IsOutOfSpace(group);
  }
  absl::Duration StalenessOf(GroupId group) const override;
  bool IsUnconfirmed(GroupId group) const override {
    return HasGroup(group) && freshness_.NeedsProbe(group);
  }
  std::shared_ptr<std::atomic<uint32_t>> FollowersOf(GroupId group) override {
    return {followings_, &followings_[group.value()]};
  }

  // EnvelopeReceiver
  void Receive(Envelope envelope) override;
  void ConnectionLost(NodeId peer) override;

  // What of its own report the loop does not know by itself; kept for the next
  // report. The groups of `about` are ignored.
  void DescribeSelf(NodeReport about);
  void DescribeReaders(std::vector<ReaderReport> readers);
  void DescribeQueues(std::vector<QueueReport> queues);
  void DescribeKeys(KeyReport keys);
  // Hands all leaderships to other nodes, for a planned stop. KnownNodes tells
  // when none is left.
  void StartDraining();
  // The same until it is taken back: the node follows as before.
  void SetDrained(bool is_drained);
  // Those that the cluster has by now, besides what it was formed with; the
  // loop takes part in them from its next turn on. One that this cell takes
  // over from another must be durable in the state: a log that has the group's
  // entries says nothing of who founded it.
  void SetAddedGroups(std::vector<AddedGroups> added);
  // Nothing is taken any more.
  void Stop();
  // What time it is for the cluster; as long-lived as the loop.
  ClusterClock& cluster_clock() { return cluster_clock_; }

  // --- One thread at a time ---

  // One turn; false when nothing happened.
  bool RunOnce();
  // When the next one is due, though nothing arrives.
  absl::Duration next_turn() const {
    return std::min({next_tick_, spares_due_, gathering_ends_});
  }

 private:
  struct Group {
    std::unique_ptr<RaftGroup> raft;
    std::unique_ptr<ReadBarriers> barriers;
    bool leads_at_home = false;  // And may stay; judged every tick.
    // What the log was last told of the leader, and when.
    NodeId told_leader;
    Term told_term = 0;
    absl::Duration told_at = -absl::InfiniteDuration();
  };
  // Who asked the core for a read index.
  struct ReadOrigin {
    NodeId node;
    uint64_t question = 0;
  };

  // group_loop.cc: the start, and the turn.
  // `founders` voted in it at first. `must_recover`: this disk is not one that
  // they founded it with.
  void TakePart(GroupId id, const Replay& replay,
                const std::vector<NodeId>& founders, bool must_recover);
  Group Restore(GroupId id, const Replay& replay,
                const std::vector<NodeId>& founders, bool must_recover);
  void AddGroups(const std::vector<AddedGroups>& added, const Replay& replay);
  bool HasFormed() const;  // The cluster, with others.
  const std::vector<NodeId>& OwnCell() const {
    return options_.cell.empty() ? options_.nodes : options_.cell;
  }
  bool IsOfOwnCell(NodeId node) const;
  void ReadMemberships(GroupId group, std::vector<raft::Entry>* entries);
  void Dispatch(InboxEvent event);
  void OnEnvelope(Envelope envelope);
  void OnWritten(LogWriter::Written written);
  std::vector<NodeId> SourcesFor(GroupId group, NodeId first) const;
  void OnPulled(StatePulled pulled);
  void DropLog(GroupId group);
  void AdvanceAll(absl::Duration now);
  void Advance(Group& group);
  void ProposeWaiting(RaftGroup& group);
  int64_t StampFor(GroupId group) const;
  void TakeReadys(Group& group);
  void TakeReady(Group& group);
  void SubmitCommitted(Group& group);
  void StartWrite();
  bool MustMarkLog() const;
  void SendOutbox();
  void GatherIfBusy(absl::Duration now);
  void QueueMessage(GroupId group, raft::Message message);
  Envelope& OutboxFor(NodeId peer);
  Group* FindGroup(GroupId id);
  const Group* FindGroup(GroupId id) const;
  void Fail(absl::Status status);

  // group_loop_routing.cc: proposals and reads, here or at a leader elsewhere.
  ProposalDone TakeCallback(Proposal& proposal) const;
  absl::Status CheckFormatLevel();
  absl::Status AdmitTo(PendingProposal* pending);
  void Route(PendingProposal proposal);
  ForwardTarget TargetOf(const RaftGroup& group) const;
  ForwardTarget TargetOf(GroupId group) const;
  void Send(PendingProposal proposal, const ForwardTarget& target);
  void Enqueue(PendingProposal proposal);
  // Only the leader of a group applies its rate limits.
  void AnswerCharges(PendingProposal proposal);
  bool LimitPuts(PendingProposal* proposal);
  void TakeBackIfDeposed(RaftGroup& group);
  void Reroute(PendingProposal proposal);
  void RouteParked();
  void Refuse(PendingProposal proposal, absl::Status status);
  void OnForwardedProposal(NodeId from, ForwardedProposal forwarded);
  void OnForwardedRead(NodeId from, const ForwardedRead& read);
  void OnReadIndex(NodeId from, const ForwardedReadIndex& answer);
  void AskReads(Group& group);
  void AnswerRead(GroupId group, uint64_t context,
                  absl::StatusOr<LogIndex> index);

  // group_loop_cells.cc: groups that other cells have.
  // Who leads them, as their nodes report.
  void HearElsewhere(NodeId from, const NodeReport& report);
  ForwardTarget TargetElsewhere(GroupId group) const;
  // `node` was taken for the leader of the group.
  void OnNotLeading(GroupId group, NodeId node);
  void SetHasGroup(GroupId id, bool has);
  void AddBarrier(PendingBarrier barrier);
  void AwaitElsewhere(PendingBarrier barrier);
  void AskElsewhere();
  void LookElsewhere();
  // What this node takes over is others' until it has all that was committed.
  void ShowTakenOver();
  // All others, who tell each other of themselves.
  std::set<NodeId> OtherNodes() const;

  // group_loop_upkeep.cc: what happens as time passes.
  void OnTick(absl::Duration now);
  void Expire(absl::Duration now);
  void ProbeFreshness(absl::Duration now);
  void EraseOldLog(absl::Duration now);
  void BoundMemory(absl::Duration now);
  void TellLeader(Group& group, absl::Duration now) const;
  void RefreshReport(absl::Duration now);
  NodeReport DescribeGroups() const;
  std::optional<absl::Duration> ReplicaStaleness(GroupId group) const;
  std::vector<LostPeer> LostPeers() const;
  absl::Duration LogWritePending(absl::Duration now) const;

  // Set at construction.
  const GroupLoopOptions options_;
  Clock* const clock_;
  SegmentLog* const log_;
  ReplicatedState* const state_;
  Applier* const applier_;
  LogWriter* const writer_;
  CatchUp* const catch_up_;
  Transport* const transport_;
  const absl::Duration started_;

  // Thread-safe.
  ClusterClock cluster_clock_;
  Inbox inbox_;
  KnownReports reports_;
  Freshness freshness_;
  std::atomic<uint32_t> group_count_ = 0;
  std::vector<std::atomic<bool>> has_group_;    // By group.
  std::vector<std::atomic<uint32_t>> leaders_;  // By group.
  std::atomic<uint64_t> placement_version_ = 0;
  std::atomic<bool> is_busy_ = false;  // Many proposals are in flight.
  std::atomic<bool> has_reached_floor_ = false;
  const std::shared_ptr<std::atomic<uint32_t>[]> followings_;  // By group.

  // Owned by RunOnce.
  absl::AnyInvocable<void(absl::Status)> on_fatal_;
  bool failed_ = false;
  std::vector<Group> groups_;  // Those that are here, by group id.
  Cells cells_;
  DiskPolicy disks_;  // Its header names what other threads may call.
  LeaderBalancer balancer_;
  CellHandover handover_;
  Forwarding forwarding_;
  struct LeadingElsewhere {
    ForwardTarget target;
    absl::Duration at = -absl::InfiniteDuration();  // When that was heard.
  };
  std::vector<LeadingElsewhere> leading_elsewhere_;  // By group.
  std::map<GroupId, ReadBarriers> barriers_elsewhere_;
  // Has just said that it does not lead, whatever its last report says.
  struct Deposed {
    ForwardTarget target;
    absl::Duration until;
  };
  std::map<GroupId, Deposed> deposed_;
  std::optional<ShardRates> shard_rates_;  // None: no limits.
  EntryPacker packer_;
  RateLedger rate_ledger_;
  uint64_t next_read_;  // Numbers read contexts and questions alike.
  absl::flat_hash_map<uint64_t, ReadOrigin> reads_;  // By the core's context.
  // Ordered: the loop does the same things in the same order each time.
  std::map<NodeId, Envelope> outbox_;
  std::map<NodeId, absl::Duration> heard_at_;

  // The log: one batch with the writer, the next one gathers. Messages that
  // depend on a batch leave once it is durable.
  using Sends = std::vector<std::pair<GroupId, raft::Message>>;
  bool writing_ = false;
  absl::Duration write_started_;
  absl::Duration write_ended_;
  bool log_marked_ = false;        // The last batch written was a mark.
  absl::Duration log_write_time_;  // A moving average.
  LogBatch next_batch_;
  uint64_t next_batch_bytes_ = 0;  // Of its payloads.
  Sends writing_sends_;
  Sends next_sends_;

  std::optional<absl::Time> next_erasing_;  // By the cluster's clock.
  absl::Duration trims_erased_from_;        // Monotonic.

  absl::Duration next_tick_;
  absl::Duration spares_due_ = absl::InfiniteDuration();
  absl::Duration gathering_ends_ = absl::InfiniteDuration();
  absl::Duration next_report_;
  absl::Duration next_probe_ = -absl::InfiniteDuration();
  int reported_staleness_ = 0;   // The StalenessLevel of the last report.
  bool reported_room_ = true;    // What the last report said of the disk.
  uint64_t reported_terms_ = 0;  // The same: those that it leads in, summed up.

  mutable absl::Mutex mu_;
  std::set<NodeId> other_nodes_ ABSL_GUARDED_BY(mu_);  // Of all cells.
};

}  // namespace trireme

#endif  // TRIREME_REPLICATION_GROUP_LOOP_H_
