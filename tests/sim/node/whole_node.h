// WholeNode is a simulated host that runs the server as the daemon assembles
// it: Node, FrontEnd and LifecycleDriver, with RocksDB and the segment log. It
// has no gRPC or HTTP server; clients call its Broker.
//
// What survives a crash is the two disks. The objects of a killed process stay
// in memory untouched, so a simulation needs a process of its own.
#ifndef TRIREME_TESTS_SIM_NODE_WHOLE_NODE_H_
#define TRIREME_TESTS_SIM_NODE_WHOLE_NODE_H_

#include <memory>
#include <vector>

#include "server/daemon/front_end.h"
#include "server/daemon/node.h"
#include "tests/sim/node/sim_machine.h"
#include "tests/sim/node/sim_transport.h"
#include "tests/sim/node/store_disk.h"
#include "tests/sim/sim_host.h"

namespace trireme::sim {

struct WholeNodeOptions {
  NodeOptions node;  // Its zone, cell, directory and seams are set here.
  FrontEndOptions front_end;
  uint64_t disk_bytes = 16u << 20;
  Micros flush_period_max = 5 * kSecond;
  // How often a thread that wakes up is delayed by up to a fifth of a second.
  double thread_stall_chance = 0;
};

// One run of the server, from its start to its end.
class SimProcess {
 public:
  virtual ~SimProcess() = default;

  virtual SimMachine& machine() = 0;
  // False once the process is dead or has stopped taking calls.
  virtual bool serves() const = 0;
  // These are for code that runs on the machine, while it serves.
  virtual Broker& broker() = 0;
  // An orderly stop waits for the calls in flight, and cancels those that
  // stream by running their `cancel`.
  virtual void BeginCall() = 0;
  virtual void EndCall() = 0;
  virtual void OnStop(absl::AnyInvocable<void()> cancel) = 0;
};

class WholeNode : public SimHost {
 public:
  // Nodes 1 to 3 form the first cell, 4 to 6 the second, and so on. Those of
  // later cells do not start before Admit.
  WholeNode(NodeId id, WholeNodeOptions options, const SimWorld& world,
            SimTransport::Directory* directory);
  ~WholeNode() override;

  static std::string ZoneOf(NodeId id);

  void Admit();
  // Its cell has left the cluster, so it stops for good.
  void Retire();
  // Null when not up. A process stays valid after its end.
  SimProcess* process();
  StateMachine& state();  // The node is up.
  // Those of the log and of the store.
  void ForEachFile(TakeFile take) const;

  // SimHost
  bool up() const override { return process_ != nullptr; }
  bool is_member() const override { return is_member_; }
  GroupLoop* loop() override;
  void Start() override;
  void Crash(Stop how, bool in_write = false) override;
  void Terminate() override;
  void Wipe() override;
  void FailNextApply() override;
  void EndFaults() override;

 private:
  class Process;

  absl::StatusOr<Identity> LoadOrForm();
  Micros WakeDelay();
  void FlushLater(Process* process);
  // The process has ended by itself.
  void OnExit();

  WholeNodeOptions options_;
  SimTransport::Directory* const directory_;
  std::unique_ptr<StoreDisk> store_disk_ = std::make_unique<StoreDisk>();
  bool is_member_;
  bool was_wiped_ = false;
  uint64_t incarnation_ = 1;  // The highest that a disk of this node has had.
  Process* process_ = nullptr;
};

}  // namespace trireme::sim

#endif  // TRIREME_TESTS_SIM_NODE_WHOLE_NODE_H_
