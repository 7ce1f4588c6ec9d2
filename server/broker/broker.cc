#include "server/broker/broker.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "server/broker/all_operations.h"
#include "server/cluster/stream_restore.h"
#include "storage/base/errors.h"
#include "storage/state/state_machine.h"

namespace trireme {
namespace {

bool NamesConsumer(const StreamAddress& resource) {
  return resource.is_resource && IsConsumerArn(resource.arn);
}

}  // namespace

Broker::Broker(const BrokerOptions& options, const BrokerParts& parts)
    : options_(options),
      replicas_(parts.replicas),
      catalog_(&parts.state->catalog()),
      clock_(parts.clock),
      verifier_(parts.verifier),
      backups_(parts.backups),
      operations_(std::make_unique<Operations>(options, parts)) {}

Broker::~Broker() = default;

PutOperations& Broker::puts() { return operations_->puts; }
ReadOperations& Broker::reads() { return operations_->reads; }
SubscribeOperations& Broker::subscriptions() { return operations_->subscribes; }
void Broker::StopSubscriptions() { operations_->pushed.Stop(); }
void Broker::ConfirmTrimHorizons() { operations_->reader.ConfirmHorizons(); }
void Broker::CheckSubscriptions() { operations_->pushed.CheckAccess(); }
ConsumerGroupOperations& Broker::consumer_groups() {
  return operations_->consumer_groups;
}
TableOperations& Broker::tables() { return operations_->tables; }
Authorizer& Broker::authorizer() const { return operations_->authorizer; }
void Broker::CatchUp(absl::Duration timeout, StatusDone done) {
  operations_->router.Refresh(timeout, std::move(done));
}
AccessOperations& Broker::access() { return operations_->access; }
TrafficMetrics& Broker::traffic() { return operations_->traffic; }
DataKeyOperations& Broker::data_keys() { return operations_->data_keys; }
NodeOperations& Broker::nodes() { return operations_->nodes; }
BalanceOperations& Broker::balance() { return operations_->balance; }
Upgrade& Broker::upgrade() { return operations_->upgrade; }
QueueOperations& Broker::queues() { return operations_->queues; }
KeptQueues& Broker::kept_queues() { return operations_->kept_queues; }
ChannelOperations& Broker::channels() { return operations_->channels; }
KeptChannels& Broker::kept_channels() { return operations_->kept_channels; }
GroupGrowth& Broker::group_growth() { return operations_->group_growth; }

std::unique_ptr<StreamRestore> Broker::NewRestore() {
  return std::make_unique<StreamRestore>(
      replicas_, catalog_, &operations_->gate, &operations_->data_keys,
      ReaderRestore(&operations_->tables, &operations_->queue_table,
                    &operations_->channel_table, &operations_->channels),
      clock_);
}

// What names no stream is refused for that by the operation itself.
std::string Broker::NameOf(const StreamAddress& stream) const {
  if (!operations_->rates.limit_any()) return "";
  return std::string(ResolveStreamName(stream, account()).value_or(""));
}

std::string Broker::NameOf(const ConsumerAddress& consumer) const {
  if (!operations_->rates.limit_any()) return "";
  const absl::StatusOr<ConsumerName> name =
      ResolveConsumer(consumer, account());
  return name.ok() ? name->stream : "";
}

template <typename Callback, typename Run>
void Broker::Meter(Operation operation, const std::string& stream_name,
                   absl::Duration timeout, Callback done, Run run) {
  if (!operations_->rates.limit_any()) return run(timeout, std::move(done));
  const absl::Duration deadline = clock_->MonotonicNow() + timeout;
  operations_->rates.Enter(
      operation, stream_name, timeout,
      [this, deadline, run = std::move(run),
       done = std::move(done)](absl::Status admitted) mutable {
        if (!admitted.ok()) return done(std::move(admitted));
        run(deadline - clock_->MonotonicNow(), std::move(done));
      });
}

template <typename Owner, typename Request, typename Callback>
void Broker::Meter(
    Operation operation, const std::string& stream_name, Owner* owner,
    void (Owner::*method)(const Request&, absl::Duration, Callback),
    const Request& request, absl::Duration timeout, Callback done) {
  Meter(operation, stream_name, timeout, std::move(done),
        [owner, method, request](absl::Duration left, Callback done) {
          (owner->*method)(request, left, std::move(done));
        });
}

void Broker::CreateStream(const CreateStreamRequest& request,
                          absl::Duration timeout, StatusDone done) {
  Meter(Operation::kCreateStream, "", &operations_->streams,
        &StreamOperations::CreateStream, request, timeout, std::move(done));
}

void Broker::CheckNoOutlets(const StreamAddress& stream, absl::Duration timeout,
                            StatusDone done) {
  const auto ref = ResolveStream(stream, account());
  if (!ref.ok()) return done(ref.status());
  operations_->router.FindFresh(
      *ref, timeout,
      [this,
       done = std::move(done)](const absl::StatusOr<StreamPtr>& found) mutable {
        if (!found.ok()) return done(found.status());
        done(CheckIsNotRead(**found, queues(), channels()));
      });
}

void Broker::DeleteStream(const DeleteStreamRequest& request,
                          absl::Duration timeout, StatusDone done) {
  Meter(Operation::kDeleteStream, NameOf(request.stream), timeout,
        std::move(done), [this, request](absl::Duration left, StatusDone done) {
          CheckNoOutlets(request.stream, left,
                         [this, request, left,
                          done = std::move(done)](absl::Status free) mutable {
                           if (!free.ok()) return done(std::move(free));
                           operations_->streams.DeleteStream(request, left,
                                                             std::move(done));
                         });
        });
}

void Broker::DescribeStream(const DescribeStreamRequest& request,
                            absl::Duration timeout,
                            Done<DescribeStreamResponse> done) {
  Meter(Operation::kDescribeStream, NameOf(request.stream),
        &operations_->streams, &StreamOperations::DescribeStream, request,
        timeout, std::move(done));
}

void Broker::DescribeStreamSummary(const StreamAddress& stream,
                                   absl::Duration timeout,
                                   Done<StreamPtr> done) {
  Meter(Operation::kDescribeStreamSummary, NameOf(stream),
        &operations_->streams, &StreamOperations::DescribeStreamSummary, stream,
        timeout, std::move(done));
}

void Broker::ListStreams(const ListStreamsRequest& request,
                         absl::Duration timeout,
                         Done<ListStreamsResponse> done) {
  Meter(Operation::kListStreams, "", &operations_->streams,
        &StreamOperations::ListStreams, request, timeout, std::move(done));
}

void Broker::ListShards(const ListShardsRequest& request,
                        absl::Duration timeout, Done<ListShardsResponse> done) {
  Meter(Operation::kListShards, NameOf(request.stream), &operations_->streams,
        &StreamOperations::ListShards, request, timeout, std::move(done));
}

void Broker::SplitShard(const SplitShardRequest& request,
                        absl::Duration timeout, StatusDone done) {
  Meter(Operation::kSplitShard, NameOf(request.stream), &operations_->reshards,
        &ReshardOperations::SplitShard, request, timeout, std::move(done));
}

void Broker::MergeShards(const MergeShardsRequest& request,
                         absl::Duration timeout, StatusDone done) {
  Meter(Operation::kMergeShards, NameOf(request.stream), &operations_->reshards,
        &ReshardOperations::MergeShards, request, timeout, std::move(done));
}

void Broker::UpdateShardCount(const UpdateShardCountRequest& request,
                              absl::Duration timeout,
                              Done<UpdateShardCountResponse> done) {
  Meter(Operation::kUpdateShardCount, NameOf(request.stream),
        &operations_->reshards, &ReshardOperations::UpdateShardCount, request,
        timeout, std::move(done));
}

void Broker::RegisterConsumer(const RegisterConsumerRequest& request,
                              absl::Duration timeout,
                              Done<FoundConsumer> done) {
  Meter(Operation::kRegisterStreamConsumer, NameOf(request.stream),
        &operations_->consumers, &ConsumerOperations::Register, request,
        timeout, std::move(done));
}

void Broker::DeregisterConsumer(const ConsumerAddress& consumer,
                                absl::Duration timeout, StatusDone done) {
  Meter(Operation::kDeregisterStreamConsumer, NameOf(consumer),
        &operations_->consumers, &ConsumerOperations::Deregister, consumer,
        timeout, std::move(done));
}

void Broker::DescribeConsumer(const ConsumerAddress& consumer,
                              absl::Duration timeout,
                              Done<FoundConsumer> done) {
  Meter(Operation::kDescribeStreamConsumer, NameOf(consumer),
        &operations_->consumers, &ConsumerOperations::Describe, consumer,
        timeout, std::move(done));
}

void Broker::ListConsumers(const ListConsumersRequest& request,
                           absl::Duration timeout,
                           Done<ListConsumersResponse> done) {
  Meter(Operation::kListStreamConsumers, NameOf(request.stream),
        &operations_->consumers, &ConsumerOperations::List, request, timeout,
        std::move(done));
}

void Broker::UpdateMaxRecordSize(const UpdateMaxRecordSizeRequest& request,
                                 absl::Duration timeout, StatusDone done) {
  operations_->settings.UpdateMaxRecordSize(request, timeout, std::move(done));
}

void Broker::IncreaseStreamRetentionPeriod(
    const RetentionPeriodRequest& request, absl::Duration timeout,
    StatusDone done) {
  Meter(Operation::kIncreaseStreamRetentionPeriod, NameOf(request.stream),
        &operations_->retention, &RetentionOperations::Increase, request,
        timeout, std::move(done));
}

void Broker::DecreaseStreamRetentionPeriod(
    const RetentionPeriodRequest& request, absl::Duration timeout,
    StatusDone done) {
  Meter(Operation::kDecreaseStreamRetentionPeriod, NameOf(request.stream),
        &operations_->retention, &RetentionOperations::Decrease, request,
        timeout, std::move(done));
}

void Broker::DescribeLimits(absl::Duration timeout,
                            Done<DescribeLimitsResponse> done) {
  Meter(Operation::kDescribeLimits, "", timeout, std::move(done),
        [this](absl::Duration left, auto done) {
          operations_->settings.DescribeLimits(left, std::move(done));
        });
}

LabelOperations* Broker::LabelsOf(const StreamAddress& resource) {
  if (!resource.is_resource) return nullptr;
  if (IsOutletArn(kQueueKind, resource.arn)) return &operations_->queue_labels;
  return IsOutletArn(kChannelKind, resource.arn) ? &operations_->channel_labels
                                                 : nullptr;
}

void Broker::AddTags(const AddTagsRequest& request, absl::Duration timeout,
                     StatusDone done) {
  if (LabelOperations* labels = LabelsOf(request.stream))
    return labels->AddTags(request, timeout, std::move(done));
  if (NamesConsumer(request.stream)) {
    return operations_->consumers.AddTags(request, timeout, std::move(done));
  }
  Meter(Operation::kAddTagsToStream, NameOf(request.stream),
        &operations_->settings, &SettingsOperations::AddTags, request, timeout,
        std::move(done));
}

void Broker::RemoveTags(const RemoveTagsRequest& request,
                        absl::Duration timeout, StatusDone done) {
  if (LabelOperations* labels = LabelsOf(request.stream))
    return labels->RemoveTags(request, timeout, std::move(done));
  if (NamesConsumer(request.stream)) {
    return operations_->consumers.RemoveTags(request, timeout, std::move(done));
  }
  Meter(Operation::kRemoveTagsFromStream, NameOf(request.stream),
        &operations_->settings, &SettingsOperations::RemoveTags, request,
        timeout, std::move(done));
}

void Broker::ListTags(const ListTagsRequest& request, absl::Duration timeout,
                      Done<ListTagsResponse> done) {
  if (LabelOperations* labels = LabelsOf(request.stream))
    return labels->ListTags(request, timeout, std::move(done));
  if (NamesConsumer(request.stream)) {
    return operations_->consumers.ListTags(request, timeout, std::move(done));
  }
  Meter(Operation::kListTagsForStream, NameOf(request.stream),
        &operations_->settings, &SettingsOperations::ListTags, request, timeout,
        std::move(done));
}

void Broker::ChangeEnhancedMonitoring(const MonitoringRequest& request,
                                      absl::Duration timeout,
                                      Done<MonitoringResponse> done) {
  Meter(request.enable ? Operation::kEnableEnhancedMonitoring
                       : Operation::kDisableEnhancedMonitoring,
        NameOf(request.stream), &operations_->settings,
        &SettingsOperations::ChangeEnhancedMonitoring, request, timeout,
        std::move(done));
}

void Broker::StartStreamEncryption(const EncryptionRequest& request,
                                   absl::Duration timeout, StatusDone done) {
  operations_->settings.StartStreamEncryption(request, timeout,
                                              std::move(done));
}

void Broker::StopStreamEncryption(const EncryptionRequest& request,
                                  absl::Duration timeout, StatusDone done) {
  operations_->settings.StopStreamEncryption(request, timeout, std::move(done));
}

void Broker::UpdateStreamMode(const UpdateStreamModeRequest& request,
                              absl::Duration timeout, StatusDone done) {
  if (request.mode == StreamMode::kOnDemand ||
      !options_.limits.LimitsStream(NameOf(request.stream)))
    return operations_->capacity.UpdateStreamMode(request, timeout,
                                                  std::move(done));
  CheckNoOutlets(request.stream, timeout,
                 [this, request, timeout,
                  done = std::move(done)](absl::Status free) mutable {
                   if (!free.ok()) return done(std::move(free));
                   operations_->capacity.UpdateStreamMode(request, timeout,
                                                          std::move(done));
                 });
}

void Broker::UpdateStreamWarmThroughput(
    const UpdateWarmThroughputRequest& request, absl::Duration timeout,
    Done<UpdateWarmThroughputResponse> done) {
  Meter(Operation::kUpdateStreamWarmThroughput, NameOf(request.stream),
        &operations_->capacity, &CapacityOperations::UpdateWarmThroughput,
        request, timeout, std::move(done));
}

void Broker::UpdateStreamRecordDistributionStrategy(
    const UpdateRecordDistributionRequest& request, absl::Duration timeout,
    StatusDone done) {
  operations_->capacity.UpdateRecordDistribution(request, timeout,
                                                 std::move(done));
}

void Broker::PutResourcePolicy(const PutPolicyRequest& request,
                               absl::Duration timeout, StatusDone done) {
  if (LabelOperations* labels = LabelsOf(request.resource))
    return labels->PutPolicy(request, timeout, std::move(done));
  if (NamesConsumer(request.resource)) {
    return operations_->consumers.PutPolicy(request, timeout, std::move(done));
  }
  operations_->policies.Put(request, timeout, std::move(done));
}

void Broker::GetResourcePolicy(const StreamAddress& resource,
                               absl::Duration timeout, Done<std::string> done) {
  if (LabelOperations* labels = LabelsOf(resource))
    return labels->GetPolicy(resource, timeout, std::move(done));
  if (NamesConsumer(resource)) {
    return operations_->consumers.GetPolicy(resource, timeout, std::move(done));
  }
  operations_->policies.Get(resource, timeout, std::move(done));
}

void Broker::DeleteResourcePolicy(const StreamAddress& resource,
                                  absl::Duration timeout, StatusDone done) {
  if (LabelOperations* labels = LabelsOf(resource))
    return labels->DeletePolicy(resource, timeout, std::move(done));
  if (NamesConsumer(resource)) {
    return operations_->consumers.DeletePolicy(resource, timeout,
                                               std::move(done));
  }
  operations_->policies.Delete(resource, timeout, std::move(done));
}

void Broker::DescribeAccountSettings(absl::Duration timeout,
                                     Done<AccountSettings> done) {
  Meter(Operation::kDescribeAccountSettings, "", timeout, std::move(done),
        [this](absl::Duration left, auto done) {
          operations_->account_settings.Describe(left, std::move(done));
        });
}

void Broker::UpdateAccountSettings(const UpdateAccountRequest& request,
                                   absl::Duration timeout,
                                   Done<AccountSettings> done) {
  Meter(Operation::kUpdateAccountSettings, "", &operations_->account_settings,
        &AccountOperations::Update, request, timeout, std::move(done));
}

BrokerLoad Broker::load() const {
  const std::optional<EventRoom>& room = operations_->event_room;
  return {operations_->puts_admission.calls(),
          operations_->puts_admission.bytes(),
          operations_->reads_admission.calls(),
          operations_->reads_admission.bytes(),
          operations_->pushed.count(),
          room ? room->held_bytes() : 0,
          operations_->reader.not_here_yet_count(),
          operations_->reader.gap_count(),
          room ? room->eviction_count() : 0};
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
  status.stream_count = catalog_->stream_count();
  status.open_shard_count = catalog_->open_shard_count();
  status.lets_strangers_in = options_.lets_strangers_in &&
                             !authorizer().access().directory()->closed();
  return status;
}

}  // namespace trireme
