#include "server/broker/all_operations.h"

#include <functional>

#include "storage/state/state_machine.h"

namespace trireme {
namespace {

WorkPool* OrReadPool(WorkPool* pool, const BrokerParts& parts) {
  return pool == nullptr ? parts.read_pool : pool;
}

KeptQueuesParts QueuePartsOf(BrokerCore* core, const BrokerOptions& options,
                             const BrokerParts& parts, Subscriptions* pushed) {
  return {&core->queue_table,
          parts.replicas,
          &core->logs,
          core->far_pool,
          {&parts.state->catalog(), pushed, &core->reader, parts.read_pool,
           parts.timers, parts.clock, parts.replicas, core->far_pool},
          options.is_alone};
}

DeliveryParts DeliveryPartsOf(BrokerCore* core, const BrokerOptions& options,
                              const BrokerParts& parts,
                              const DirectPutStreams* streams) {
  return {.channels = &core->channel_table,
          .tables = &core->tables,
          .replicas = parts.replicas,
          .catalog = &parts.state->catalog(),
          .reader = &core->reader,
          .written = parts.written,
          .clock = parts.clock,
          .places = options.channels,
          .is_alone = options.is_alone,
          .keys = parts.data_keys,
          .create_stream = std::bind_front(&DirectPutStreams::Create, streams),
          .delete_stream = std::bind_front(&DirectPutStreams::Delete, streams),
          .memory = &core->background_memory,
          .timers = parts.timers};
}

DeliveryStreamOperations::Parts DeliveryStreamPartsOf(
    BrokerCore* core, const BrokerOptions& options, const BrokerParts& parts) {
  return {&core->channel_table, &core->tables, &core->admin_router,
          &core->logs,          &core->gate,   parts.data_keys,
          parts.timers,         parts.clock,   options.channels};
}

// Reads from the nearest replica do not ask whether it has all there is.
std::deque<Following> FollowingsFor(ReadFrom read_from, Replicas* replicas) {
  std::deque<Following> followings;
  if (read_from != ReadFrom::kNearest) return followings;
  for (uint32_t group = 0; group < kGroupCountMax; ++group)
    followings.emplace_back(replicas, GroupId(group));
  return followings;
}

InspectionParts InspectionPartsOf(BrokerCore* core,
                                  const BrokerOptions& options,
                                  const BrokerParts& parts,
                                  Authorizer* authorizer,
                                  const ChannelOperations* channels) {
  return {.router = &core->admin_router,
          .authorizer = authorizer,
          .logs = &core->logs,
          .reader = &core->reader,
          .signer = &core->signer,
          .leases = &parts.state->leases(),
          .tables = &core->tables,
          .queues = &core->queue_table,
          .channels = &core->channel_table,
          .channel_operations = channels,
          .history = parts.history,
          .loads = parts.loads,
          .pool = OrReadPool(parts.inspect_pool, parts),
          .clock = parts.clock,
          .places = options.channels,
          .memory = &core->background_memory};
}

}  // namespace

BrokerCore::BrokerCore(const BrokerOptions& options, const BrokerParts& parts)
    : signer(options.cluster, options.iterator_secret),
      rates(options.limits, options.account, parts.replicas),
      meter(&rates, options.account, parts.clock),
      logs(parts.state, parts.replicas, parts.remote_logs, parts.tier_pool),
      reader(&logs, parts.tails, parts.clock, parts.data_keys),
      far_pool(OrReadPool(parts.far_pool, parts)),
      usage({parts.state, parts.written, parts.clock, parts.replicas,
             parts.remote_logs, far_pool}),
      puts_admission("puts", options.put_calls_max, options.put_bytes_max),
      reads_admission("reads", options.read_calls_max, options.read_bytes_max),
      background_memory(options.background_bytes_max, parts.clock),
      router(options.account, &parts.state->catalog(), parts.replicas,
             parts.read_pool),
      admin_pool(OrReadPool(parts.admin_pool, parts)),
      admin_router(options.account, &parts.state->catalog(), parts.replicas,
                   admin_pool),
      members(options.members, &parts.state->catalog()),
      gate(&members, &parts.state->catalog(), parts.replicas),
      upgrade(&gate, parts.replicas),
      fresh_shards(&router, &logs, parts.clock),
      settled_streams(&admin_router, parts.timers, parts.clock,
                      options.describe_patience),
      stream_changes(&admin_router, parts.replicas, parts.timers, parts.clock),
      tables(&parts.state->tables(), &admin_router, parts.replicas, admin_pool,
             parts.clock, options.limits.tables, parts.schema_pool),
      key_tables(&parts.state->tables(), &router, parts.replicas,
                 parts.read_pool, parts.clock, options.limits.tables),
      queue_table(&tables),
      channel_table(&tables) {}

Broker::Operations::Operations(const BrokerOptions& options,
                               const BrokerParts& parts)
    : BrokerCore(options, parts),
      authorizer(parts.access, parts.audit,
                 ResourceFinder(
                     options.account, &parts.state->catalog(),
                     &parts.state->tables(), &parts.state->leases(), signer,
                     [this](const OutletKind& kind, absl::string_view name) {
                       return &kind == &kChannelKind ? channel_labels.Find(name)
                                                     : queue_labels.Find(name);
                     }),
                 parts.clock),
      account_settings(&admin_router, parts.replicas, parts.clock, &meter),
      capacity(&admin_router, &stream_changes, &rates, parts.clock, &meter,
               &outlet_check),
      policies(&admin_router, &stream_changes),
      data_keys(parts.data_keys, &parts.state->catalog(), &key_tables, &gate,
                parts.timers, &rates, options.compresses),
      key_wrapping(parts.data_keys, &parts.state->catalog(),
                   &parts.state->tables(), &tables, &gate),
      nodes(options.cluster_id, &members, &parts.state->tables(), &tables,
            parts.replicas, parts.transport),
      balance(&admin_router, parts.replicas, parts.written, parts.remote_logs,
              parts.timers, parts.clock),
      group_growth(&members, &admin_router, parts.replicas, &queue_table),
      retention(&admin_router, &stream_changes, parts.replicas, &gate, &meter,
                parts.clock),
      size_limits({&parts.state->catalog(), &usage, parts.written, &retention,
                   parts.replicas, far_pool, parts.timers, parts.clock}),
      reused_numbers(&fresh_shards, &reader, &traffic, far_pool),
      dictionary_removal(&tables, &logs, &retention),
      puts(&router, parts.replicas, &logs, &fresh_shards, &puts_admission,
           &data_keys, &size_limits, &reused_numbers, &traffic, parts.packers,
           parts.timers, parts.clock),
      producer_releases(&router, parts.replicas, &gate, &puts_admission),
      reads(options.read_from, &router, parts.replicas, &fresh_shards, &reader,
            &signer, &reads_admission, &rates, &traffic, parts.read_pool,
            far_pool, parts.clock),
      reshards(&admin_router, &stream_changes, &rates, &meter),
      settings(&admin_router, &stream_changes, &rates, &data_keys, parts.clock,
               &meter, options.encrypts_new_streams),
      streams(&admin_router, &settled_streams, parts.replicas, &signer,
              parts.clock, &gate, &upgrade, options.shards_together, &meter,
              &outlet_check, &data_keys, options.encrypts_new_streams),
      consumers(&admin_router, parts.replicas, &signer, parts.clock, &meter,
                &queue_table),
      consumer_groups({&parts.state->leases(), &router, parts.replicas, &reader,
                       &signer, admin_pool, parts.timers, parts.clock, &reads}),
      access(parts.access, &tables, &gate),
      user_removal(&access, &tables, parts.replicas),
      event_room(options.event_bytes_total_max),
      pushed({&parts.state->catalog(), &reader, parts.tails, parts.read_pool,
              far_pool, parts.timers, parts.clock, parts.replicas, &rates,
              &traffic, &event_room},
             options.subscriptions_max),
      subscribes(&router, &reads, &pushed, parts.claims, parts.replicas, &rates,
                 parts.clock),
      kept_queues(QueuePartsOf(this, options, parts, &pushed)),
      queues({&queue_table, &kept_queues, &router, &logs, parts.node_calls,
              &signer, parts.timers, parts.clock, options.limits}),
      queue_labels(&queue_table, &admin_router),
      direct_put_streams(&admin_router, &streams, &settings, &queue_table,
                         &channel_table, options.limits),
      kept_channels(DeliveryPartsOf(this, options, parts, &direct_put_streams)),
      channels(&channel_table, &tables, &admin_router, &logs, &gate,
               parts.clock, options.limits, options.channels),
      delivery_streams(DeliveryStreamPartsOf(this, options, parts)),
      channel_labels(&channel_table, &admin_router),
      outlet_check(&admin_router, &queues, &channels),
      resources(
          {&settings, &policies, &consumers, &queue_labels, &channel_labels}),
      inspection(
          InspectionPartsOf(this, options, parts, &authorizer, &channels)),
      followings(FollowingsFor(options.read_from, parts.replicas)) {}

}  // namespace trireme
