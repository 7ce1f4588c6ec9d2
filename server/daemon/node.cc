#include "server/daemon/node.h"

#include <algorithm>
#include <filesystem>
#include <system_error>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "replication/restore.h"
#include "server/tier/tiering.h"
#include "storage/base/errors.h"
#include "storage/base/logging.h"
#include "storage/base/status_macros.h"
#include "storage/catalog/cell_commands.h"
#include "storage/shards/retention.h"
#include "trireme/internal/command.pb.h"

namespace trireme {
namespace {

constexpr absl::Duration kUpkeepPeriod = absl::Milliseconds(500);
constexpr absl::Duration kDrainCheckPeriod = absl::Milliseconds(50);
// Longer than a reader relies on its catalog
// (server/streams/reading/trim_horizons.cc), as StateMachine::AdoptTrims
// requires.
constexpr absl::Duration kExpiryPeriod = absl::Seconds(6);
constexpr absl::Duration kReclaimPeriod = absl::Seconds(10);
constexpr absl::Duration kObstacleLogDelay = absl::Minutes(1);
constexpr absl::Duration kObstacleLogPeriod = absl::Hours(1);
constexpr absl::Duration kDroppedLogLife = absl::Hours(24);
constexpr size_t kForgottenLogsMax = 10'000;  // In one entry.
constexpr absl::Duration kExpiryBarrierTimeout = absl::Seconds(2);
// A quiet node flushes too, so that a restart replays little and the segment
// log's files can be recycled.
constexpr absl::Duration kFlushPeriod = absl::Minutes(1);
constexpr absl::Duration kFlushPollPeriod = absl::Milliseconds(20);

// Four stages, and what two peers send. Each worker adds one.
constexpr size_t kCrewThreads = 6;

std::string StorePath(const NodeOptions& options) {
  return options.data_directory + "/store";
}

// DataLoss, with what is missing, when this disk does not hold everything the
// node has promised (replication/restore.h).
absl::Status CheckDisk(const Identity& identity, const Replay& replay,
                       const StateMachine& state) {
  RETURN_IF_ERROR(CheckPromises(replay, state, kGroupCountMax));
  if (!identity.started) return absl::OkStatus();
  if (state.created()) return absl::DataLossError("the store is missing");
  for (uint32_t i = 0; i < GroupsSinceFormed(identity); ++i) {
    if (!replay.groups.contains(GroupId(i))) {
      return absl::DataLossError(
          absl::StrCat("the log has no data for group ", i));
    }
  }
  return absl::OkStatus();
}

// Before a node first takes part its log names every group, so that a log, or
// a store, that is missing later is known to be lost.
absl::Status MarkStarted(const std::string& directory,
                         const StateMachine& state, Identity* identity,
                         SegmentLog* log, Replay* replay) {
  LogBatch batch;
  // Who only follows a group has promised it nothing.
  const bool must_recover =
      (identity->rejoined && identity->cell == 0) || !replay->damage.ok();
  // A backup may have more groups than the cluster is formed with.
  const uint32_t count = identity->backup.empty()
                             ? GroupsSinceFormed(*identity)
                             : state.catalog().group_count();
  for (uint32_t i = 0; i < count; ++i) {
    ReplayedGroup& group = replay->groups[GroupId(i)];
    if (group.hard_state.term != 0 || !group.entries.empty()) continue;
    // What came from a backup has entries of its term.
    group.hard_state = {GroupId(i), state.Applied(GroupId(i)).term, NodeId(),
                        must_recover};
    batch.hard_states.push_back(group.hard_state);
  }
  if (!batch.empty()) {
    RETURN_IF_ERROR(log->Write(batch));
    log->Publish(batch);
  }
  identity->started = true;
  return SaveIdentity(Machine::Current().files(), directory, *identity);
}

bool LeadsAny(const NodeReport& report) {
  return std::any_of(report.groups.begin(), report.groups.end(),
                     [](const GroupReport& group) { return group.leads; });
}

bool MayTakeOver(const KnownNode& peer) {
  return peer.age <= kSilenceMax && !peer.report.draining;
}

// What this disk vouched for before is void, and its peers are told so by a
// new incarnation before anything else is said (replication/raft/recovery.cc).
absl::Status BeginNewLife(const std::string& directory, Identity* identity) {
  identity->incarnation = std::max(identity->incarnation + 1,
                                   static_cast<uint64_t>(absl::ToUnixMicros(
                                       Machine::Current().clock()->WallNow())));
  return SaveIdentity(Machine::Current().files(), directory, *identity);
}

}  // namespace

absl::string_view Version() { return TRIREME_VERSION; }

Node::Node(const NodeOptions& options, const Identity& identity,
           Transport* transport)
    : options_(options),
      self_(identity.node),
      cluster_id_(ClusterIdOf(identity)),
      transport_(transport),
      crew_(options.stages != nullptr ? nullptr
                                      : std::make_unique<Crew>(absl::StrCat(
                                            "crew-", identity.node.value()))),
      stages_(options.stages != nullptr ? *options.stages : *crew_) {}

Node::~Node() { Stop(); }

absl::StatusOr<std::unique_ptr<Node>> Node::Open(const NodeOptions& options,
                                                 Identity identity,
                                                 Transport* transport,
                                                 AppliedObserver* observer) {
  std::unique_ptr<Node> node(new Node(options, identity, transport));
  FileSystem* log_files = node->machine_.files();
  if (options.disk_bytes_max > 0) {
    node->folder_limit_ = std::make_shared<FolderLimit>(options.data_directory,
                                                        options.disk_bytes_max);
    node->limited_files_ =
        std::make_unique<LimitedFileSystem>(log_files, node->folder_limit_);
    log_files = node->limited_files_.get();
  }
  StateMachineOptions state_options = options.state;
  state_options.group_count = identity.group_count;
  state_options.nodes = options.nodes;
  state_options.folder_limit = node->folder_limit_;
  state_options.tier.cluster_id = node->cluster_id_;
  ASSIGN_OR_RETURN(node->state_,
                   StateMachine::Open(StorePath(options), state_options));
  Replay replay;
  ASSIGN_OR_RETURN(node->log_,
                   SegmentLog::Open(log_files, options.data_directory + "/log",
                                    options.log, &replay));
  replay.damage = CheckDisk(identity, replay, *node->state_);
  if (!replay.damage.ok()) {
    LogError(absl::StrCat("node ", identity.node.value(), ": ",
                          replay.damage.ToString(),
                          "; recovering from the other nodes"));
    RETURN_IF_ERROR(BeginNewLife(options.data_directory, &identity));
  }
  const auto last_run_ms = LastRunMs(identity, *node->state_);
  if (!identity.started) {
    RETURN_IF_ERROR(MarkStarted(options.data_directory, *node->state_,
                                &identity, node->log_.get(), &replay));
  }
  node->incarnation_ = identity.incarnation;
  const auto on_fatal = [node = node.get()](const absl::Status& why) {
    node->OnFatal(why);
  };
  node->observer_ = observer;
  AppliedObserver* const self = node.get();
  node->applier_ =
      std::make_unique<Applier>(node->state_.get(), self, on_fatal);
  node->writer_ = std::make_unique<LogWriter>(node->log_.get());
  node->catch_up_ = std::make_unique<CatchUp>(
      node->state_.get(), transport, node->machine_.clock(),
      options.catch_up_bytes_per_second, on_fatal);
  node->loop_ = std::make_unique<GroupLoop>(
      node->LoopOptionsFor(identity), node->machine_.clock(), node->log_.get(),
      replay, node->state_.get(), node->applier_.get(), node->writer_.get(),
      node->catch_up_.get(), transport, on_fatal);
  RETURN_IF_ERROR(
      node->time_file_.Resume(&node->loop_->cluster_clock(), last_run_ms));
  node->tiering_ = std::make_unique<Tiering>(
      node->state_.get(), node->loop_.get(), &node->loop_->cluster_clock(),
      TierClaim::Disk{options.data_directory, identity.rejoined},
      options.tier_probe_period);
  node->DescribeDisk();
  node->FormCrew();
  return node;
}

GroupLoopOptions Node::LoopOptionsFor(const Identity& identity) {
  GroupLoopOptions loop_options = options_.loop;
  loop_options.self = identity.node;
  loop_options.nodes = options_.nodes;
  loop_options.cell = options_.cell;
  loop_options.incarnation = identity.incarnation;
  loop_options.group_count = identity.group_count;
  loop_options.added_groups = state_->catalog().account().added_groups;
  loop_options.seed = machine_.RandomBits();
  loop_options.recovering = identity.rejoined;
  loop_options.log_own_leaderships_only = options_.log_own_leaderships_only;
  loop_options.put_limits = PutLimitsOf(options_.limits, &state_->catalog());
  loop_options.check_command = StateMachine::CheckCommand;
  loop_options.format_level = [catalog = &state_->catalog()] {
    return catalog->format_level();
  };
  loop_options.packing.compresses = options_.state.compresses;
  loop_options.packing.workers = &packers_;
  loop_options.responders = &responders_;
  return loop_options;
}

void Node::OnApplied(const CommittedEntry& entry, const ApplyResult& result) {
  if (observer_ != nullptr) observer_->OnApplied(entry, result);
  if (state_->BlocksAreDue()) stages_.Call(store_stage_);
  if (result.command != nullptr && ChangesCells(*result.command))
    TakePartInAddedGroups();
}

void Node::OnStateReplaced(GroupId group) {
  if (observer_ != nullptr) observer_->OnStateReplaced(group);
  if (group == kMetaGroup) TakePartInAddedGroups();
}

void Node::TakePartInAddedGroups() {
  std::vector<AddedGroups> added = state_->catalog().account().added_groups;
  const bool takes_over =
      std::any_of(added.begin(), added.end(), [](const AddedGroups& groups) {
        return groups.state == CellState::kLeaves;
      });
  if (takes_over) {
    const absl::Status kept = state_->Flush();
    if (!kept.ok()) {
      LogWarning(
          absl::StrCat("cannot take over the groups of the leaving cell yet: ",
                       kept.ToString()));
      return;
    }
  }
  loop_->SetAddedGroups(std::move(added));
}

void Node::FormCrew() {
  loop_stage_ = stages_.AddStage("loop", [this] {
    const absl::Duration due = loop_->next_turn();
    loop_->RunOnce();
    if (loop_->next_turn() != due)
      stages_.CallAt(loop_stage_, loop_->next_turn());
  });
  const Crew::Stage writer = stages_.AddStage("log", [this] {
    writer_->RunOnce();
    if (writer_->HasWork() || !log_->NextSegmentIsDue()) return;
    Crew::Share();
    // An error is met again, and reported, by the write that needs the file.
    log_->PrepareNextSegment().IgnoreError();
  });
  const Crew::Stage applier =
      stages_.AddStage("apply", [this] { applier_->RunOnce(); });
  responders_.AddTo(&stages_, "respond");
  packers_.AddTo(&stages_, "pack");
  store_stage_ = stages_.AddStage("store", [this] {
    if (const absl::Status status = state_->WriteBlocks(); !status.ok())
      OnFatal(status);
  });
  loop_->OnWork([this] { stages_.Call(loop_stage_); });
  writer_->OnWork([this, writer] { stages_.Call(writer); });
  applier_->OnWork([this, applier] { stages_.Call(applier); });
}

void Node::Start() {
  const std::string suffix = absl::StrCat("-", self_.value());
  stages_.CallAt(loop_stage_, loop_->next_turn());
  stages_.Start(kCrewThreads + packers_.count() + responders_.count());
  threads_.push_back(machine_.StartThread("catch-up" + suffix, [this] {
    while (catch_up_->WaitForWork()) catch_up_->RunOnce();
  }));
  threads_.push_back(
      machine_.StartThread("upkeep" + suffix, [this] { RunUpkeep(); }));
  threads_.push_back(
      machine_.StartThread("flush" + suffix, [this] { RunFlushes(); }));
  threads_.push_back(
      machine_.StartThread("reclaim" + suffix, [this] { RunReclaimer(); }));
  tiering_->Start("tier" + suffix);
}

void Node::Drain(absl::Duration timeout) {
  loop_->StartDraining();
  const absl::Duration until = machine_.clock()->MonotonicNow() + timeout;
  while (machine_.clock()->MonotonicNow() < until) {
    bool leads = false;
    bool has_heir = false;
    for (const KnownNode& known : loop_->KnownNodes()) {
      if (known.report.node == self_) {
        leads = LeadsAny(known.report);
      } else {
        has_heir |= MayTakeOver(known);
      }
    }
    if (!leads || !has_heir) return;
    if (stop_.WaitFor(kDrainCheckPeriod)) return;
  }
  LogWarning(absl::StrCat("the transfer of leaderships timed out after ",
                          absl::FormatDuration(timeout),
                          "; the other nodes will hold elections"));
}

void Node::Stop() {
  if (stopping_.exchange(true)) return;
  stop_.Set();
  if (loop_ == nullptr) return;
  loop_->Stop();
  catch_up_->Stop();
  // What a full disk keeps from being flushed is in the segment log.
  state_->StopWaiting();
  stages_.Stop();
  tiering_->Stop();
  threads_.clear();
  // A mark vouches for the last batch, as on an idle log. What cannot be
  // written now was promised to nobody.
  log_->Write(LogBatch()).IgnoreError();
  if (const absl::Status status = state_->Flush(); !status.ok()) {
    LogError(absl::StrCat("node ", self_.value(), ": ", status.ToString()));
  }
}

bool Node::PauseUpkeep() { return !stop_.WaitFor(kUpkeepPeriod); }

void Node::RunUpkeep() {
  absl::Duration next_expiry = machine_.clock()->MonotonicNow();
  while (PauseUpkeep()) {
    ReplaceDamagedStore();
    DescribeDisk();
    time_file_.Save(loop_->cluster_clock());
    producer_sweeper_.Sweep(*state_, *loop_, RemovalTime());
    const absl::Duration now = machine_.clock()->MonotonicNow();
    if (now < next_expiry) continue;
    next_expiry = now + kExpiryPeriod;
    if (state_->AdoptTrims()) has_new_trims_ = true;
    ForgetDroppedLogs();
    const absl::Status status = Expire();
    // Damage is met by ReplaceDamagedStore.
    if (!status.ok() && ReasonOf(status) != ErrorReason::kDiskFull &&
        !(absl::IsDataLoss(status) && !state_->damage().ok())) {
      OnFatal(status);
    }
  }
}

absl::Status Node::Expire() {
  if (!state_->HasExpired(RemovalTime())) return absl::OkStatus();
  const std::optional<ExpiryTime> time = ConfirmedRemovalTime();
  return time ? state_->DropExpired(*time) : absl::OkStatus();
}

void Node::ForgetDroppedLogs() {
  for (uint32_t number = 1; number < state_->catalog().group_count();
       ++number) {
    const GroupId group(number);
    if (loop_->LeaderOf(group) != self_) continue;
    v1::Command command;
    for (const ShardKey& log :
         state_->DroppedBefore(group, RemovalTime().HorizonMs(kDroppedLogLife),
                               kForgottenLogsMax)) {
      auto& named = *command.mutable_forget_logs()->add_logs();
      named.set_stream_id(log.stream.value());
      named.set_shard(log.shard.value());
    }
    if (!command.has_forget_logs()) continue;
    // After a failure, the next round finds them again.
    loop_->Propose(ProposalOfCommand(group, command.SerializeAsString(),
                                     kExpiryPeriod,
                                     [](const ProposalOutcome&) {}));
  }
}

// The copies bound the number of partitions. That grows only with new entries,
// so their time counts, and an idle node rewrites nothing.
absl::StatusOr<bool> Node::KeepRaised() {
  const auto time = ExpiryTime::Earlier(NewestStampMs(*state_) - kExpirySlackMs,
                                        RemovalTime());
  const uint64_t free = LookAtDisk().value_or(FolderLimit::Room()).free;
  if (!state_->HasRaised(time, free)) return false;
  const std::optional<ExpiryTime> confirmed = ConfirmedRemovalTime();
  if (!confirmed) return false;
  RETURN_IF_ERROR(
      state_->KeepRaised(ExpiryTime::Earlier(time, *confirmed), free));
  return true;
}

void Node::RunReclaimer() {
  absl::Duration next_round = machine_.clock()->MonotonicNow();
  for (absl::Duration pause = kUpkeepPeriod; !stop_.WaitFor(pause);) {
    pause = kUpkeepPeriod;
    const absl::Duration begun = machine_.clock()->MonotonicNow();
    if (!has_new_trims_.exchange(false) && begun < next_round) continue;
    next_round = begun + kReclaimPeriod;
    const absl::StatusOr<FolderLimit::Room> disk = LookAtDisk();
    if (!disk.ok()) {
      NoteReclaimObstacle(std::string(disk.status().message()));
      continue;
    }
    const absl::StatusOr<bool> has_worked =
        state_->Reclaim(RemovalTime(), {disk->used + disk->free, disk->free},
                        [this] { return ConfirmedRemovalTime(); });
    NoteReclaimObstacle(state_->reclaim_obstacle());
    // Damage is met by ReplaceDamagedStore.
    if (!has_worked.ok() && !absl::IsDataLoss(has_worked.status()))
      OnFatal(has_worked.status());
    if (!has_worked.value_or(false)) continue;
    next_round = begun;
    // Puts get the disk half of the time, unless they need the space.
    pause = disk->free < kBackgroundFreeBytesMin
                ? absl::ZeroDuration()
                : machine_.clock()->MonotonicNow() - begun;
  }
}

void Node::NoteReclaimObstacle(const std::string& obstacle) {
  const absl::Duration now = machine_.clock()->MonotonicNow();
  absl::MutexLock lock(&obstacle_mu_);
  if (obstacle.empty()) return obstructed_since_.reset();
  if (!obstructed_since_.has_value()) {
    obstructed_since_ = now;
    next_obstacle_log_ = now + kObstacleLogDelay;
  }
  if (now < next_obstacle_log_) return;
  next_obstacle_log_ = now + kObstacleLogPeriod;
  LogWarning(absl::StrCat(
      "node ", self_.value(),
      " cannot free the space of deleted or expired records yet: ", obstacle));
}

std::optional<ExpiryTime> Node::ConfirmedRemovalTime() {
  // Before the barriers, the node may have heard no clock but its own. After
  // them, a retention period may have been raised already.
  const ExpiryTime before = RemovalTime();
  if (!AwaitFresh()) return std::nullopt;
  return ExpiryTime::Earlier(before, RemovalTime());
}

bool Node::AwaitFresh() {
  struct Barriers {
    MonotonicEvent done;
    std::atomic<uint32_t> left = 0;
    std::atomic<bool> failed = false;
  };
  auto barriers = std::make_shared<Barriers>();
  std::vector<GroupId> groups;
  for (uint32_t group = 0; group < state_->catalog().group_count(); ++group) {
    if (loop_->HasGroup(GroupId(group))) groups.emplace_back(group);
  }
  barriers->left = static_cast<uint32_t>(groups.size());
  for (const GroupId group : groups) {
    loop_->ReadBarrier(
        {group, kExpiryBarrierTimeout, [barriers](const absl::Status& status) {
           if (!status.ok()) barriers->failed = true;
           if (--barriers->left == 0) barriers->done.Set();
         }});
  }
  barriers->done.WaitFor(2 * kExpiryBarrierTimeout);
  return barriers->left == 0 && !barriers->failed;
}

bool Node::AwaitFlush(absl::Duration timeout) {
  const uint64_t request = ++flushes_requested_;
  const absl::Duration deadline = machine_.clock()->MonotonicNow() + timeout;
  while (flushes_served_ < request) {
    if (machine_.clock()->MonotonicNow() >= deadline) return false;
    if (stop_.WaitFor(kFlushPollPeriod)) return false;
  }
  return true;
}

void Node::RunFlushes() {
  absl::Duration next_flush = machine_.clock()->MonotonicNow() + kFlushPeriod;
  while (PauseUpkeep()) {
    const absl::Duration now = machine_.clock()->MonotonicNow();
    const uint64_t requests = flushes_requested_;
    const bool is_awaited = requests > flushes_served_;
    if (!is_awaited && !state_->FlushDue() && now < next_flush) continue;
    next_flush = now + kFlushPeriod;
    absl::Status status =
        is_awaited ? state_->Flush() : state_->FlushAtLeisure();
    if (status.ok()) {
      flushes_served_ = requests;
      // One partition at a time, so that a stop does not wait for all of them.
      const absl::StatusOr<bool> has_moved = KeepRaised();
      if (has_moved.value_or(false)) next_flush = now;
      status = has_moved.status();
    }
    // Damage is met by ReplaceDamagedStore.
    if (!status.ok() && ReasonOf(status) != ErrorReason::kDiskFull &&
        !absl::IsDataLoss(status)) {
      OnFatal(status);
    }
  }
}

absl::Status Node::CheckSpaceForNewStore() const {
  ASSIGN_OR_RETURN(const FolderLimit::Room disk, LookAtDisk());
  if (disk.free < state_->bytes_on_disk()) {
    return absl::ResourceExhaustedError(absl::StrCat(
        "a new store needs ", (state_->bytes_on_disk() >> 30) + 1,
        " GiB of free space on the disk of ", options_.data_directory));
  }
  return absl::OkStatus();
}

void Node::ReplaceDamagedStore() {
  const absl::Status damage = state_->damage();
  if (damage.ok()) return repair_turn_.StepIntact(loop_->KnownNodes());
  const std::string logged = repair_turn_.report().obstacle;
  if (!repair_turn_.StepCorrupt(loop_->KnownNodes(), CheckSpaceForNewStore())) {
    const std::string& obstacle = repair_turn_.report().obstacle;
    if (obstacle == logged) return;
    return LogError(
        absl::StrCat("node ", self_.value(), ": ", damage.ToString(),
                     "; the store cannot be replaced yet: ", obstacle));
  }
  // Kept, as the last copy there is should the peers be lost meanwhile.
  const std::string store = StorePath(options_);
  const std::string aside = store + ".damaged";
  std::error_code ignored;  // If it is not gone, renaming says so.
  std::filesystem::remove_all(aside, ignored);
  const absl::Status renamed = machine_.files()->RenameFile(store, aside);
  if (!renamed.ok()) return OnFatal(renamed);
  OnFatal(absl::DataLossError(absl::StrCat(
      damage.message(), "; the store was moved to ", aside,
      "; restart the node, and it copies its state from its peers")));
}

ExpiryTime Node::RemovalTime() const {
  return loop_->cluster_clock().ExpiryNow().Before(kExpirySlack);
}

absl::StatusOr<FolderLimit::Room> Node::LookAtDisk() const {
  ASSIGN_OR_RETURN(const uint64_t free,
                   machine_.files()->FreeBytes(options_.data_directory));
  if (folder_limit_ == nullptr) {
    return FolderLimit::Room{state_->bytes_on_disk() + log_->live_bytes(),
                             free};
  }
  const FolderLimit::Room room = folder_limit_->Look();
  return FolderLimit::Room{room.used, std::min(room.free, free)};
}

void Node::DescribeDisk() {
  NodeReport report;
  report.zone = options_.zone;
  report.client_address = options_.client_address;
  report.version = std::string(Version());
  report.format_level = kFormatLevel;
  report.repair = repair_turn_.report();
  report.tier = tiering_->Report();
  report.rejects_producers_of = producer_sweeper_.RejectingStream(
      *state_, machine_.clock()->MonotonicNow());
  report.waiting_nodes = transport_->WaitingNodes();
  report.moved_nodes = transport_->MovedNodes();
  const absl::StatusOr<FolderLimit::Room> disk = LookAtDisk();
  // 0 means "not known"; a full disk has 1. The file system does not know of
  // every limit, a quota for example.
  if (disk.ok()) {
    report.disk_free_bytes =
        state_->waits_for_space() ? 1 : std::max<uint64_t>(disk->free, 1);
    report.disk_used_bytes = disk->used;
  }
  {
    absl::MutexLock lock(&obstacle_mu_);
    const absl::Duration now = machine_.clock()->MonotonicNow();
    report.reclaim_blocked = now - obstructed_since_.value_or(now);
  }
  loop_->DescribeSelf(std::move(report));
}

void Node::OnFatal(const absl::Status& why) const {
  if (stopping_) return;
  // A disk that failed once may have lost what it confirmed before; nothing
  // more may be promised on it
  // (docs/internals/replication.md#when-the-disk-fails). No destructors: they
  // would write.
  LogCritical(
      absl::StrCat("fatal error, exiting immediately: ", why.ToString()));
  machine_.Halt();
}

}  // namespace trireme
