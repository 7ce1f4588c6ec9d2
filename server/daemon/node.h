// Node is one daemon's share of the cluster without its front ends: storage,
// the segment log, the loop and the threads that run them
// (docs/internals/architecture.md, "Threads").
//
// Built by main (one a process) or by DevCluster (three). Open, then Start,
// then Stop; not restartable. What survives a crash is its data directory.
#ifndef TRIREME_SERVER_DAEMON_NODE_H_
#define TRIREME_SERVER_DAEMON_NODE_H_

#include <atomic>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "replication/applier.h"
#include "replication/catch_up.h"
#include "replication/crew.h"
#include "replication/group_loop.h"
#include "replication/identity.h"
#include "replication/log_writer.h"
#include "replication/transport.h"
#include "server/base/limits/limits_profile.h"
#include "server/daemon/time_file.h"
#include "storage/base/clock.h"
#include "storage/base/folder_limit.h"
#include "storage/base/machine.h"
#include "storage/base/monotonic_event.h"
#include "storage/log/segment_log.h"
#include "storage/state/state_machine.h"

namespace trireme {

class FlushThread;
class ReclaimThread;
class Tiering;
class UpkeepThread;

struct NodeOptions {
  std::string zone;
  std::string client_address;  // HOST:PORT where clients reach it.
  std::string data_directory;
  std::vector<NodeId> nodes;  // That formed the cluster, one a zone, ascending.
  // Of a node that came later: its own cell, itself included, ascending.
  std::vector<NodeId> cell = {};
  // How fast state is pulled, so that catching up does not starve those who
  // serve.
  uint64_t catch_up_bytes_per_second = 100u << 20;
  // How often it checks the tier and renews its claim.
  absl::Duration tier_probe_period = absl::Minutes(1);
  LimitsOptions limits;  // The same on all nodes.
  // Nodes of one process: each logs what it leads itself only.
  bool log_own_leaderships_only = false;
  // What the data directory may take of its disk altogether; 0: all there is.
  uint64_t disk_bytes_max = 0;
  // Bounds of what is held in memory; the rest of it is Open's.
  uint64_t producer_bytes_max = 128U << 20U;
  GroupLoopOptions loop;
  StateMachineOptions state;
  SegmentLogOptions log;
  // Of each kind: those that pack entries, and those that complete puts.
  size_t worker_count = 2;
  // Runs the replication stages and outlives the node. Null: a Crew does.
  Stages* stages = nullptr;
};

// The daemon's version, as reported to clients and peers.
absl::string_view Version();

class Node : private AppliedObserver {
 public:
  // Recovers what the data directory holds. `identity` is formed, and saved
  // anew when the log turns out to be damaged; `transport`
  // and `observer` (may be null) outlive the node. Errors name what is broken
  // and what to do.
  static absl::StatusOr<std::unique_ptr<Node>> Open(const NodeOptions& options,
                                                    Identity identity,
                                                    Transport* transport,
                                                    AppliedObserver* observer);
  ~Node() override;

  // Starts the threads. The node takes part from here on.
  void Start();
  // Hands leaderships to other nodes; returns when none is left, when nobody is
  // there to take them, or after `timeout`.
  void Drain(absl::Duration timeout);
  // Stops the threads and makes all that is applied durable.
  void Stop();
  // Makes all that is applied durable. False: that took longer than `timeout`,
  // as on a full disk, and goes on in the background.
  bool AwaitFlush(absl::Duration timeout);

  // As ClusterIdOf says.
  const std::string& cluster_id() const { return cluster_id_; }
  // Greater than that of Open's identity if the disk was damaged.
  uint64_t incarnation() const { return incarnation_; }
  const LogWriter::Metrics& log_metrics() const { return writer_->metrics(); }
  GroupLoop& loop() { return *loop_; }
  StateMachine& state() { return *state_; }
  Transport& transport() { return *transport_; }
  Workers& packers() { return packers_; }
  // Only of a node without NodeOptions::stages.
  Crew& crew() { return *crew_; }

 private:
  Node(const NodeOptions& options, const Identity& identity,
       Transport* transport);
  GroupLoopOptions LoopOptionsFor(const Identity& identity);

  // AppliedObserver: for `observer_`, and of the groups that there are.
  void OnApplied(const CommittedEntry& entry,
                 const ApplyResult& result) override;
  void OnStateReplaced(GroupId group) override;
  void TakePartInAddedGroups();

  void MakeBackgroundThreads();
  void FormCrew();
  // Stops the process, unless the node is stopping anyway: waits for space are
  // broken off then, and what was promised is in the segment log.
  void OnFatal(const absl::Status& why) const;

  // Set by Open.
  const NodeOptions options_;
  const NodeId self_;
  const std::string cluster_id_;
  Transport* const transport_;
  uint64_t incarnation_ = 0;
  Machine& machine_ = Machine::Current();
  AppliedObserver* observer_ = nullptr;        // Null: there is none.
  std::shared_ptr<FolderLimit> folder_limit_;  // Null: none.
  std::unique_ptr<FileSystem> limited_files_;  // The same.
  std::unique_ptr<StateMachine> state_;
  std::unique_ptr<SegmentLog> log_;
  std::unique_ptr<Applier> applier_;
  std::unique_ptr<LogWriter> writer_;
  std::unique_ptr<CatchUp> catch_up_;
  std::unique_ptr<GroupLoop> loop_;
  std::unique_ptr<Tiering> tiering_;
  TimeFile time_file_{machine_.files(), options_.data_directory};
  Workers packers_{options_.worker_count, /*backlog_min=*/1};
  Workers responders_{options_.worker_count, /*backlog_min=*/32};
  const uint64_t repair_seed_ = machine_.RandomBits();
  // Works at the loop, the log and the applier.
  const std::unique_ptr<Crew> crew_;  // Null: see NodeOptions::stages.
  Stages& stages_;
  Crew::Stage loop_stage_ = 0;
  Crew::Stage store_stage_ = 0;
  std::unique_ptr<Thread> catch_up_thread_;
  std::unique_ptr<FlushThread> flusher_;
  std::unique_ptr<ReclaimThread> reclaimer_;
  std::unique_ptr<UpkeepThread> upkeep_;

  std::atomic<bool> stopping_{false};
  MonotonicEvent stop_;  // Wakes who waits.
};

}  // namespace trireme

#endif  // TRIREME_SERVER_DAEMON_NODE_H_
