#include "tests/sim/node/whole_node.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "proto/common/check.h"
#include "server/access/audit_log.h"
#include "storage/base/status_macros.h"
#include "tests/sim/node/sim_stages.h"

namespace trireme::sim {
namespace {

constexpr char kNodeDirectory[] = "node";
constexpr uint32_t kCellNodes = 3;

uint32_t CellOfNode(NodeId id) { return (id.value() - 1) / kCellNodes; }

std::vector<NodeId> NodesOfCell(uint32_t cell) {
  const uint32_t first = cell * kCellNodes + 1;
  return {NodeId(first), NodeId(first + 1), NodeId(first + 2)};
}

}  // namespace

// Starts and stops its parts in the same order as RunNode does.
class WholeNode::Process : public SimProcess, public EnvelopeReceiver {
 public:
  explicit Process(WholeNode* host)
      : host_(host),
        machine_({host->world_.events, host->world_.random, &host->clock_,
                  host->disk_.get(), &host->paused_until_,
                  [host] { return host->WakeDelay(); },
                  [host] { host->OnExit(); }}),
        stages_(&machine_, &host->speeds_, host->world_.random),
        transport_(host->id_, &machine_, host->world_, host->directory_) {}

  absl::Status Open() {
    ASSIGN_OR_RETURN(const Identity identity, host_->LoadOrForm());
    ASSIGN_OR_RETURN(audit_, AuditLog::Open(/*path=*/""));
    front_end_.emplace(host_->options_.front_end, audit_.get());
    lifecycle_.emplace();
    observers_.Add(front_end_->observer());
    observers_.Add(lifecycle_->observer());
    NodeOptions options = host_->options_.node;
    options.zone = identity.zone;
    options.data_directory = kNodeDirectory;
    options.nodes = NodesOfCell(0);
    if (identity.cell > 0) options.cell = NodesOfCell(identity.cell);
    options.stages = &stages_;
    options.state.file_system = host_->store_disk_->Mount();
    ASSIGN_OR_RETURN(node_,
                     Node::Open(options, identity, &transport_, &observers_));
    front_end_->Attach(node_.get(), &*lifecycle_);
    node_->Start();
    host_->world_.network->Attach(host_->id_, this, &node_->state());
    host_->directory_->running[host_->id_] = &transport_;
    lifecycle_->Start();
    front_end_->Serve(node_.get());
    serves_ = true;
    return absl::OkStatus();
  }

  // Runs on a thread of the machine.
  void StopInOrder() {
    if (std::exchange(is_stopping_, true)) return;
    node_->Drain(absl::Seconds(5));
    serves_ = false;
    for (auto& cancel : std::exchange(cancels_, {})) cancel();
    machine_.Block([this] { return calls_ == 0; });
    front_end_->Stop(absl::ZeroDuration());
    lifecycle_->Stop();
    transport_.Stop();
    node_->Stop();
    // The rest does not block, so no fault sees a node without its loop.
    node_.reset();
    lifecycle_.reset();
    front_end_.reset();
    machine_.Halt();
  }

  Node& node() { return *node_; }
  SimStages& stages() { return stages_; }
  bool is_stopping() const { return is_stopping_; }

  // SimProcess
  SimMachine& machine() override { return machine_; }
  bool serves() const override { return serves_ && machine_.is_alive(); }
  Broker& broker() override { return front_end_->broker(); }
  void BeginCall() override { ++calls_; }
  void EndCall() override { --calls_; }
  void OnStop(absl::AnyInvocable<void()> cancel) override {
    cancels_.push_back(std::move(cancel));
  }

  // EnvelopeReceiver
  void Receive(Envelope envelope) override {
    node_->loop().Receive(std::move(envelope));
  }
  void ConnectionLost(NodeId peer) override {
    node_->loop().ConnectionLost(peer);
  }

 private:
  WholeNode* const host_;
  SimMachine machine_;
  SimStages stages_;
  SimTransport transport_;
  std::unique_ptr<AuditLog> audit_;
  std::optional<FrontEnd> front_end_;
  std::optional<LifecycleDriver> lifecycle_;
  AppliedFanout observers_;
  std::unique_ptr<Node> node_;
  bool serves_ = false;
  bool is_stopping_ = false;
  int calls_ = 0;
  std::vector<absl::AnyInvocable<void()>> cancels_;
};

WholeNode::WholeNode(NodeId id, WholeNodeOptions options, const SimWorld& world,
                     SimTransport::Directory* directory)
    : SimHost(id, world),
      options_(std::move(options)),
      directory_(directory),
      is_member_(CellOfNode(id) == 0) {
  disk_->SetFreeBytes(options_.disk_bytes);
  CHECK(disk_->CreateDirectory(kLogDirectory).ok());
  options_.front_end.master_keys =
      MasterKeys::Parse(std::string(43, 'A') + "=", "the simulator").value();
  for (const NodeId founder : NodesOfCell(0))
    options_.front_end.broker.members.push_back({founder, ZoneOf(founder)});
}

WholeNode::~WholeNode() = default;

std::string WholeNode::ZoneOf(NodeId id) {
  return absl::StrCat("zone-", (id.value() - 1) % kCellNodes);
}

void WholeNode::Admit() {
  is_member_ = true;
  Start();
}

void WholeNode::Retire() {
  is_member_ = false;
  Crash(Stop::kKill);
}

SimProcess* WholeNode::process() { return process_; }
StateMachine& WholeNode::state() { return process_->node().state(); }
GroupLoop* WholeNode::loop() {
  return up() ? &process_->node().loop() : nullptr;
}

void WholeNode::ForEachFile(TakeFile take) const {
  const std::vector<std::string> names =
      disk_->ListDirectory(kLogDirectory).value();
  for (const std::string& name : names)
    take(name, disk_->Content(absl::StrCat(kLogDirectory, "/", name)));
  store_disk_->ForEachFile(absl::StrCat(kNodeDirectory, "/store"), take);
}

// Stands in for Formation, which has tests of its own.
absl::StatusOr<Identity> WholeNode::LoadOrForm() {
  Identity fresh;
  fresh.cluster = options_.front_end.broker.cluster;
  fresh.node = id_;
  fresh.zone = ZoneOf(id_);
  fresh.cell = CellOfNode(id_);
  fresh.group_count = options_.front_end.broker.group_count;
  fresh.formed = true;
  fresh.rejoined = was_wiped_;
  for (const NodeId founder : NodesOfCell(0)) fresh.founders[founder] = 1;
  return LoadIdentity(disk_.get(), kNodeDirectory, fresh, incarnation_);
}

Micros WholeNode::WakeDelay() {
  const bool stalls = world_.random->Chance(options_.thread_stall_chance);
  return static_cast<Micros>(world_.random->Between(
      1, stalls ? 200 * kMillisecond : speeds_.loop_max));
}

void WholeNode::Start() {
  if (!is_member_) return;
  CHECK(!up());
  ++life_number_;
  paused_until_ = 0;
  world_.trace->Add("start", id_.value(), life_number_);
  // Never deleted, like its machine.
  process_ = new Process(this);
  absl::Status opened;
  process_->machine().Run([&] { opened = process_->Open(); });
  if (opened.ok()) return FlushLater(process_);
  world_.trace->Add(absl::StrCat("cannot start: ", opened.ToString()),
                    id_.value());
  if (!absl::StrContains(opened.message(), "injected") &&
      !absl::IsResourceExhausted(opened))
    world_.history->Fail("heals", opened.ToString());
  OnExit();
}

// The real node flushes by size or once a minute, which a run seldom reaches.
void WholeNode::FlushLater(Process* process) {
  const auto delay = static_cast<Micros>(
      world_.random->Between(100 * kMillisecond, options_.flush_period_max));
  process->machine().After(delay, [this, process] {
    if (process->is_stopping()) return;
    // After a failure the next write stops the node.
    process->node().state().Flush().IgnoreError();
    FlushLater(process);
  });
}

void WholeNode::OnExit() {
  Crash(Stop::kKill);
  if (on_fatal_) on_fatal_();
}

void WholeNode::Crash(Stop how, bool in_write) {
  if (!up()) return;
  world_.trace->Add("crash", id_.value(), static_cast<int>(how), in_write);
  Process* const process = std::exchange(process_, nullptr);
  process->machine().Kill();
  if (in_write) {
    if (world_.random->Chance(0.7)) disk_->FailWrite();
    process->machine().Run([process] { process->stages().RunWriter(); });
    disk_->FailWrite(-1);
  }
  directory_->running.erase(id_);
  world_.network->Detach(
      id_, how == Stop::kPowerFailure && world_.random->Chance(0.5));
  store_disk_->Unmount();
  disk_->FailSync(-1);
  if (how == Stop::kPowerFailure) {
    disk_->Crash();
  } else {
    disk_->KillProcess();
  }
}

void WholeNode::Terminate() {
  if (!up()) return;
  world_.trace->Add("terminate", id_.value());
  process_->machine().Spawn([process = process_] { process->StopInOrder(); });
}

void WholeNode::Wipe() {
  CHECK(!up());
  if (!is_member_) return;
  world_.trace->Add("wipe", id_.value());
  const absl::StatusOr<Identity> lost = LoadOrForm();
  incarnation_ = (lost.ok() ? lost->incarnation : incarnation_) + 1;
  // Killed processes still refer to the old disk.
  [[maybe_unused]] const FaultDisk* const kept = disk_.release();
  disk_ = std::make_unique<FaultDisk>(&disk_random_);
  disk_->SetFreeBytes(options_.disk_bytes);
  store_disk_ = std::make_unique<StoreDisk>();
  was_wiped_ = true;
}

void WholeNode::FailNextApply() {
  if (!up() || process_->is_stopping()) return;
  world_.trace->Add("the store's disk fails", id_.value());
  store_disk_->SetFailing(true);
  state().Flush().IgnoreError();
  store_disk_->SetFailing(false);
}

void WholeNode::EndFaults() {
  EndHostFaults(options_.disk_bytes);
  options_.thread_stall_chance = 0;
}

}  // namespace trireme::sim
