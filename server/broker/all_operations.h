// What a Broker consists of, and which part uses which: each is made of those
// above it. For the Broker alone.
#ifndef TRIREME_SERVER_BROKER_ALL_OPERATIONS_H_
#define TRIREME_SERVER_BROKER_ALL_OPERATIONS_H_

#include <deque>
#include <optional>

#include "replication/replicas.h"
#include "server/access/authorizer.h"
#include "server/api/rate_limits.h"
#include "server/api/router.h"
#include "server/api/signed_token.h"
#include "server/broker/account_operations.h"
#include "server/broker/broker.h"
#include "server/broker/capacity_operations.h"
#include "server/broker/consumer_group_operations.h"
#include "server/broker/consumer_operations.h"
#include "server/broker/direct_put_streams.h"
#include "server/broker/policy_operations.h"
#include "server/broker/put_operations.h"
#include "server/broker/reshard_operations.h"
#include "server/broker/resource_operations.h"
#include "server/broker/retention_operations.h"
#include "server/broker/settings_operations.h"
#include "server/broker/settled_streams.h"
#include "server/broker/size_limits.h"
#include "server/broker/stream_changes.h"
#include "server/broker/stream_operations.h"
#include "server/broker/subscribe_operations.h"
#include "server/broker/user_removal.h"
#include "server/channels/channel_operations.h"
#include "server/channels/firehose/delivery_stream_operations.h"
#include "server/channels/kept_channels.h"
#include "server/cluster/balance_operations.h"
#include "server/cluster/group_growth.h"
#include "server/cluster/node_operations.h"
#include "server/cluster/upgrade.h"
#include "server/inspection/inspection.h"
#include "server/limits/admission.h"
#include "server/limits/memory_budget.h"
#include "server/queues/kept_queues.h"
#include "server/queues/queue_operations.h"
#include "server/reading/read_operations.h"
#include "server/reading/shard_reader.h"
#include "server/reading/stream_usage.h"
#include "server/reading/subscriptions.h"
#include "server/tables/access_operations.h"
#include "server/tables/data_key_operations.h"
#include "server/tables/outlet_labels.h"
#include "server/tables/table_operations.h"

namespace trireme {

// What several groups of operations share. All of it is thread-safe.
struct BrokerCore {
  BrokerCore(const BrokerOptions& options, const BrokerParts& parts);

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
  // Its callbacks run on the read pool, so only puts and reads may use it.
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
  NodeOperations nodes;
  BalanceOperations balance;
  GroupGrowth group_growth;
  RetentionOperations retention;
  SizeLimits size_limits;
  ReusedNumbers reused_numbers;
  PutOperations puts;
  ReadOperations reads;
  ReshardOperations reshards;
  SettingsOperations settings;
  StreamOperations streams;
  ConsumerOperations consumers;
  ConsumerGroupOperations consumer_groups;
  AccessOperations access;
  const UserRemoval user_removal;
  std::optional<EventRoom> event_room;
  Subscriptions pushed;
  SubscribeOperations subscribes;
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
