// Broker is the API of a node in C++ terms, once for all front ends: it checks
// requests, finds the shard and its replication group, and answers when the
// cluster has. No transport is known here. It only owns the groups of
// operations and gives access to them, so a new operation does not change it.
//
// Owned by a FrontEnd; thread-safe; no method blocks. Requests and errors are
// as api.h says. The context's deadline bounds the whole call: then it is
// answered with what is known, at worst "outcome unknown".
#ifndef TRIREME_SERVER_BROKER_BROKER_H_
#define TRIREME_SERVER_BROKER_BROKER_H_

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "server/base/api/api.h"
#include "server/base/api/channel_places.h"
#include "server/base/api/consumer_api.h"
#include "server/base/api/read_from.h"
#include "server/base/api/settings_api.h"
#include "server/base/limits/limits_profile.h"
#include "server/cluster/cluster_status.h"

namespace trireme {

class Access;
class AccessOperations;
class AccountOperations;
class AuditLog;
class Authorizer;
class BalanceOperations;
class CapacityOperations;
class ChannelOperations;
class Clock;
class ConsumeOperations;
class ConsumerGroupOperations;
class ConsumerOperations;
class DataKeyOperations;
class DictionaryRemoval;
class DataKeys;
class FeatureGate;
class DeliveryStreamOperations;
class GroupBackups;
class GroupGrowth;
class Inspection;
class KeptChannels;
class KeptQueues;
class NodeCalls;
class NodeOperations;
class ProducerReleases;
class PutOperations;
class QueueOperations;
class ReadOperations;
class RemoteLogs;
class ReplicaVerifier;
class Replicas;
class ReshardOperations;
class ResourceOperations;
class RetentionOperations;
class Router;
class SettingsOperations;
class ShardClaims;
class ShardReader;
class ShardTails;
class SizeLimits;
class StateMachine;
class StreamHistory;
class StreamLoads;
class StreamOperations;
class StreamRestore;
class StreamUsageMeter;
class SubscribeOperations;
class Subscriptions;
class TableOperations;
class Timers;
class TrafficMetrics;
class Transport;
class Upgrade;
class UserRemoval;
class WorkPool;
class Workers;
class WriteMeter;

struct BrokerOptions {
  std::string cluster = "trireme";
  std::string cluster_id;
  std::string iterator_secret;  // The same on every node; may be empty.
  Account account;
  std::vector<ClusterMember> members;  // That formed the cluster, by id.
  uint32_t group_count = 9;            // The meta group included.
  // Up to so many shards of a new stream begin in one group.
  uint32_t shards_together = 1;
  ReadFrom read_from = ReadFrom::kLeader;
  LimitsOptions limits;  // The same on all nodes.
  // Other machines reach the port for clients, and only the cluster's own
  // directory can say that who calls is asked there.
  bool lets_strangers_in = false;
  std::vector<std::string> token_issuers;  // Those of `oidc_issuers`.

  uint64_t memory_bytes = 0;  // The node's limit, only to report it.
  // What a node holds for its callers at most; beyond it they are refused.
  uint64_t put_calls_max = 20'000;
  uint64_t put_bytes_max = 128u << 20;
  uint64_t read_calls_max = 4'096;  // Being read or sent at a time.
  uint64_t read_bytes_max = 256u << 20;
  size_t subscriptions_max = 10'000;
  uint64_t event_bytes_total_max = 128U << 20;  // Of events on their way.
  // Of deliveries and searches, which wait for their share.
  uint64_t background_bytes_max = uint64_t{2} << 30;

  // Whether a newly encrypted stream is compressed, unless the call chooses.
  bool compresses = true;
  // Every new stream is encrypted, and no stream's encryption can be stopped.
  bool encrypts_new_streams = false;

  // No other node takes calls.
  bool is_alone = false;

  ChannelPlaces channels;

  // How long a description of a stream that changes waits for the change's end.
  absl::Duration describe_patience;
};

// What a Broker stands on; all must outlive it. Before it is destroyed its
// front ends, the pool, the timers and the replicas are stopped: their jobs and
// callbacks use it.
struct BrokerParts {
  Replicas* replicas = nullptr;
  const StateMachine* state = nullptr;
  ShardTails* tails = nullptr;
  ShardClaims* claims = nullptr;
  WorkPool* read_pool = nullptr;
  Timers* timers = nullptr;
  Clock* clock = nullptr;
  ReplicaVerifier* verifier = nullptr;  // Null: there are no peers.
  const Access* access = nullptr;
  AuditLog* audit = nullptr;
  const DataKeys* data_keys = nullptr;
  GroupBackups* backups = nullptr;  // Null: it gives none.
  const WriteMeter* written = nullptr;
  const Transport* transport = nullptr;  // Null: there are no peers.
  // Null, both: all groups are here.
  RemoteLogs* remote_logs = nullptr;
  WorkPool* far_pool = nullptr;           // Waits for other cells.
  const NodeCalls* node_calls = nullptr;  // Null: there are no peers.
  // These two are required.
  const StreamHistory* history = nullptr;
  StreamLoads* loads = nullptr;
  WorkPool* inspect_pool = nullptr;  // Null: searches use `read_pool`.
  // The same for administration and tables, and for schema compatibility.
  WorkPool* admin_pool = nullptr;
  WorkPool* schema_pool = nullptr;
  WorkPool* consume_pool = nullptr;  // The same for filters and outputs.
  Workers* packers = nullptr;        // Null: a put is encrypted by one thread.
  WorkPool* tier_pool = nullptr;     // Waits for the tier. Null: there is none.
};

// What a node holds for its callers.
struct BrokerLoad {
  uint64_t put_calls = 0;
  uint64_t put_bytes = 0;
  uint64_t read_calls = 0;
  uint64_t read_bytes = 0;
  size_t subscriptions = 0;
  uint64_t event_bytes = 0;
  // Since the node started; see ShardReader and EventRoom.
  uint64_t reads_not_here_yet = 0;
  uint64_t read_gaps = 0;
  uint64_t subscribers_evicted = 0;
  // See MemoryBudget.
  uint64_t background_bytes = 0;
  uint64_t background_waiting = 0;
};

class Broker {
 public:
  static constexpr size_t kReadersReported = 1'000;

  Broker(const BrokerOptions& options, const BrokerParts& parts);
  ~Broker();

  const Account& account() const { return options_.account; }
  uint64_t memory_bytes() const { return options_.memory_bytes; }
  const std::vector<std::string>& token_issuers() const {
    return options_.token_issuers;
  }
  Clock* clock() const { return clock_; }

  StreamOperations& streams();
  ReshardOperations& reshards();
  ConsumerOperations& consumers();
  SettingsOperations& settings();
  RetentionOperations& retention();
  SizeLimits& size_limits();
  CapacityOperations& capacity();
  ResourceOperations& resources();
  AccountOperations& account_settings();
  PutOperations& puts();
  ProducerReleases& producer_releases();
  ReadOperations& reads();
  SubscribeOperations& subscriptions();
  Subscriptions& open_subscriptions();
  ConsumeOperations& consumes();
  // Ends all subscriptions and Consume calls, and rejects new ones.
  void StopReaders();
  const ShardReader& reader() const;
  Router& router();
  ConsumerGroupOperations& consumer_groups();
  TableOperations& tables();
  // Who may call, and do what. Front ends ask before each call.
  Authorizer& authorizer() const;
  AccessOperations& access();
  const UserRemoval& user_removal() const;
  DataKeyOperations& data_keys();
  const DictionaryRemoval& dictionary_removal();
  // Starts to wrap the secrets that are still plain, and to replace those that
  // a backup has withheld. The meta group's leader calls it every second.
  void TendSecrets();
  NodeOperations& nodes();
  BalanceOperations& balance();
  Upgrade& upgrade();
  const FeatureGate& gate() const;
  GroupGrowth& group_growth();
  QueueOperations& queues();
  // Those that this node keeps for all: nothing is, before they are started.
  KeptQueues& kept_queues();
  ChannelOperations& channels();
  KeptChannels& kept_channels();  // The same.
  const DeliveryStreamOperations& delivery_streams() const;
  TrafficMetrics& traffic();
  void ForgetDeletedTraffic();
  Inspection& inspection() const;
  const StreamUsageMeter& usage() const;
  // Null: there are no peers to compare with.
  ReplicaVerifier* verifier() const { return verifier_; }
  GroupBackups* backups() const { return backups_; }
  std::unique_ptr<StreamRestore> NewRestore();

  // What this node knows of the cluster, at once.
  ClusterStatus DescribeCluster() const;
  // Who reads from this node, for the others; up to kReadersReported, those
  // that are behind most.
  std::vector<ReaderReport> DescribeReaders() const;
  const Catalog& catalog() const { return *catalog_; }
  BrokerLoad load() const;

 private:
  // All that the Broker is made of.
  struct Operations;

  // Set at construction.
  const BrokerOptions options_;
  Replicas* const replicas_;
  const Catalog* const catalog_;
  Clock* const clock_;
  ReplicaVerifier* const verifier_;
  GroupBackups* const backups_;

  const std::unique_ptr<Operations> operations_;  // Thread-safe.
};

}  // namespace trireme

#endif  // TRIREME_SERVER_BROKER_BROKER_H_
