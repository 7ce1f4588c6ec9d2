// FrontEnd is what a node offers to clients: the tail buffers, the Broker with
// its threads, and the gRPC and Kinesis servers. A node of a cluster has one;
// of the three nodes of a --dev process the first has one.
//
// Build it before the node (its observer follows the node's applier), Listen at
// once, Serve when the node is open. Nothing of it survives a crash.
#ifndef TRIREME_SERVER_DAEMON_FRONT_END_H_
#define TRIREME_SERVER_DAEMON_FRONT_END_H_

#include <bitset>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "server/access/access.h"
#include "server/access/audit_log.h"
#include "server/aws/endpoint/aws_server.h"
#include "server/base/api/start_gate.h"
#include "server/base/api/timers.h"
#include "server/base/api/work_pool.h"
#include "server/base/encryption/data_keys.h"
#include "server/base/limits/load_meter.h"
#include "server/base/limits/write_meter.h"
#include "server/base/peers/node_call_receiver.h"
#include "server/base/peers/node_calls.h"
#include "server/broker/broker.h"
#include "server/cluster/balancer.h"
#include "server/cluster/cell_former.h"
#include "server/cluster/group_backups.h"
#include "server/cluster/replica_verifier.h"
#include "server/daemon/node.h"
#include "server/grpc/grpc_server.h"
#include "server/operations/operations_server.h"
#include "server/streams/leader/autoscaler.h"
#include "server/streams/leader/format_level_raiser.h"
#include "server/streams/leader/lease_assigner.h"
#include "server/streams/leader/stream_lifecycle.h"
#include "server/streams/reading/applied_fanout.h"
#include "server/streams/reading/log_answers.h"
#include "server/streams/reading/remote_logs.h"
#include "server/streams/reading/shard_claims.h"
#include "server/streams/reading/shard_tail.h"
#include "server/streams/reading/stream_loads.h"

namespace trireme {

struct FrontEndOptions {
  FrontEndOptions() { broker.describe_patience = absl::Milliseconds(250); }

  BrokerOptions broker;
  GrpcServerOptions grpc;
  std::optional<AwsServerOptions> kinesis;            // None: no such endpoint.
  std::optional<OperationsServerOptions> operations;  // None: no such port.
  bool operations_must_listen = true;  // Else the node serves without it.
  bool auto_balance = true;            // See Balancer.
  std::function<bool()> auto_cells;    // See CellFormer. Null: never.
  AccessOptions access;
  MasterKeys master_keys;
  uint64_t tail_bytes_max = 64u << 20;
  int read_threads = 4;
  int tier_threads = 0;  // They wait for downloads. 0: there is no tier.
  // Waking a subscriber costs microseconds; two threads keep a slow one from
  // delaying the rest.
  int wake_threads = 2;
};

// Does what the meta group's leader has to do: drives the streams' states,
// scales on-demand streams, assigns leases, raises the format level. Every node
// has one.
class LifecycleDriver {
 public:
  LifecycleDriver();
  ~LifecycleDriver();

  AppliedObserver* observer() { return &observer_; }
  // `node` is open and not started yet. `keys` open encrypted records.
  // `remote`: null where all groups are here.
  void Attach(Node* node, const DataKeys* keys, RemoteLogs* remote);
  void Start();
  void Stop();
  // After Attach. The node's front end shares them with the autoscaler, so that
  // no record is sampled twice.
  LoadMeter* meter() const { return meter_.get(); }
  StreamLoads* loads() const { return loads_.get(); }

 private:
  AppliedFanout observer_;
  Timers timers_;
  std::unique_ptr<StreamLifecycle> lifecycle_;
  std::unique_ptr<LoadMeter> meter_;
  std::unique_ptr<StreamLoads> loads_;
  std::unique_ptr<Autoscaler> autoscaler_;
  std::unique_ptr<FormatLevelRaiser> raiser_;
  std::unique_ptr<LeaseAssigner> assigner_;
};

class FrontEnd {
 public:
  // `audit` must outlive it.
  FrontEnd(const FrontEndOptions& options, AuditLog* audit);
  ~FrontEnd();

  AppliedObserver* observer() { return &observers_; }
  // Opens the ports. Calls are held until the node can serve them (StartGate).
  absl::Status Listen();
  // `node` is open and not started yet: what it keeps counts. This also
  // attaches `lifecycle`, which is that node's and must outlive it.
  void Attach(Node* node, LifecycleDriver* lifecycle);
  // Who formed the cluster, and with how many groups, the meta group included.
  // Before Serve, unless the options say it.
  void MeetFounders(std::vector<ClusterMember> founders, uint32_t group_count) {
    options_.broker.members = std::move(founders);
    options_.broker.group_count = group_count;
  }
  // Serves `node`, which is running. Once, after Attach. Without Listen, calls
  // arrive only through broker().
  void Serve(Node* node);
  // Instead of Attach and Serve: every port rejects calls with this reason.
  void Retire(const std::string& why);
  // After Serve.
  Broker& broker() { return *broker_; }
  // Those of the daemon's file.
  void ReplaceAccessKeys(AccessKeys keys) {
    access_.ReplaceFileKeys(std::move(keys));
  }
  // These two are for the main thread, after Attach.
  void ReplaceMasterKeys(const MasterKeys& keys);
  void ReportCertificates(std::vector<CertificateReport> certificates);
  const DataKeys* data_keys() const { return &data_keys_; }
  // Of the endpoint for AWS clients; gRPC reads its files by itself.
  absl::Status ReplaceTls(const TlsContents& tls);
  absl::Status ReplaceOperationsTls(const TlsContents& tls);
  // Loads the public keys of token issuers in the background, if they are due.
  void RefreshIssuers();
  void StartDraining();
  // Calls that run get `grace` to finish.
  void Stop(absl::Duration grace);
  int port() const { return server_->port(); }
  // After Listen: why the operations port is not open, if it was optional.
  const absl::Status& operations_status() const { return operations_status_; }

 private:
  void CreateBroker(Node* node);
  RequestContext OwnRequest() const;
  // Continues once this node has applied what the meta group has committed.
  Task<> CatchUp();
  Task<> EndKeyCatchUp();
  Task<> OpenGateWhenReady();
  Task<> CloseCluster();
  void ChangeKeyReport(absl::FunctionRef<void(KeyReport&)> change);
  void ReportLockedSecrets(const AccessDirectory& known);
  void WatchMasterKeys();
  // `second` counts the calls.
  void RunEverySecond(uint64_t second);
  void ExpireItems();
  void WatchAccess(const std::shared_ptr<const AccessDirectory>& known);
  // Moves subscribers and gRPC's load balancers away from stale replicas.
  void WatchFreshness(const std::bitset<kGroupCountMax>& was_stale,
                      bool was_serving);
  // Tells the other nodes of the readers here, and keeps the history of all;
  // again and again.
  void MeasureReaders(Node* node);

  FrontEndOptions options_;  // Complete once the founders are known.
  AuditLog* const audit_;
  Node* node_ = nullptr;                        // Set by Attach.
  const LifecycleDriver* lifecycle_ = nullptr;  // The same.
  absl::Mutex key_report_mu_;
  KeyReport key_report_ ABSL_GUARDED_BY(key_report_mu_);
  absl::Mutex draining_mu_;
  // Once it is set, the timers leave `server_` alone.
  bool is_draining_ ABSL_GUARDED_BY(draining_mu_) = false;
  Access access_;
  DataKeys data_keys_;
  WorkPool wake_pool_;
  WorkPool read_pool_;
  WorkPool far_pool_;  // Its threads wait for other cells.
  WorkPool tier_pool_;
  WorkPool inspect_pool_;
  WorkPool consume_pool_;
  WorkPool admin_pool_;
  WorkPool schema_pool_;
  Timers timers_;
  StartGate gate_{&timers_};
  ShardTails tails_;
  ShardClaims claims_;
  WriteMeter written_;
  StreamHistory history_{&written_};
  AppliedFanout observers_;
  std::unique_ptr<NodeCalls> node_calls_;
  std::unique_ptr<RemoteLogs> remote_logs_;
  std::unique_ptr<LogAnswers> log_answers_;
  std::unique_ptr<NodeCallReceiver> node_call_receiver_;
  std::unique_ptr<ReplicaVerifier> verifier_;
  std::unique_ptr<GroupBackups> backups_;
  std::unique_ptr<Broker> broker_;
  std::optional<Balancer> balancer_;       // None: nobody is to balance.
  std::optional<CellFormer> cell_former_;  // None: nobody is to come.
  std::unique_ptr<GrpcServer> server_;
  std::unique_ptr<AwsServer> kinesis_;            // Null: none is wanted.
  std::unique_ptr<OperationsServer> operations_;  // The same.
  absl::Status operations_status_;                // Set by Listen.
};

}  // namespace trireme

#endif  // TRIREME_SERVER_DAEMON_FRONT_END_H_
