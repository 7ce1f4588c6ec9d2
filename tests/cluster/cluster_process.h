// Three real triremed processes, on loopback or in a network namespace each,
// with a configuration file, a data directory and a log file in a temporary
// folder. The folder and what the nodes logged are kept when a test fails. Ends
// its own children only, and they die with the thread that started them.
//
// One thread (the tests' own); the nodes are numbered 0, 1, 2 here and have the
// ids 1, 2, 3. Three more may wait to be taken into the cluster.
#ifndef TRIREME_TESTS_CLUSTER_CLUSTER_PROCESS_H_
#define TRIREME_TESTS_CLUSTER_CLUSTER_PROCESS_H_

#include <sys/types.h>

#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "client/client_class.h"
#include "tests/cluster/zone_networks.h"

namespace trireme {

// A started program: its output goes to a file, it dies with us.
absl::StatusOr<pid_t> Spawn(const std::vector<std::string>& arguments,
                            const std::string& output_path);
// The exit code, or -signal. Errors: DeadlineExceeded.
absl::StatusOr<int> WaitForExit(pid_t pid, absl::Duration timeout);

// `trireme ARGUMENTS...`, run to its end: the exit code, or -1 where there is
// none within a minute. What it has told is in the file, alone.
int RunTrireme(std::vector<std::string> arguments,
               const std::string& output_path);

std::string ReadFileText(const std::string& path);
void WriteFileText(const std::string& path, const std::string& text);
// Of all files below, what was set aside for them included.
uint64_t BytesOnDisk(const std::string& folder);

class ClusterProcess {
 public:
  static constexpr int kNodes = 3;  // That form the cluster.

  // Writes the configurations; starts nothing. Without `networks`, which must
  // outlive the cluster, all are on loopback.
  explicit ClusterProcess(const ZoneNetworks* networks = nullptr,
                          int node_count = kNodes);
  ~ClusterProcess();
  ClusterProcess(const ClusterProcess&) = delete;
  ClusterProcess& operator=(const ClusterProcess&) = delete;

  // Further lines of a node's configuration, from its next start on.
  void Configure(int node, const std::string& lines) {
    WriteFileText(config_path(node), ConfigText(node) + lines);
  }
  // Clients speak TLS and show this key, from now on.
  void Identify(const client::TlsOptions& tls, const client::AccessKey& key);
  // Instead of this build's daemon, from the node's next start on.
  void RunProgram(int node, const std::string& path) { programs_[node] = path; }
  // Nodes begin with what this backup holds.
  void Restore(const std::string& backup) { backup_ = backup; }
  // Before the first start.
  void FormWithGroups(int count);
  // The same. Else each shard is placed by itself, so that a stream of eight
  // has work for all groups and leaders.
  void PlaceShardsAsByDefault();
  // That many were added; WaitReady waits for them, too.
  void ExpectMoreGroups(int count) { data_groups_ += count; }
  // Those that waited were taken in, with that many groups.
  void ExpectAllNodes(int groups) {
    member_count_ = node_count_;
    data_groups_ += groups;
  }
  // Those have left again, and the others have their groups.
  void ExpectFirstNodes() { member_count_ = kNodes; }
  int member_count() const { return member_count_; }
  // Nodes that are started from now on are run by this command, whose last
  // arguments they are.
  void RunBy(std::vector<std::string> command) {
    run_by_ = std::move(command);
  }
  void Start(int node);
  void StartAll();
  // Until every running node says: each group has a leader that runs, and all
  // running nodes are HEALTHY. Errors: DeadlineExceeded with what is missing.
  absl::Status WaitReady(absl::Duration timeout = absl::Seconds(30));

  // `trireme cluster verify`, when all nodes run: their replicas hold the same.
  // Errors: Internal with what differs.
  absl::Status CheckReplicas(absl::Duration timeout = absl::Seconds(30)) const;

  void Kill(int node);    // SIGKILL, and waits for its end.
  void Pause(int node);   // SIGSTOP
  void Resume(int node);  // SIGCONT
  void Reload(int node);  // SIGHUP
  // SIGTERM; gives the exit code.
  absl::StatusOr<int> Terminate(int node,
                                absl::Duration timeout = absl::Seconds(20));
  // All that run, at the same moment. Errors: of one that did not end with 0.
  absl::Status TerminateAll(absl::Duration timeout = absl::Seconds(20));
  void Wipe(int node);  // Deletes the data of a stopped node.

  bool running(int node) const { return pids_[node] != 0; }
  bool paused(int node) const { return paused_[node]; }
  // Reaps those that ended unasked; their numbers.
  std::vector<int> Ended();

  // As `node` knows it: the index of the leader's node. Errors: of the call;
  // Unavailable when it knows none.
  absl::StatusOr<int> LeaderOf(uint32_t group, int node);

  std::string address(int node) const;
  std::string peer_address(int node) const;
  // All members' addresses, `first` first.
  std::vector<std::string> addresses(int first = 0) const;
  std::string config_path(int node) const;
  std::string data_dir(int node) const;
  std::string log_path(int node) const;
  // The most that the running node was ever resident with; 0: unknown.
  uint64_t PeakMemoryBytes(int node) const;
  const std::string& folder() const { return folder_; }
  // Keep the folder and show the end of the logs.
  void KeepForInspection();

  // A client of one node only.
  std::unique_ptr<client::Client> ClientOf(
      int node, absl::Duration timeout = absl::Seconds(10)) const;
  // A client of all, beginning with `first`.
  std::unique_ptr<client::Client> ClientOfAll(int first = 0) const;

 private:
  std::string ConfigText(int node) const;
  client::ClientOptions OptionsFor(std::vector<std::string> endpoints) const;
  std::string host(int node) const;
  absl::Status Readiness(int node);

  // Set at construction.
  const ZoneNetworks* const networks_;
  std::string folder_;
  const int node_count_;
  std::vector<int> ports_;  // Clients' of 0, 1, 2, then peers'.
  std::vector<std::unique_ptr<client::Client>> clients_;

  std::optional<client::TlsOptions> tls_;
  std::optional<client::AccessKey> access_key_;
  std::vector<std::string> run_by_;
  int member_count_ = kNodes;
  std::vector<std::string> programs_;
  int data_groups_ = 8;
  bool spreads_shards_ = true;
  std::string backup_;  // Empty: none.
  std::vector<pid_t> pids_;  // 0: not running.
  std::vector<bool> paused_;
  bool keep_ = false;
};

}  // namespace trireme

#endif  // TRIREME_TESTS_CLUSTER_CLUSTER_PROCESS_H_
