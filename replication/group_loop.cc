#include "replication/group_loop.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "replication/crew.h"
#include "replication/restore.h"
#include "storage/base/errors.h"
#include "storage/base/logging.h"

namespace trireme {
namespace {

// Of a batch, whose write begins before the peers have been sent it.
constexpr uint64_t kSharedBytesMin = 64u << 10;

}  // namespace

GroupLoop::GroupLoop(const GroupLoopOptions& options, Clock* clock,
                     SegmentLog* log, const Replay& replay,
                     ReplicatedState* state, Applier* applier,
                     LogWriter* writer, CatchUp* catch_up, Transport* transport,
                     absl::AnyInvocable<void(absl::Status)> on_fatal)
    : options_(options),
      clock_(clock),
      log_(log),
      state_(state),
      applier_(applier),
      writer_(writer),
      catch_up_(catch_up),
      transport_(transport),
      started_(clock->MonotonicNow()),
      cluster_clock_(clock),
      inbox_(options.waiting_bytes_max),
      reports_(options.self),
      followings_(new std::atomic<uint32_t>[kGroupCountMax]()),
      on_fatal_(std::move(on_fatal)),
      groups_(options_,
              {clock, log, state, &freshness_, &next_batch_,
               [this](absl::Status error) { Fail(std::move(error)); }}),
      disks_(options.self, options.disk_free_bytes_min, &reports_, applier),
      balancer_(options.self, options.balance_period, started_, &reports_,
                &disks_),
      handover_(options.nodes, &groups_, state),
      forwarding_(options.seed),
      proposals_(options_, {&cluster_clock_, &groups_, &disks_, &forwarding_,
                            &inbox_, &outbox_}),
      barriers_(options_, clock, &groups_, &outbox_),
      reporter_(options_, started_,
                {&cluster_clock_, state, transport, &groups_, &reports_,
                 &disks_, &balancer_, &handover_, &outbox_}),
      trimmer_(options_, {&cluster_clock_, log, state, &groups_, &disks_}),
      packer_(options.packing, [this] { inbox_.Wake(); }),
      write_ended_(started_),
      next_tick_(started_ + options.tick) {
  groups_.Start(replay, started_);
  writer_->OnWritten(
      [this](LogWriter::Written written) { inbox_.Push(std::move(written)); });
  catch_up_->OnPulled(
      [this](GroupId group, absl::StatusOr<AppliedPosition> position) {
        inbox_.Push(StatePulled{group, std::move(position)});
      });
}

void GroupLoop::ReadBarrier(Barrier barrier) {
  if (!groups_.Exists(barrier.group)) {
    return barrier.done(MakeError(
        ErrorReason::kNoLeader,
        "the replication group does not exist on this node yet; try again"));
  }
  inbox_.Push(PendingBarrier{barrier.group,
                             clock_->MonotonicNow() + barrier.timeout,
                             std::move(barrier.done)});
}

void GroupLoop::Receive(Envelope envelope) { inbox_.Push(std::move(envelope)); }

void GroupLoop::ConnectionLost(NodeId peer) {
  inbox_.Push(ConnectionLostTo{peer});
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

void GroupLoop::StartDraining() {
  inbox_.Push(DrainRequested{DrainReason::kStops});
}

void GroupLoop::SetDrained(bool is_drained) {
  inbox_.Push(DrainRequested{DrainReason::kIsTold, is_drained});
}

void GroupLoop::SetAddedGroups(std::vector<AddedGroups> added) {
  inbox_.Push(GroupsAdded{std::move(added)});
}

void GroupLoop::Stop() { inbox_.Stop(); }

bool GroupLoop::RunOnce() {
  std::vector<InboxEvent> events = inbox_.TakeAll();
  for (InboxEvent& event : events) Dispatch(std::move(event));
  // At most one tick a turn, after the inbox: a process that was stopped for
  // a while first hears what happened, and does not campaign in a burst.
  const absl::Duration now = clock_->MonotonicNow();
  const bool ticks = now >= next_tick_;
  if (ticks) OnTick(now);
  if (failed_) return false;
  proposals_.RouteParked();
  barriers_.AskRemote();
  AdvanceAll(now);
  StartWrite();
  SendOutbox();
  GatherIfBusy(now);
  return ticks || !events.empty();
}

// Waking the loop costs more than a small proposal does. The deadline stays
// until it has passed, because setting the timer in every turn costs as much.
void GroupLoop::GatherIfBusy(absl::Duration now) {
  const size_t enough = options_.gather_proposals_min;
  size_t in_flight = forwarding_.sent_count();
  for (const auto& [id, group] : groups_.replicas())
    in_flight += group.CountProposals(enough);
  const bool gathers = in_flight >= enough;
  if (now >= gathering_ends_) gathering_ends_ = absl::InfiniteDuration();
  if (gathers)
    gathering_ends_ = std::min(gathering_ends_, now + options_.gather_wait);
  proposals_.set_busy(gathers);
  inbox_.SetGathering(gathers);
}

void GroupLoop::Dispatch(InboxEvent event) {
  if (auto* proposal = std::get_if<PendingProposal>(&event)) {
    proposals_.Route(std::move(*proposal));
  } else if (auto* envelope = std::get_if<Envelope>(&event)) {
    OnEnvelope(std::move(*envelope));
  } else if (auto* written = std::get_if<LogWriter::Written>(&event)) {
    OnWritten(std::move(*written));
  } else if (auto* outcome = std::get_if<OutcomeForPeer>(&event)) {
    outbox_[outcome->peer].outcomes.push_back(std::move(outcome->outcome));
  } else if (auto* barrier = std::get_if<PendingBarrier>(&event)) {
    barriers_.Add(std::move(*barrier));
  } else if (auto* lost = std::get_if<ConnectionLostTo>(&event)) {
    forwarding_.OnConnectionLost(lost->peer);
  } else if (auto* ready = std::get_if<ReadyToPull>(&event)) {
    catch_up_->Start(ready->group, SourcesFor(ready->group, ready->from));
  } else if (auto* pulled = std::get_if<StatePulled>(&event)) {
    OnPulled(std::move(*pulled));
  } else if (auto* added = std::get_if<GroupsAdded>(&event)) {
    groups_.OnGroupsAdded(added->all);
  } else {
    balancer_.OnDrainRequested(std::get<DrainRequested>(event));
    reporter_.SendAtNextRefresh();  // The others are to know at once.
  }
}

void GroupLoop::OnEnvelope(Envelope envelope) {
  const NodeId from = envelope.from;
  if (envelope.sent_at != absl::InfinitePast()) {
    cluster_clock_.OnPeerTime(from, envelope.sent_at);
  }
  for (auto& [id, message] : envelope.messages) {
    RaftGroup* const group = groups_.Find(id);
    if (group == nullptr || message.to != options_.self) continue;
    group->core().Step(std::move(message));
  }
  proposals_.OnEnvelope(envelope);
  barriers_.OnEnvelope(envelope);
  if (envelope.report != nullptr) {
    cluster_clock_.OnPeerReport(envelope.report->time);
    groups_.OnReport(from, *envelope.report);
    reports_.Hear(from, std::move(envelope.report), clock_->MonotonicNow());
  }
}

void GroupLoop::OnWritten(LogWriter::Written written) {
  if (absl::IsResourceExhausted(written.status))
    return disks_.OnLogFull(std::move(written.batch), written.status);
  if (!written.status.ok()) return Fail(std::move(written.status));
  disks_.OnLogWritten();
  writing_ = false;
  write_ended_ = clock_->MonotonicNow();
  const absl::Duration took = write_ended_ - write_started_;
  log_write_time_ += (took - log_write_time_) / 8;
  log_->Publish(written.batch);
  for (const LogHardState& state : written.batch.hard_states) {
    groups_.Find(state.group)
        ->core()
        .OnHardStatePersisted({state.term, state.vote, state.recovering});
  }
  const std::vector<LogEntry>& entries = written.batch.entries;
  for (size_t i = 0; i < entries.size(); ++i) {
    const LogEntry& entry = entries[i];
    if (i + 1 < entries.size() && entries[i + 1].group == entry.group) continue;
    groups_.Find(entry.group)->core().OnPersisted(entry.index, entry.term);
  }
  for (auto& [group, message] : std::exchange(writing_sends_, {})) {
    QueueMessage(group, std::move(message));
  }
}

// The one that leads, or that we were told of, knows most.
std::vector<NodeId> GroupLoop::SourcesFor(GroupId group, NodeId first) const {
  std::vector<NodeId> sources;
  for (const NodeId node : groups_.cells().NodesOf(group)) {
    if (node == options_.self) continue;
    sources.insert(node == first ? sources.begin() : sources.end(), node);
  }
  return sources;
}

void GroupLoop::OnPulled(StatePulled pulled) {
  RaftGroup& group = *groups_.Find(pulled.group);
  if (!pulled.position.ok()) {
    LogWarning(absl::StrCat("group ", pulled.group.value(),
                            ": the snapshot transfer failed, will retry: ",
                            pulled.position.status().ToString()));
    group.installing = false;
    group.core().SnapshotFailed();
    return;
  }
  LogInfo(absl::StrCat("group ", pulled.group.value(), ": caught up to index ",
                       pulled.position->index, " by snapshot transfer"));
  // This turn's too: what an append has just put in the place of older entries
  // must reach the disk all the same (raft.h).
  TakeReadys(group);
  if (failed_) return;
  raft::Raft& core = group.core();
  core.SnapshotInstalled(pulled.position->index, pulled.position->term,
                         MembershipOf(*pulled.position));
  group.OnStateInstalled(*pulled.position);
  if (core.base_index() == core.last_index()) DropLog(pulled.group);
  log_->Trim(pulled.group, core.base_index());
  std::vector<ApplyWork> work;
  work.push_back(ApplyReplacement{pulled.group});
  applier_->Submit(std::move(work));
}

// Nothing is left of the group's log. What the disk holds of it may disagree
// with the installed state, and must not seem to lead up to what follows when
// it is found at the next start.
void GroupLoop::DropLog(GroupId group) {
  std::erase_if(next_batch_.entries,
                [&](const LogEntry& entry) { return entry.group == group; });
  // They may vouch for what is not written after all.
  std::erase_if(next_sends_,
                [&](const auto& send) { return send.first == group; });
  next_batch_.cuts.push_back({group, 0});
}

void GroupLoop::OnTick(absl::Duration now) {
  next_tick_ = now + options_.tick;
  for (auto& [id, group] : groups_.replicas()) group.core().Tick();
  if (std::optional<LogBatch> stalled = disks_.TakeStalled()) {
    write_started_ = now;
    writer_->Submit(*std::move(stalled));
  }
  applier_->OnTick(now);
  proposals_.Expire(now);
  for (auto& [id, group] : groups_.replicas()) {
    group.Expire(now);
    barriers_.local(id).Expire(now);
  }
  barriers_.ExpireRemote(now);
  ProbeFreshness(now);
  trimmer_.EraseOldLog(now);
  if (log_->ErasingIsDue()) log_marked_ = false;
  trimmer_.BoundMemory(now);
  for (auto& [id, group] : groups_.replicas()) {
    disks_.Judge(group);
    leads_at_home_[id.value()] = balancer_.LeadsAtHome(group);
    handover_.HandOver(group);
    reporter_.MaybeLogLeader(group, now);
  }
  if (handover_.CompleteTakeovers()) next_probe_ = now;
  groups_.PublishRemoteLeaders();
  if (balancer_.BeginRound(now)) {
    handover_.InviteLearners(*groups_.Find(kMetaGroup));
    for (auto& [id, group] : groups_.replicas()) balancer_.Balance(group);
  }
  reporter_.Refresh(now, log_write_time_, LogWritePending(now));
  cluster_clock_.KeepOnly(groups_.OtherNodes());
}

void GroupLoop::ProbeFreshness(absl::Duration now) {
  if (now < next_probe_) return;
  next_probe_ = now + options_.probe_period;
  for (const auto& [id, group] : groups_.replicas()) {
    if (!groups_.HasGroup(id)) continue;
    if (auto probe = freshness_.Probe(id, now))
      barriers_.local(id).Add(*std::move(probe));
  }
}

// What spares have been waiting for leaves in one turn, of all groups, and so
// takes one write there. A leader that is to be replaced keeps nobody waiting:
// its successor must have everything.
void GroupLoop::AdvanceAll(absl::Duration now) {
  bool holds_back = false;
  for (auto& [id, group] : groups_.replicas()) {
    raft::Raft& core = group.core();
    core.HoldBackFromSpares(leads_at_home_[id.value()] && now < spares_due_);
    Advance(group);
    holds_back |= core.HoldsBack();
  }
  spares_due_ = holds_back ? std::min(spares_due_, now + options_.spare_wait)
                           : absl::InfiniteDuration();
}

void GroupLoop::Advance(RaftGroup& group) {
  // What changes in the catalogue concerns every node.
  group.core().set_commit_may_wait(group.id() != kMetaGroup &&
                                   followings_[group.id().value()] == 0);
  proposals_.TakeBackIfDeposed(group);
  ProposeWaiting(group);
  barriers_.AskLocal(group);
  TakeReadys(group);
  SubmitCommitted(group);
  groups_.PublishLeader(group);
}

// While the disk is busy small proposals wait for the next write and ride on it
// together; a full entry's worth is sent to the peers at once. What the next
// write has no room for waits on, where the streams take turns; but whatever
// else it holds, it takes an entry of every group.
void GroupLoop::ProposeWaiting(RaftGroup& group) {
  if (!group.ProposePacked() || !group.has_waiting()) return;
  const uint64_t room = options_.batch_bytes_max -
                        std::min(options_.batch_bytes_max, next_batch_bytes_);
  const bool is_entry = group.waiting_bytes() >= options_.entry_bytes_max / 2;
  if ((writing_ || group.is_packing()) && !(is_entry && room > 0)) return;
  absl::Status status =
      group.ProposeWaiting(StampFor(group.id()), options_.entry_bytes_max,
                           std::max<uint64_t>(room, 1), &packer_);
  if (!status.ok()) Fail(std::move(status));
}

// By the cluster's clock, and never below what is applied: the entries that
// tell may be trimmed, and time may have gone back since
// (docs/internals/architecture.md#time).
int64_t GroupLoop::StampFor(GroupId group) const {
  // The meta group's stamps decide what has expired, so they err the other way.
  const std::optional<absl::Time> arrival =
      group == kMetaGroup ? std::nullopt : cluster_clock_.ArrivalNow();
  return std::max(
      absl::ToUnixMillis(arrival ? *arrival : cluster_clock_.WallNow()),
      state_->Applied(group).stamp_ms);
}

void GroupLoop::TakeReadys(RaftGroup& group) {
  while (!failed_ && group.core().HasReady()) TakeReady(group);
}

void GroupLoop::TakeReady(RaftGroup& group) {
  const GroupId id = group.id();
  raft::Ready ready = group.core().TakeReady();
  if (ready.hard_state.has_value()) {
    const raft::HardState& state = *ready.hard_state;
    std::erase_if(next_batch_.hard_states,
                  [&](const LogHardState& old) { return old.group == id; });
    next_batch_.hard_states.push_back(
        {id, state.term, state.vote, state.recovering});
  }
  for (raft::Entry& entry : ready.entries) {
    next_batch_bytes_ += entry.payload_bytes;
    next_batch_.entries.push_back(
        {id, entry.index, entry.term, static_cast<uint8_t>(entry.type),
         entry.payload_crc, std::move(entry.payload)});
  }
  for (raft::Message& message : ready.messages) {
    if (const absl::Status status = group.FillPayloads(message); !status.ok()) {
      return Fail(status);
    }
    QueueMessage(id, std::move(message));
  }
  for (raft::Message& message : ready.messages_after_persist) {
    next_sends_.emplace_back(id, std::move(message));
  }
  for (const raft::ReadReady& read : ready.reads) {
    barriers_.Answer(group, read.context, read.index);
  }
  for (const uint64_t context : ready.failed_reads) {
    barriers_.Answer(group, context,
                     MakeError(ErrorReason::kNoLeader, "leadership was lost"));
  }
  if (ready.snapshot.has_value()) {
    group.installing = true;
    LogInfo(absl::StrCat(
        "group ", id.value(),
        ": too far behind the log; transferring a snapshot from node ",
        ready.snapshot->from.value()));
    std::vector<ApplyWork> work;
    work.push_back(ApplyCallback{[this, id, from = ready.snapshot->from] {
      inbox_.Push(ReadyToPull{id, from});
    }});
    applier_->Submit(std::move(work));
  }
}

void GroupLoop::SubmitCommitted(RaftGroup& group) {
  if (failed_) return;
  std::vector<ApplyWork> work;
  // While an entry waits for space no others join it. Readers of what is
  // applied go on; the others' time runs out, and they are told so.
  if (!applier_->waits_for_space()) {
    const uint64_t queued = applier_->queued_bytes();
    if (queued >= options_.apply_bytes_max) return;
    absl::StatusOr<std::vector<ApplyWork>> committed =
        group.TakeCommitted(options_.apply_bytes_max - queued);
    if (!committed.ok()) return Fail(committed.status());
    work = *std::move(committed);
  }
  for (PendingBarrier& barrier :
       barriers_.local(group.id()).TakeReleased(group.handed_index())) {
    work.push_back(
        ApplyBarrier{group.id(), std::move(barrier.done), barrier.deadline});
  }
  if (!work.empty()) applier_->Submit(std::move(work));
}

void GroupLoop::StartWrite() {
  if (writing_ || failed_) return;
  if (next_batch_.empty()) {
    // What these depend on was durable before they were made.
    for (auto& [group, message] : std::exchange(next_sends_, {})) {
      QueueMessage(group, std::move(message));
    }
    if (!MustMarkLog()) return;
  }
  writing_ = true;
  log_marked_ = next_batch_.empty();
  write_started_ = clock_->MonotonicNow();
  writing_sends_ = std::exchange(next_sends_, {});
  writer_->Submit(std::exchange(next_batch_, {}));
  // The peers' copies of much take a while to make.
  if (std::exchange(next_batch_bytes_, 0) >= kSharedBytesMin) Crew::Share();
}

// Damage to the very last batch could not be told from a torn write, which is
// cut off: but this one was acknowledged.
bool GroupLoop::MustMarkLog() const {
  return !log_marked_ &&
         clock_->MonotonicNow() - write_ended_ >= options_.mark_idle_log_after;
}

absl::Duration GroupLoop::LogWritePending(absl::Duration now) const {
  // A write that hangs tells before it ends. One that waits for space is not
  // slow.
  if (!writing_ || disks_.log_waits_for_space()) return absl::ZeroDuration();
  return now - write_started_;
}

void GroupLoop::SendOutbox() {
  // Most turns write to few of the nodes that there are.
  for (auto& [peer, envelope] : std::exchange(outbox_, {})) {
    if (envelope.empty() || failed_) continue;
    envelope.from = options_.self;
    envelope.incarnation = options_.incarnation;
    envelope.sent_at = clock_->WallNow();
    const std::vector<ForwardedProposal> proposals = envelope.proposals;
    if (!transport_->Send(peer, std::move(envelope))) {
      forwarding_.OnNotSent(proposals);
    }
  }
}

void GroupLoop::QueueMessage(GroupId group, raft::Message message) {
  const NodeId to = message.to;
  outbox_[to].messages.emplace_back(group, std::move(message));
}

void GroupLoop::Fail(absl::Status status) {
  if (failed_) return;
  failed_ = true;
  LogCritical(
      absl::StrCat("node ", options_.self.value(),
                   " is stopping after a fatal error: ", status.ToString()));
  on_fatal_(std::move(status));
}

}  // namespace trireme
