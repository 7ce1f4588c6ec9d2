#include "tests/sim/sim_node.h"

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "proto/common/check.h"
#include "replication/restore.h"

namespace trireme::sim {

class SimNode::NodeTransport : public Transport {
 public:
  NodeTransport(SimNode* node, SimNetwork* network)
      : node_(node), network_(network) {}

  bool Send(NodeId to, Envelope envelope) override {
    return network_->Send(node_->id_, to, std::move(envelope));
  }
  absl::StatusOr<std::unique_ptr<StateSource>> PullState(
      NodeId from, GroupId group, absl::string_view held) override {
    ++node_->pulls_;
    return network_->PullState(node_->id_, from, group, held);
  }

 private:
  SimNode* const node_;
  SimNetwork* const network_;
};

// Everything between a start and a crash.
struct SimNode::Life {
  Replay replay;
  std::unique_ptr<SegmentLog> log;
  std::unique_ptr<NodeTransport> transport;
  std::optional<absl::Status> fatal;
  std::optional<Applier> applier;
  std::optional<LogWriter> writer;
  std::optional<CatchUp> catch_up;
  std::unique_ptr<GroupLoop> loop;

  Micros loop_due = 0;  // 0: the loop is not scheduled.
  bool writer_scheduled = false;
  bool applier_scheduled = false;
  bool catch_up_scheduled = false;
};

SimNode::SimNode(NodeId id, const SimNodeOptions& options,
                 const SimWorld& world)
    : SimHost(id, world), options_(options), state_(NewState()) {
  state_->LieOn(disk_.get());
  state_->LagPulls(world_.events, world_.random, options_.pull_lag_max);
  disk_->SetFreeBytes(options_.disk_bytes);
}

SimNode::~SimNode() = default;

std::unique_ptr<SimState> SimNode::NewState() const {
  const GroupLoopOptions& loop = options_.loop;
  return std::make_unique<SimState>(
      id_, loop.group_count + options_.groups_to_add, world_.history,
      options_.product_commands
          ? std::make_optional<SimFormed>({loop.group_count, loop.nodes})
          : std::nullopt);
}

GroupLoop* SimNode::loop() { return up() ? life_->loop.get() : nullptr; }

void SimNode::Start() {
  CHECK(!up());
  ++life_number_;
  paused_until_ = 0;
  stopped_itself_ = false;
  life_ = std::make_unique<Life>();
  absl::StatusOr<std::unique_ptr<SegmentLog>> log = SegmentLog::Open(
      disk_.get(), kLogDirectory, options_.log, &life_->replay);
  if (!log.ok()) return StopAtStart(log.status());
  life_->replay.damage =
      CheckPromises(life_->replay, *state_,
                    options_.loop.group_count + options_.groups_to_add);
  if (!life_->replay.damage.ok()) {
    // What this disk vouched for may be gone: a new life to its peers.
    ++incarnation_;
    ++damages_;
  }
  world_.trace->Add("start", id_.value(), life_number_, incarnation_,
                    life_->replay.damage.ok(), life_->replay.tail_was_cut,
                    recovering_);
  const auto fatal = [this](absl::Status status) {
    if (!life_->fatal) life_->fatal = std::move(status);
  };
  Life& life = *life_;
  life.log = *std::move(log);
  life.transport = std::make_unique<NodeTransport>(this, world_.network);
  life.applier.emplace(state_.get(), nullptr, fatal);
  life.writer.emplace(life.log.get());
  life.catch_up.emplace(state_.get(), life.transport.get(), &clock_, 0, fatal);
  GroupLoopOptions options = options_.loop;
  options.self = id_;
  options.seed = world_.random->Next();
  options.incarnation = incarnation_;
  options.recovering = recovering_;
  // What it had heard may have got lost with the end of its state.
  const bool remembers = knows_groups_ && world_.random->Chance(0.5);
  if (remembers || takes_over_) options.added_groups = *world_.added_groups;
  life.loop =
      std::make_unique<GroupLoop>(options, &clock_, life.log.get(), life.replay,
                                  state_.get(), &*life.applier, &*life.writer,
                                  &*life.catch_up, life.transport.get(), fatal);
  world_.network->Attach(id_, this, state_.get());
  DescribeDisk();
  ScheduleFlush();
  if (!world_.added_groups->empty()) LearnGroups();
  Wake();
}

void SimNode::LearnGroups() {
  const auto delay =
      static_cast<Micros>(world_.random->Between(0, 2 * kSecond));
  Later(world_.events->now() + delay, [this] {
    knows_groups_ = true;
    for (const AddedGroups& added : *world_.added_groups)
      takes_over_ |= added.state == CellState::kLeaves;
    life_->loop->SetAddedGroups(*world_.added_groups);
    Wake();
  });
}

// A disk that fails while the log is opened stops the process as well.
void SimNode::StopAtStart(const absl::Status& status) {
  world_.trace->Add(absl::StrCat("cannot open the log: ", status.ToString()),
                    id_.value());
  life_.reset();
  disk_->KillProcess();
  if (!absl::StrContains(status.message(), "injected")) {
    world_.history->Fail("heals", status.ToString());
  }
  if (on_fatal_) on_fatal_();
}

void SimNode::Crash(Stop how, bool in_write) {
  if (!up()) return;
  world_.trace->Add("crash", id_.value(), static_cast<int>(how), in_write);
  if (in_write && life_->writer->HasWork()) {
    if (world_.random->Chance(0.7)) disk_->FailWrite();
    life_->writer->RunOnce();
    disk_->FailWrite(-1);
  }
  world_.network->Detach(
      id_, how == Stop::kPowerFailure && world_.random->Chance(0.5));
  life_.reset();
  disk_->FailSync(-1);
  if (how == Stop::kPowerFailure) {
    disk_->Crash();
  } else {
    disk_->KillProcess();
  }
  state_->Crash(world_.random);
}

void SimNode::Wipe() {
  CHECK(!up());
  world_.trace->Add("wipe", id_.value());
  disk_ = std::make_unique<FaultDisk>(&disk_random_);
  disk_->SetFreeBytes(options_.disk_bytes);
  state_ = NewState();
  state_->LieOn(disk_.get());
  state_->LagPulls(world_.events, world_.random, options_.pull_lag_max);
  ++incarnation_;
  recovering_ = true;
  knows_groups_ = false;
  takes_over_ = false;
}

void SimNode::EndFaults() {
  EndHostFaults(options_.disk_bytes);
  state_->EndFaults();
}

// --- running ---

void SimNode::Wake() {
  if (!up()) return;
  ScheduleLoop(world_.events->now() +
               static_cast<Micros>(world_.random->Between(
                   1, static_cast<uint64_t>(speeds_.loop_max))));
}

void SimNode::ScheduleLoop(Micros time) {
  if (life_->loop_due != 0 && life_->loop_due <= time) return;
  life_->loop_due = time;
  Later(time, [this, time] { RunLoop(time); });
}

void SimNode::RunLoop(Micros time) {
  if (life_->loop_due != time) return;  // Another one came first.
  life_->loop_due = 0;
  life_->loop->RunOnce();
  const absl::Duration wait = life_->loop->next_turn() - clock_.MonotonicNow();
  ScheduleLoop(world_.events->now() + absl::ToInt64Microseconds(wait));
  ScheduleThreads();
  StopIfFatal();
}

template <typename Thread>
void SimNode::ScheduleThread(bool Life::*scheduled, Thread& thread, Micros low,
                             Micros high) {
  if ((*life_).*scheduled || !thread.HasWork()) return;
  (*life_).*scheduled = true;
  const Micros delay = static_cast<Micros>(world_.random->Between(
      static_cast<uint64_t>(low), static_cast<uint64_t>(high)));
  Later(world_.events->now() + delay, [this, scheduled, &thread] {
    (*life_).*scheduled = false;
    thread.RunOnce();
    Wake();
    ScheduleThreads();
    StopIfFatal();
  });
}

void SimNode::ScheduleThreads() {
  ScheduleThread(&Life::writer_scheduled, *life_->writer, speeds_.sync_min,
                 speeds_.sync_max);
  ScheduleThread(&Life::applier_scheduled, *life_->applier, 1,
                 speeds_.apply_max);
  ScheduleThread(&Life::catch_up_scheduled, *life_->catch_up, kMillisecond,
                 options_.pull_delay_max);
}

void SimNode::StopIfFatal() {
  if (!up() || !life_->fatal) return;
  world_.trace->Add(absl::StrCat("fatal: ", life_->fatal->ToString()),
                    id_.value());
  Crash(Stop::kKill);
  stopped_itself_ = true;
  if (on_fatal_) on_fatal_();
}

void SimNode::DescribeDisk() {
  NodeReport about;
  about.node = id_;
  // 0 would mean "not looked yet".
  about.disk_free_bytes =
      std::max<uint64_t>(1, disk_->FreeBytes(kLogDirectory).value());
  life_->loop->DescribeSelf(about);
  Later(world_.events->now() + 500 * kMillisecond, [this] { DescribeDisk(); });
}

void SimNode::ScheduleFlush() {
  const Micros delay = static_cast<Micros>(world_.random->Between(
      10 * kMillisecond, static_cast<uint64_t>(options_.flush_period_max)));
  Later(world_.events->now() + delay, [this] {
    CHECK(state_->Flush().ok());
    ScheduleFlush();
  });
}

bool SimNode::Replaces(const Envelope& envelope) const {
  const auto bytes_of = [](const Payload& payload) {
    return payload == nullptr ? absl::string_view() : *payload;
  };
  for (const auto& [group, message] : envelope.messages) {
    // Behind what is not committed it may be refused.
    if (message.log_index > state_->Applied(group).index) continue;
    for (const raft::Entry& entry : message.entries) {
      const absl::StatusOr<Payload> ours = life_->log->Read(group, entry.index);
      if (ours.ok() && bytes_of(*ours) != bytes_of(entry.payload)) return true;
    }
  }
  return false;
}

void SimNode::Receive(Envelope envelope) {
  if (!up()) return;
  const bool ends_pull = options_.pull_ends_with_append > 0 &&
                         life_->catch_up->HasWork() && Replaces(envelope) &&
                         world_.random->Chance(options_.pull_ends_with_append);
  life_->loop->Receive(std::move(envelope));
  if (ends_pull) {
    life_->catch_up->RunOnce();
    if (life_->fatal) return StopIfFatal();
  }
  Wake();
}

void SimNode::ConnectionLost(NodeId peer) {
  if (!up()) return;
  life_->loop->ConnectionLost(peer);
  Wake();
}

}  // namespace trireme::sim
