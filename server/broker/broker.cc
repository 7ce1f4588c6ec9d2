#include "server/broker/broker.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "server/broker/all_operations.h"
#include "server/cluster/stream_restore.h"
#include "storage/state/state_machine.h"

namespace trireme {

Broker::Broker(const BrokerOptions& options, const BrokerParts& parts)
    : options_(options),
      replicas_(parts.replicas),
      catalog_(&parts.state->catalog()),
      clock_(parts.clock),
      verifier_(parts.verifier),
      backups_(parts.backups),
      operations_(std::make_unique<Operations>(options, parts)) {}

Broker::~Broker() = default;

StreamOperations& Broker::streams() { return operations_->streams; }
ReshardOperations& Broker::reshards() { return operations_->reshards; }
ConsumerOperations& Broker::consumers() { return operations_->consumers; }
SettingsOperations& Broker::settings() { return operations_->settings; }
RetentionOperations& Broker::retention() { return operations_->retention; }
SizeLimits& Broker::size_limits() { return operations_->size_limits; }
CapacityOperations& Broker::capacity() { return operations_->capacity; }
ResourceOperations& Broker::resources() { return operations_->resources; }
AccountOperations& Broker::account_settings() {
  return operations_->account_settings;
}
PutOperations& Broker::puts() { return operations_->puts; }
ProducerReleases& Broker::producer_releases() {
  return operations_->producer_releases;
}
ReadOperations& Broker::reads() { return operations_->reads; }
SubscribeOperations& Broker::subscriptions() { return operations_->subscribes; }
Subscriptions& Broker::open_subscriptions() { return operations_->pushed; }
ConsumeOperations& Broker::consumes() { return operations_->consumes; }
void Broker::StopReaders() {
  operations_->consumes.Stop();
  operations_->pushed.Stop();
}
const ShardReader& Broker::reader() const { return operations_->reader; }
Router& Broker::router() { return operations_->router; }
ConsumerGroupOperations& Broker::consumer_groups() {
  return operations_->consumer_groups;
}
TableOperations& Broker::tables() { return operations_->tables; }
Authorizer& Broker::authorizer() const { return operations_->authorizer; }
AccessOperations& Broker::access() { return operations_->access; }
const UserRemoval& Broker::user_removal() const {
  return operations_->user_removal;
}
TrafficMetrics& Broker::traffic() { return operations_->traffic; }
Inspection& Broker::inspection() const { return operations_->inspection; }
const StreamUsageMeter& Broker::usage() const { return operations_->usage; }
DataKeyOperations& Broker::data_keys() { return operations_->data_keys; }
const DictionaryRemoval& Broker::dictionary_removal() {
  return operations_->dictionary_removal;
}
NodeOperations& Broker::nodes() { return operations_->nodes; }
BalanceOperations& Broker::balance() { return operations_->balance; }
Upgrade& Broker::upgrade() { return operations_->upgrade; }
const FeatureGate& Broker::gate() const { return operations_->gate; }
QueueOperations& Broker::queues() { return operations_->queues; }
KeptQueues& Broker::kept_queues() { return operations_->kept_queues; }
ChannelOperations& Broker::channels() { return operations_->channels; }
KeptChannels& Broker::kept_channels() { return operations_->kept_channels; }
const DeliveryStreamOperations& Broker::delivery_streams() const {
  return operations_->delivery_streams;
}
GroupGrowth& Broker::group_growth() { return operations_->group_growth; }

void Broker::TendSecrets() {
  operations_->access.MaybeWrapPlainSecrets();
  operations_->access.MaybeRenewRoleSecrets();
  operations_->key_wrapping.MaybeWrapPlainKeys();
  operations_->delivery_streams.MaybeTendSecrets();
}

std::unique_ptr<StreamRestore> Broker::NewRestore() {
  return std::make_unique<StreamRestore>(
      replicas_, catalog_, &operations_->gate, &operations_->upgrade,
      &operations_->data_keys,
      ReaderRestore(&operations_->tables, &operations_->queue_table,
                    &operations_->channel_table, &operations_->channels),
      clock_, options_.encrypts_new_streams);
}

BrokerLoad Broker::load() const {
  const EventRoom& room = operations_->event_room;
  const MemoryBudget::Usage background = operations_->background_memory.usage();
  return {operations_->puts_admission.calls(),
          operations_->puts_admission.bytes(),
          operations_->reads_admission.calls(),
          operations_->reads_admission.bytes(),
          operations_->pushed.count(),
          room.held_bytes(),
          operations_->reader.not_here_yet_count(),
          operations_->reader.gap_count(),
          room.eviction_count(),
          background.bytes,
          background.waiting};
}

// Users can create and delete these without end.
void Broker::ForgetDeletedTraffic() {
  TrafficMetrics& traffic = operations_->traffic;
  traffic.Forget(
      [&](StreamId stream) { return catalog_->Find(stream) == nullptr; });
  traffic.ForgetShards([&](ShardKey key) {
    const StreamPtr stream = catalog_->Find(key.stream);
    return stream == nullptr || stream->FindShard(key.shard) == nullptr;
  });
  traffic.ForgetConsumers([&](const TrafficMetrics::ConsumerKey& key) {
    const StreamPtr stream = catalog_->Find(key.first);
    return stream == nullptr || !stream->consumers.by_name.contains(key.second);
  });
}

std::vector<ReaderReport> Broker::DescribeReaders() const {
  const absl::Time now = clock_->WallNow();
  const TrafficMetrics::Counts counts = operations_->traffic.Read();
  std::vector<ReaderReport> readers;
  const auto add = [&](StreamId stream, const std::string& consumer,
                       const RecentMost& behind) {
    if (behind.IsForgotten(now)) return;
    readers.push_back(
        {stream, consumer, absl::ToInt64Milliseconds(behind.At(now))});
  };
  for (const auto& [stream, traffic] : counts.streams) {
    add(stream, "", traffic.behind);
  }
  for (const auto& [key, traffic] : counts.consumers) {
    add(key.first, key.second, traffic.behind);
  }
  if (readers.size() > kReadersReported) {
    std::nth_element(readers.begin(), readers.begin() + kReadersReported,
                     readers.end(), [](const auto& a, const auto& b) {
                       return a.millis_behind > b.millis_behind;
                     });
    readers.resize(kReadersReported);
  }
  return readers;
}

ClusterStatus Broker::DescribeCluster() const {
  ClusterStatus status = SummarizeCluster(
      replicas_->self(), operations_->members.All(), replicas_->KnownNodes());
  status.name = options_.cluster;
  status.id = options_.cluster_id;
  status.last_backup = operations_->nodes.LastBackup();
  const std::map<NodeId, KeptNode> kept = operations_->nodes.Kept();
  for (NodeStatus& node : status.nodes) {
    const auto found = kept.find(node.report.node);
    node.is_drained = found != kept.end() && found->second.is_drained;
  }
  status.unprotected_streams = operations_->key_wrapping.UnprotectedStreams();
  status.stalled_workers = FindStalledWorkers(*catalog_, *operations_->leases);
  status.stream_count = catalog_->stream_count();
  status.open_shard_count = catalog_->open_shard_count();
  status.lets_strangers_in = options_.lets_strangers_in &&
                             !authorizer().access().directory()->closed();
  return status;
}

}  // namespace trireme
