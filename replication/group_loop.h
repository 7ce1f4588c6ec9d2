// GroupLoop runs the turns of a node's event loop, which turn "propose" into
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
#include <bitset>
#include <memory>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/time/time.h"
#include "replication/barrier_router.h"
#include "replication/catch_up.h"
#include "replication/group_table.h"
#include "replication/log_trimmer.h"
#include "replication/log_writer.h"
#include "replication/node_reporter.h"
#include "replication/proposal_router.h"
#include "replication/replicas.h"

namespace trireme {

class GroupLoop final : public Replicas, public EnvelopeReceiver {
 public:
  // All pointers must outlive the loop. `on_fatal` is called once when the
  // disk broke: the process must stop and must not answer anyone any more.
  GroupLoop(const GroupLoopOptions& options, Clock* clock, SegmentLog* log,
            const Replay& replay, ReplicatedState* state, Applier* applier,
            LogWriter* writer, CatchUp* catch_up, Transport* transport,
            absl::AnyInvocable<void(absl::Status)> on_fatal);

  // Called when something arrives for RunOnce. Before anything does.
  void OnWork(absl::AnyInvocable<void()> on_work) {
    inbox_.OnArrival(std::move(on_work));
  }

  // --- Any thread ---

  // Replicas
  NodeId self() const override { return options_.self; }
  void Propose(Proposal proposal) override {
    proposals_.Propose(std::move(proposal));
  }
  void ReadBarrier(Barrier barrier) override;
  NodeId LeaderOf(GroupId group) const override {
    return groups_.LeaderOf(group);
  }
  std::vector<KnownNode> KnownNodes() const override {
    return reporter_.KnownNodes();
  }
  bool HasGroup(GroupId group) const override {
    return groups_.HasGroup(group);
  }
  uint64_t placement_version() const override {
    return groups_.placement_version();
  }
  bool IsOutOfSpace(GroupId group) const override {
    return disks_.IsOutOfSpace(group);
  }
  absl::Duration StalenessOf(GroupId group) const override {
    return groups_.StalenessOf(group);
  }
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
  void DescribeSelf(NodeReport about) {
    reporter_.DescribeSelf(std::move(about));
  }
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
  void Dispatch(InboxEvent event);
  void OnEnvelope(Envelope envelope);
  void OnWritten(LogWriter::Written written);
  std::vector<NodeId> SourcesFor(GroupId group, NodeId first) const;
  void OnPulled(StatePulled pulled);
  void DropLog(GroupId group);
  void OnTick(absl::Duration now);
  void ProbeFreshness(absl::Duration now);
  void AdvanceAll(absl::Duration now);
  void Advance(RaftGroup& group);
  void ProposeWaiting(RaftGroup& group);
  int64_t StampFor(GroupId group) const;
  void TakeReadys(RaftGroup& group);
  void TakeReady(RaftGroup& group);
  void SubmitCommitted(RaftGroup& group);
  void StartWrite();
  bool MustMarkLog() const;
  absl::Duration LogWritePending(absl::Duration now) const;
  void SendOutbox();
  void GatherIfBusy(absl::Duration now);
  void QueueMessage(GroupId group, raft::Message message);
  void Fail(absl::Status status);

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
  const std::shared_ptr<std::atomic<uint32_t>[]> followings_;  // By group.

  // Owned by RunOnce. Their headers name what other threads may call.
  absl::AnyInvocable<void(absl::Status)> on_fatal_;
  bool failed_ = false;
  Outbox outbox_;
  GroupTable groups_;
  DiskPolicy disks_;
  LeaderBalancer balancer_;
  CellHandover handover_;
  Forwarding forwarding_;
  ProposalRouter proposals_;
  BarrierRouter barriers_;
  NodeReporter reporter_;
  LogTrimmer trimmer_;
  EntryPacker packer_;
  // The groups that this node leads and may keep, as judged every tick.
  std::bitset<kGroupCountMax> leads_at_home_;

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

  absl::Duration next_tick_;
  absl::Duration spares_due_ = absl::InfiniteDuration();
  absl::Duration gathering_ends_ = absl::InfiniteDuration();
  absl::Duration next_probe_ = -absl::InfiniteDuration();
};

}  // namespace trireme

#endif  // TRIREME_REPLICATION_GROUP_LOOP_H_
