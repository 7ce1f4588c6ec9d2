// What a Broker consists of, and which part uses which: each is made of those
// above it. For the Broker alone.
#ifndef TRIREME_SERVER_BROKER_ALL_OPERATIONS_H_
#define TRIREME_SERVER_BROKER_ALL_OPERATIONS_H_

#include <deque>
#include <optional>

#include "replication/replicas.h"
#include "server/access/authorizer.h"
#include "server/base/api/rate_limits.h"
#include "server/base/api/router.h"
#include "server/base/api/signed_token.h"
#include "server/base/api/upgrade.h"
#include "server/base/limits/admission.h"
#include "server/base/limits/memory_budget.h"
#include "server/broker/broker.h"
#include "server/cluster/balance_operations.h"
#include "server/cluster/group_growth.h"
#include "server/cluster/inspection/inspection.h"
#include "server/cluster/node_operations.h"
#include "server/delivery/channels/channel_operations.h"
#include "server/delivery/channels/firehose/delivery_stream_operations.h"
#include "server/delivery/channels/kept_channels.h"
#include "server/queues/kept_queues.h"
#include "server/queues/queue_operations.h"
#include "server/streams/admin/account_operations.h"
#include "server/streams/admin/capacity_operations.h"
#include "server/streams/admin/direct_put_streams.h"
#include "server/streams/admin/policy_operations.h"
#include "server/streams/admin/reshard_operations.h"
#include "server/streams/admin/resource_operations.h"
#include "server/streams/admin/retention_operations.h"
#include "server/streams/admin/settings_operations.h"
#include "server/streams/admin/settled_streams.h"
#include "server/streams/admin/size_limits.h"
#include "server/streams/admin/stream_changes.h"
#include "server/streams/admin/stream_operations.h"
#include "server/streams/admin/user_removal.h"
#include "server/streams/consumers/consumer_group_operations.h"
#include "server/streams/consumers/consumer_operations.h"
#include "server/streams/consumers/subscribe_operations.h"
#include "server/streams/consuming/consume_operations.h"
#include "server/streams/leader/dictionary_removal.h"
#include "server/streams/reading/read_operations.h"
#include "server/streams/reading/shard_reader.h"
#include "server/streams/reading/stream_usage.h"
#include "server/streams/reading/subscriptions.h"
#include "server/streams/tables/access_operations.h"
#include "server/streams/tables/data_key_operations.h"
#include "server/streams/tables/data_key_wrapping.h"
#include "server/streams/tables/outlet_labels.h"
#include "server/streams/tables/table_operations.h"
#include "server/streams/writing/producer_releases.h"
#include "server/streams/writing/put_operations.h"

namespace trireme {

// What several groups of operations share. All of it is thread-safe.
struct BrokerCore {
  BrokerCore(const BrokerOptions& options, const BrokerParts& parts);

  const LeaseTable* const leases;
  const TokenSigner signer;
  const RateLimits rates;
  const CallMeter meter;
  const ShardLogs logs;
  const ShardReader reader;
  WorkPool* const far_pool;
  const StreamUsageMeter usage;
  Admission puts_admission;
  Admission reads_admission;
  MemoryBudget background_memory;
  // Its tasks continue on the read pool, so only puts and reads may use it.
  Router router;
  WorkPool* const admin_pool;
  Router admin_router;
  const ClusterMembers members;
  const FeatureGate gate;
  Upgrade upgrade;
  FreshShards fresh_shards;
  SettledStreams settled_streams;
  StreamChanges stream_changes;
  TableOperations tables;
  TableOperations key_tables;  // For data keys, which puts wait for.
  const QueueTable queue_table;
  const ChannelTable channel_table;
  TrafficMetrics traffic;
};

struct Broker::Operations : BrokerCore {
  Operations(const BrokerOptions& options, const BrokerParts& parts);

  Authorizer authorizer;
  AccountOperations account_settings;
  CapacityOperations capacity;
  PolicyOperations policies;
  DataKeyOperations data_keys;
  DataKeyWrapping key_wrapping;
  NodeOperations nodes;
  BalanceOperations balance;
  GroupGrowth group_growth;
  RetentionOperations retention;
  SizeLimits size_limits;
  ReusedNumbers reused_numbers;
  const DictionaryRemoval dictionary_removal;
  PutOperations puts;
  ProducerReleases producer_releases;
  ReadOperations reads;
  ReshardOperations reshards;
  SettingsOperations settings;
  StreamOperations streams;
  ConsumerOperations consumers;
  ConsumerGroupOperations consumer_groups;
  AccessOperations access;
  const UserRemoval user_removal;
  EventRoom event_room;
  Subscriptions pushed;
  SubscribeOperations subscribes;
  ConsumeOperations consumes;
  KeptQueues kept_queues;
  QueueOperations queues;
  OutletLabelOperations<Queue> queue_labels;
  const DirectPutStreams direct_put_streams;
  KeptChannels kept_channels;
  ChannelOperations channels;
  const DeliveryStreamOperations delivery_streams;
  OutletLabelOperations<Channel> channel_labels;
  const OutletCheck outlet_check;  // Earlier members only keep its address.
  ResourceOperations resources;
  Inspection inspection;
  std::deque<Following> followings;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_BROKER_ALL_OPERATIONS_H_
