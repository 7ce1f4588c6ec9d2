#include "server/daemon/node.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "replication/restore.h"
#include "server/daemon/flush_thread.h"
#include "server/daemon/reclaim_thread.h"
#include "server/daemon/upkeep_thread.h"
#include "server/tier/tiering.h"
#include "storage/base/logging.h"
#include "storage/base/status_macros.h"
#include "storage/catalog/cell_commands.h"
#include "trireme/internal/command.pb.h"

namespace trireme {
namespace {

constexpr absl::Duration kDrainCheckPeriod = absl::Milliseconds(50);

// Four stages, and what two peers send. Each worker adds one.
constexpr size_t kCrewThreads = 6;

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
  ASSIGN_OR_RETURN(
      node->state_,
      StateMachine::Open(StorePath(options.data_directory), state_options));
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
  node->MakeBackgroundThreads();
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

void Node::MakeBackgroundThreads() {
  const BackgroundParts parts = {
      .self = self_,
      .clock = machine_.clock(),
      .state = state_.get(),
      .loop = loop_.get(),
      .disk = {machine_.files(), options_.data_directory, folder_limit_.get(),
               &state_->store(), log_.get()},
      .removal_clock = {&state_->catalog(), loop_.get()},
      .stop = &stop_,
      .on_fatal = [this](const absl::Status& why) { OnFatal(why); }};
  flusher_ = std::make_unique<FlushThread>(parts);
  reclaimer_ = std::make_unique<ReclaimThread>(parts);
  NodeReport report;
  report.zone = options_.zone;
  report.client_address = options_.client_address;
  report.version = std::string(Version());
  report.format_level = kFormatLevel;
  const std::vector<NodeId>& cell =
      options_.cell.empty() ? options_.nodes : options_.cell;
  upkeep_ = std::make_unique<UpkeepThread>(
      parts,
      UpkeepThread::Parts{.report = std::move(report),
                          .repair_turn = {self_, cell, repair_seed_},
                          .producer_bytes_max = options_.producer_bytes_max,
                          .time_file = &time_file_,
                          .reclaimer = reclaimer_.get(),
                          .tiering = tiering_.get(),
                          .transport = transport_});
}

void Node::OnApplied(const CommittedEntry& entry, const ApplyResult& result) {
  if (observer_ != nullptr) observer_->OnApplied(entry, result);
  if (state_->store().BlocksAreDue()) stages_.Call(store_stage_);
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
  catch_up_thread_ = machine_.StartThread("catch-up" + suffix, [this] {
    while (catch_up_->WaitForWork()) catch_up_->RunOnce();
  });
  upkeep_->Start("upkeep" + suffix);
  flusher_->Start("flush" + suffix);
  reclaimer_->Start("reclaim" + suffix);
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
  if (upkeep_ == nullptr) return;  // Open has failed.
  loop_->Stop();
  catch_up_->Stop();
  // What a full disk keeps from being flushed is in the segment log.
  state_->StopWaiting();
  stages_.Stop();
  tiering_->Stop();
  catch_up_thread_.reset();
  upkeep_->Join();
  flusher_->Join();
  reclaimer_->Join();
  // A mark vouches for the last batch, as on an idle log. What cannot be
  // written now was promised to nobody.
  log_->Write(LogBatch()).IgnoreError();
  if (const absl::Status status = state_->Flush(); !status.ok()) {
    LogError(absl::StrCat("node ", self_.value(), ": ", status.ToString()));
  }
}

bool Node::AwaitFlush(absl::Duration timeout) {
  return flusher_->AwaitFlush(timeout);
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
