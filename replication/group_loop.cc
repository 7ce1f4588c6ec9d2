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

raft::Config CoreConfig(const GroupLoopOptions& options, GroupId group,
                        const std::vector<NodeId>& voters) {
  raft::Config config;
  config.self = options.self;
  config.voters = voters;
  config.incarnation = options.incarnation;
  config.seed =
      options.seed * 1000003 + group.value() * 101 + options.self.value();
  config.election_ticks = options.election_ticks;
  config.heartbeat_ticks = options.heartbeat_ticks;
  config.uncommitted_bytes_max = options.uncommitted_bytes_max;
  config.inflight_bytes_max = options.inflight_bytes_max;
  return config;
}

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
      has_group_(kGroupCountMax),
      leaders_(kGroupCountMax),
      followings_(new std::atomic<uint32_t>[kGroupCountMax]()),
      on_fatal_(std::move(on_fatal)),
      cells_(options.nodes, options.group_count, {}),
      disks_(options.self, options.disk_free_bytes_min, &reports_, applier),
      balancer_(options.self, options.balance_period, started_, &reports_,
                &disks_),
      handover_(options.nodes, &cells_, state),
      forwarding_(options.seed),
      leading_elsewhere_(kGroupCountMax),
      shard_rates_(options.put_limits),
      packer_(options.packing, [this] { inbox_.Wake(); }),
      next_read_(options.seed),
      write_ended_(started_),
      next_tick_(started_ + options.tick),
      next_report_(started_) {
  // Who did not form the cluster follows the meta group, and never votes there.
  const uint32_t formed = HasFormed() ? options_.group_count : 1;
  for (uint32_t i = 0; i < formed; ++i)
    TakePart(GroupId(i), replay, options_.nodes,
             HasFormed() && options_.recovering);
  AddGroups(options_.added_groups, replay);
  // The state that is on the disk may be older than the log: what it does not
  // know of, this cell has founded (SetAddedGroups).
  for (uint32_t i = options_.group_count; i < kGroupCountMax; ++i) {
    if (replay.groups.contains(GroupId(i)) && FindGroup(GroupId(i)) == nullptr)
      TakePart(GroupId(i), replay, OwnCell(), /*must_recover=*/false);
  }
  // Other cells get the time to send their first reports.
  for (uint32_t i = 0; i < group_count_; ++i) {
    const GroupId id(i);
    if (HasGroup(id)) continue;
    freshness_.Confirm(id, started_);
    if (FindGroup(id) != nullptr) freshness_.RequireProbe(id);
  }
  writer_->OnWritten(
      [this](LogWriter::Written written) { inbox_.Push(std::move(written)); });
  catch_up_->OnPulled(
      [this](GroupId group, absl::StatusOr<AppliedPosition> position) {
        inbox_.Push(StatePulled{group, std::move(position)});
      });
}

GroupLoop::~GroupLoop() = default;

void GroupLoop::AddGroups(const std::vector<AddedGroups>& added,
                          const Replay& replay) {
  cells_ = Cells(options_.nodes, options_.group_count, added);
  {
    absl::MutexLock lock(&mu_);
    other_nodes_ = OtherNodes();
  }
  uint32_t next = options_.group_count;
  for (const AddedGroups& groups : added) {
    const auto founder = groups.founders.find(options_.self);
    bool must_recover = founder == groups.founders.end() ||
                        founder->second != options_.incarnation;
    std::vector<NodeId> founders;
    for (const auto& [node, incarnation] : groups.founders)
      founders.push_back(node);
    if (founders.empty()) {  // They came from a backup.
      founders = options_.nodes;
      must_recover = options_.recovering;
    }
    for (; next < groups.until; ++next) {
      const GroupId id(next);
      const std::vector<NodeId>& nodes = cells_.NodesOf(id);
      if (std::find(nodes.begin(), nodes.end(), options_.self) != nodes.end() &&
          FindGroup(id) == nullptr)
        TakePart(id, replay, founders, must_recover);
    }
  }
  group_count_ = std::max<uint32_t>(group_count_, cells_.group_count());
}

bool GroupLoop::HasFormed() const {
  return std::find(options_.nodes.begin(), options_.nodes.end(),
                   options_.self) != options_.nodes.end();
}

bool GroupLoop::IsOfOwnCell(NodeId node) const {
  return std::find(OwnCell().begin(), OwnCell().end(), node) != OwnCell().end();
}

void GroupLoop::TakePart(GroupId id, const Replay& replay,
                         const std::vector<NodeId>& founders,
                         bool must_recover) {
  const auto at =
      std::find_if(groups_.begin(), groups_.end(),
                   [id](const Group& group) { return id < group.raft->id(); });
  groups_.insert(at, Restore(id, replay, founders, must_recover));
  group_count_ = std::max<uint32_t>(group_count_, id.value() + 1);
  const bool is_founder = std::find(founders.begin(), founders.end(),
                                    options_.self) != founders.end();
  // Joined nodes follow the meta group from the start.
  if (is_founder || id == kMetaGroup) SetHasGroup(id, true);
}

GroupLoop::Group GroupLoop::Restore(GroupId id, const Replay& replay,
                                    const std::vector<NodeId>& founders,
                                    bool must_recover) {
  const AppliedPosition applied = state_->Applied(id);
  const auto found = replay.groups.find(id);
  const bool is_new = found == replay.groups.end();
  ReplayedGroup replayed = is_new ? ReplayedGroup{} : found->second;
  // Without the state that it built, and with peers that must be asked anyway,
  // a log is good for nothing.
  const bool state_is_lost = !replay.damage.ok() && applied.index == 0;
  if (state_is_lost) replayed.entries.clear();
  RestoredGroup restored = RestoreGroup(replayed, applied);
  if (restored.obsolete || state_is_lost) next_batch_.cuts.push_back({id, 0});
  // Where the log lags behind an installed state, or was lost, it goes on from
  // the state.
  if (restored.core.base_index > 0) log_->Trim(id, restored.core.base_index);
  ReadMemberships(id, &restored.core.entries);
  // All hard states go into the first batch after damage (segment_log.h).
  if (!replay.damage.ok()) restored.core.hard_state.recovering = false;
  // A group that never wrote its hard state here knows nothing of its past
  // votes, unless this disk is a founding member's.
  const bool recover =
      restored.damaged || !replay.damage.ok() || (is_new && must_recover);
  Group group;
  group.raft = std::make_unique<RaftGroup>(
      id, CoreConfig(options_, id, founders), std::move(restored.core), log_,
      applied.stamp_ms);
  if (recover) {
    LogWarning(absl::StrCat("group ", id.value(),
                            ": recovering from the other replicas; this node "
                            "does not vote until it has caught up"));
    group.raft->core().StartRecovering();
  }
  group.barriers = std::make_unique<ReadBarriers>(
      id, options_.tick * options_.election_ticks);
  return group;
}

// The core itself looks into these.
void GroupLoop::ReadMemberships(GroupId group,
                                std::vector<raft::Entry>* entries) {
  for (raft::Entry& entry : *entries) {
    if (entry.type != raft::EntryType::kConfig) continue;
    absl::StatusOr<Payload> payload = log_->Read(group, entry.index);
    if (payload.ok()) {
      entry.payload = *std::move(payload);
    } else {
      Fail(payload.status());
      // This only lets the core be constructed. A failed loop starts no new
      // batch and sends nothing.
      entry.type = raft::EntryType::kNoop;
    }
  }
}

void GroupLoop::Receive(Envelope envelope) { inbox_.Push(std::move(envelope)); }

void GroupLoop::ConnectionLost(NodeId peer) {
  inbox_.Push(ConnectionLostTo{peer});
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
  RouteParked();
  AskElsewhere();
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
  for (const Group& group : groups_)
    in_flight += group.raft->CountProposals(enough);
  const bool gathers = in_flight >= enough;
  if (now >= gathering_ends_) gathering_ends_ = absl::InfiniteDuration();
  if (gathers)
    gathering_ends_ = std::min(gathering_ends_, now + options_.gather_wait);
  is_busy_ = gathers;
  inbox_.SetGathering(gathers);
}

void GroupLoop::Dispatch(InboxEvent event) {
  if (auto* proposal = std::get_if<PendingProposal>(&event)) {
    Route(std::move(*proposal));
  } else if (auto* envelope = std::get_if<Envelope>(&event)) {
    OnEnvelope(std::move(*envelope));
  } else if (auto* written = std::get_if<LogWriter::Written>(&event)) {
    OnWritten(std::move(*written));
  } else if (auto* outcome = std::get_if<OutcomeForPeer>(&event)) {
    OutboxFor(outcome->peer).outcomes.push_back(std::move(outcome->outcome));
  } else if (auto* barrier = std::get_if<PendingBarrier>(&event)) {
    AddBarrier(std::move(*barrier));
  } else if (auto* lost = std::get_if<ConnectionLostTo>(&event)) {
    forwarding_.OnConnectionLost(lost->peer);
  } else if (auto* ready = std::get_if<ReadyToPull>(&event)) {
    catch_up_->Start(ready->group, SourcesFor(ready->group, ready->from));
  } else if (auto* pulled = std::get_if<StatePulled>(&event)) {
    OnPulled(std::move(*pulled));
  } else if (auto* added = std::get_if<GroupsAdded>(&event)) {
    // New groups get the time to elect their first leaders.
    const uint32_t count = added->all.empty() ? 0 : added->all.back().until;
    for (uint32_t i = group_count_; i < count; ++i)
      freshness_.Confirm(GroupId(i), clock_->MonotonicNow());
    AddGroups(added->all, Replay());
  } else {
    balancer_.OnDrainRequested(std::get<DrainRequested>(event));
    next_report_ = clock_->MonotonicNow();  // The others are to know at once.
  }
}

void GroupLoop::OnEnvelope(Envelope envelope) {
  const NodeId from = envelope.from;
  heard_at_[from] = clock_->MonotonicNow();
  if (envelope.sent_at != absl::InfinitePast()) {
    cluster_clock_.OnPeerTime(from, envelope.sent_at);
  }
  for (auto& [id, message] : envelope.messages) {
    Group* const group = FindGroup(id);
    if (group == nullptr || message.to != options_.self) continue;
    group->raft->core().Step(std::move(message));
  }
  for (ForwardedProposal& proposal : envelope.proposals) {
    OnForwardedProposal(from, std::move(proposal));
  }
  for (ForwardedOutcome& forwarded : envelope.outcomes) {
    const std::optional<GroupId> bounced =
        forwarding_.OnOutcome(forwarded.request, std::move(forwarded.outcome));
    if (bounced.has_value()) OnNotLeading(*bounced, from);
  }
  for (const ForwardedRead& read : envelope.reads) OnForwardedRead(from, read);
  for (const ForwardedReadIndex& answer : envelope.read_indexes) {
    OnReadIndex(from, answer);
  }
  if (envelope.report != nullptr) {
    cluster_clock_.OnPeerReport(envelope.report->time);
    HearElsewhere(from, *envelope.report);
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
    FindGroup(state.group)
        ->raft->core()
        .OnHardStatePersisted({state.term, state.vote, state.recovering});
  }
  const std::vector<LogEntry>& entries = written.batch.entries;
  for (size_t i = 0; i < entries.size(); ++i) {
    const LogEntry& entry = entries[i];
    if (i + 1 < entries.size() && entries[i + 1].group == entry.group) continue;
    FindGroup(entry.group)->raft->core().OnPersisted(entry.index, entry.term);
  }
  for (auto& [group, message] : std::exchange(writing_sends_, {})) {
    QueueMessage(group, std::move(message));
  }
}

// The one that leads, or that we were told of, knows most.
std::vector<NodeId> GroupLoop::SourcesFor(GroupId group, NodeId first) const {
  std::vector<NodeId> sources;
  for (const NodeId node : cells_.NodesOf(group)) {
    if (node == options_.self) continue;
    sources.insert(node == first ? sources.begin() : sources.end(), node);
  }
  return sources;
}

void GroupLoop::OnPulled(StatePulled pulled) {
  Group& group = *FindGroup(pulled.group);
  if (!pulled.position.ok()) {
    LogWarning(absl::StrCat("group ", pulled.group.value(),
                            ": the snapshot transfer failed, will retry: ",
                            pulled.position.status().ToString()));
    group.raft->installing = false;
    group.raft->core().SnapshotFailed();
    return;
  }
  LogInfo(absl::StrCat("group ", pulled.group.value(), ": caught up to index ",
                       pulled.position->index, " by snapshot transfer"));
  // This turn's too: what an append has just put in the place of older entries
  // must reach the disk all the same (raft.h).
  TakeReadys(group);
  if (failed_) return;
  raft::Raft& core = group.raft->core();
  core.SnapshotInstalled(pulled.position->index, pulled.position->term,
                         MembershipOf(*pulled.position));
  group.raft->OnStateInstalled(*pulled.position);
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

// What spares have been waiting for leaves in one turn, of all groups, and so
// takes one write there. A leader that is to be replaced keeps nobody waiting:
// its successor must have everything.
void GroupLoop::AdvanceAll(absl::Duration now) {
  bool holds_back = false;
  for (Group& group : groups_) {
    raft::Raft& core = group.raft->core();
    core.HoldBackFromSpares(group.leads_at_home && now < spares_due_);
    Advance(group);
    holds_back |= core.HoldsBack();
  }
  spares_due_ = holds_back ? std::min(spares_due_, now + options_.spare_wait)
                           : absl::InfiniteDuration();
}

void GroupLoop::Advance(Group& group) {
  RaftGroup& raft = *group.raft;
  const uint32_t id = raft.id().value();
  // What changes in the catalogue concerns every node.
  raft.core().set_commit_may_wait(raft.id() != kMetaGroup &&
                                  followings_[id] == 0);
  TakeBackIfDeposed(raft);
  ProposeWaiting(raft);
  AskReads(group);
  TakeReadys(group);
  SubmitCommitted(group);
  if (HasGroup(raft.id())) {
    leaders_[id].store(raft.core().leader().value(), std::memory_order_relaxed);
  }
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

void GroupLoop::TakeReadys(Group& group) {
  while (!failed_ && group.raft->core().HasReady()) TakeReady(group);
}

void GroupLoop::TakeReady(Group& group) {
  RaftGroup& raft = *group.raft;
  const GroupId id = raft.id();
  raft::Ready ready = raft.core().TakeReady();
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
    if (const absl::Status status = raft.FillPayloads(message); !status.ok()) {
      return Fail(status);
    }
    QueueMessage(id, std::move(message));
  }
  for (raft::Message& message : ready.messages_after_persist) {
    next_sends_.emplace_back(id, std::move(message));
  }
  for (const raft::ReadReady& read : ready.reads) {
    AnswerRead(id, read.context, read.index);
  }
  for (const uint64_t context : ready.failed_reads) {
    AnswerRead(id, context,
               MakeError(ErrorReason::kNoLeader, "leadership was lost"));
  }
  if (ready.snapshot.has_value()) {
    raft.installing = true;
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

void GroupLoop::SubmitCommitted(Group& group) {
  if (failed_) return;
  std::vector<ApplyWork> work;
  // While an entry waits for space no others join it. Readers of what is
  // applied go on; the others' time runs out, and they are told so.
  if (!applier_->waits_for_space()) {
    const uint64_t queued = applier_->queued_bytes();
    if (queued >= options_.apply_bytes_max) return;
    absl::StatusOr<std::vector<ApplyWork>> committed =
        group.raft->TakeCommitted(options_.apply_bytes_max - queued);
    if (!committed.ok()) return Fail(committed.status());
    work = *std::move(committed);
  }
  for (PendingBarrier& barrier :
       group.barriers->TakeReleased(group.raft->handed_index())) {
    work.push_back(ApplyBarrier{group.raft->id(), std::move(barrier.done),
                                barrier.deadline});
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
  OutboxFor(to).messages.emplace_back(group, std::move(message));
}

Envelope& GroupLoop::OutboxFor(NodeId peer) { return outbox_[peer]; }

GroupLoop::Group* GroupLoop::FindGroup(GroupId id) {
  return const_cast<Group*>(std::as_const(*this).FindGroup(id));
}

const GroupLoop::Group* GroupLoop::FindGroup(GroupId id) const {
  const auto at = std::lower_bound(
      groups_.begin(), groups_.end(), id,
      [](const Group& group, GroupId id) { return group.raft->id() < id; });
  return at != groups_.end() && at->raft->id() == id ? &*at : nullptr;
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
