#include "server/operations/metrics_page.h"

#include <algorithm>
#include <map>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "server/access/authorizer.h"
#include "server/base/metrics/metric_text.h"
#include "server/base/metrics/process_metrics.h"
#include "server/base/metrics/stage_metrics.h"
#include "server/base/metrics/traffic_metrics.h"
#include "server/delivery/channels/channel_operations.h"
#include "server/delivery/channels/kept_channels.h"
#include "server/operations/health_metrics.h"
#include "server/queues/kept_queues.h"
#include "server/queues/queue_operations.h"
#include "server/streams/admin/size_limits.h"
#include "storage/base/shard_id.h"
#include "storage/catalog/catalog.h"

namespace trireme {
namespace {

using Kind = MetricText::Kind;

// One of what CloudWatch tells of Kinesis.
struct TrafficFamily {
  const char* name;
  // Of shards, where their stream has it on; see ShardMetrics.
  const char* shard_metric;
  bool is_of_readers;
  Kind kind;
  const char* help;
  double (*value)(const Traffic& traffic, absl::Time now);
};
constexpr TrafficFamily kTraffic[] = {
    {"incoming_bytes_total", "IncomingBytes", false, Kind::kCounter,
     "Bytes of data and partition keys put through this node (IncomingBytes in "
     "CloudWatch).",
     [](const Traffic& t, absl::Time) { return double(t.in.bytes); }},
    {"incoming_records_total", "IncomingRecords", false, Kind::kCounter,
     "Records put through this node (IncomingRecords in CloudWatch).",
     [](const Traffic& t, absl::Time) { return double(t.in.records); }},
    {"outgoing_bytes_total", "OutgoingBytes", true, Kind::kCounter,
     "Bytes of data and partition keys that this node sent to readers and "
     "subscribers (OutgoingBytes in CloudWatch).",
     [](const Traffic& t, absl::Time) { return double(t.out.bytes); }},
    {"outgoing_records_total", "OutgoingRecords", true, Kind::kCounter,
     "Records that this node sent to readers and subscribers (OutgoingRecords "
     "in CloudWatch).",
     [](const Traffic& t, absl::Time) { return double(t.out.records); }},
    {"write_throttled_records_total", "WriteProvisionedThroughputExceeded",
     false, Kind::kCounter,
     "Records throttled by a shard's write rate limit "
     "(WriteProvisionedThroughputExceeded in CloudWatch).",
     [](const Traffic& t, absl::Time) { return double(t.in.throttled); }},
    {"read_throttled_total", "ReadProvisionedThroughputExceeded", false,
     Kind::kCounter,
     "Reads throttled by a shard's read rate limit "
     "(ReadProvisionedThroughputExceeded in CloudWatch).",
     [](const Traffic& t, absl::Time) { return double(t.out.throttled); }},
    {"iterator_age_seconds", "IteratorAgeMilliseconds", true, Kind::kGauge,
     "Highest lag of a reader behind the newest record in the last one to two "
     "minutes, in seconds (IteratorAgeMilliseconds in CloudWatch).",
     [](const Traffic& t, absl::Time now) {
       return absl::ToDoubleSeconds(t.behind.At(now));
     }},
};

// What a stream, a shard or a consumer has had.
struct Counted {
  StreamPtr stream;
  MetricLabels labels;
  Traffic traffic;
};

void AddCompression(const std::vector<Counted>& streams, MetricText* text) {
  const auto add = [&](uint64_t Traffic::*bytes) {
    for (const Counted& stream : streams) {
      if (stream.traffic.compression_in == 0) continue;
      text->Add(stream.labels, static_cast<double>(stream.traffic.*bytes));
    }
  };
  text->Begin("trireme_stream_compression_input_bytes_total", Kind::kCounter,
              "Bytes that this node has compressed before encrypting them. By "
              "`stream` name.");
  add(&Traffic::compression_in);
  text->Begin("trireme_stream_compression_output_bytes_total", Kind::kCounter,
              "Size of those bytes after the compression. By `stream` name.");
  add(&Traffic::compression_out);
}

void AddTraffic(Broker& broker, absl::Time now, MetricText* text) {
  broker.ForgetDeletedTraffic();
  const TrafficMetrics::Counts counts = broker.traffic().Read();
  const auto add = [&](StreamId id, MetricLabels labels, const Traffic& traffic,
                       std::vector<Counted>* to) {
    StreamPtr stream = broker.catalog().Find(id);
    if (stream == nullptr) return;
    labels.insert(labels.begin(), {"stream", stream->name});
    to->push_back({std::move(stream), std::move(labels), traffic});
  };
  std::vector<Counted> streams;
  for (const auto& [id, traffic] : counts.streams) {
    add(id, {}, traffic, &streams);
  }
  std::vector<Counted> shards;
  for (const auto& [key, traffic] : counts.shards) {
    add(key.stream, {{"shard", ShardIdToString(key.shard)}}, traffic, &shards);
  }
  std::vector<Counted> consumers;
  for (const auto& [key, traffic] : counts.consumers) {
    add(key.first, {{"consumer", key.second}}, traffic, &consumers);
  }
  text->Begin(
      "trireme_stream_expired_skips_total", Kind::kCounter,
      "Reads through this node that passed over records which had expired or "
      "been trimmed before their reader got them. By `stream` name.");
  for (const Counted& stream : streams)
    text->Add(stream.labels, static_cast<double>(stream.traffic.out.skips));
  text->Begin(
      "trireme_stream_reused_numbers_total", Kind::kCounter,
      "Records put through this node that were not written, because their "
      "producer had used their number for another record. By `stream` name.");
  for (const Counted& stream : streams) {
    text->Add(stream.labels,
              static_cast<double>(stream.traffic.in.reused_numbers));
  }
  AddCompression(streams, text);
  for (const TrafficFamily& family : kTraffic) {
    text->Begin(absl::StrCat("trireme_stream_", family.name), family.kind,
                absl::StrCat(family.help, " By `stream` name."));
    for (const Counted& stream : streams) {
      text->Add(stream.labels, family.value(stream.traffic, now));
    }
    text->Begin(
        absl::StrCat("trireme_shard_", family.name), family.kind,
        absl::StrCat(family.help,
                     " By `stream` name and `shard` ID, only where "
                     "EnableEnhancedMonitoring has enabled this metric."));
    for (const Counted& shard : shards) {
      if (absl::c_linear_search(shard.stream->shard_metrics.Names(),
                                family.shard_metric)) {
        text->Add(shard.labels, family.value(shard.traffic, now));
      }
    }
    if (!family.is_of_readers) continue;
    text->Begin(
        absl::StrCat("trireme_consumer_", family.name), family.kind,
        absl::StrCat(family.help,
                     " By `stream` name and registered `consumer` name."));
    for (const Counted& consumer : consumers) {
      text->Add(consumer.labels, family.value(consumer.traffic, now));
    }
  }
}

void AddSizeLimits(Broker& broker, MetricText* text) {
  const Catalog& catalog = broker.catalog();
  std::vector<StreamPtr> limited = catalog.List("", catalog.stream_count());
  std::erase_if(
      limited, [](const StreamPtr& one) { return one->size_limit_bytes == 0; });
  text->Begin("trireme_stream_size_limit_bytes", Kind::kGauge,
              "Size limit of each `stream` that has one, in bytes.");
  for (const StreamPtr& stream : limited)
    text->Add({{"stream", stream->name}},
              static_cast<double>(stream->size_limit_bytes));
  text->Begin(
      "trireme_stream_size_bytes", Kind::kGauge,
      "Uncompressed size of each `stream` that has a size limit, in bytes. "
      "It is absent while this node cannot measure it.");
  for (const StreamPtr& stream : limited) {
    if (const auto bytes = broker.size_limits().SizeOf(stream->id))
      text->Add({{"stream", stream->name}}, static_cast<double>(*bytes));
  }
}

void AddCalls(const MetricSources& sources, MetricText* text) {
  const auto for_each = [&](auto tell) {
    for (const auto& [api, calls] :
         {std::pair("grpc", sources.grpc), std::pair("aws", sources.aws)}) {
      if (calls == nullptr) continue;
      calls->ForEach([&, api = api](const std::string& operation,
                                    const OperationMetrics& metrics) {
        if (metrics.times().total() == 0) return;  // Nobody calls it.
        tell(MetricLabels{{"api", api}, {"operation", operation}}, metrics);
      });
    }
  };
  text->Begin("trireme_call_seconds", Kind::kHistogram,
              "Latency of API calls, in seconds. `api` is grpc or aws, and "
              "`operation` is the name of the call.");
  for_each([&](const MetricLabels& labels, const OperationMetrics& metrics) {
    text->Add(labels, metrics.times());
  });
  text->Begin(
      "trireme_call_errors_total", Kind::kCounter,
      "API calls that failed. `api` is grpc or aws, `operation` is the name of "
      "the call, and `error` is the error that the client received.");
  for_each([&](MetricLabels labels, const OperationMetrics& metrics) {
    labels.emplace_back("error", "");
    for (const auto& [error, count] : metrics.errors()) {
      labels.back().second = error;
      text->Add(labels, double(count));
    }
  });
}

// What this node leads, and how far the others are behind there.
void AddReplicas(const ClusterStatus& status, MetricText* text) {
  std::map<NodeId, LogIndex> lags;
  double led = 0;
  double leaderless = 0;
  for (const GroupStatus& group : status.groups) {
    if (group.leader == NodeId()) ++leaderless;
    if (group.leader != status.answered_by) continue;
    ++led;
    for (const GroupStatus::Replica& replica : group.replicas) {
      if (replica.node == group.leader) continue;
      LogIndex& lag = lags[replica.node];
      lag = std::max(lag, group.commit_index -
                              std::min(group.commit_index, replica.match));
    }
  }
  text->Single("trireme_groups_led", Kind::kGauge,
               "Replication groups that this node leads.", led);
  text->Single("trireme_groups_without_leader", Kind::kGauge,
               "Replication groups for which this node knows of no leader.",
               leaderless);
  text->Begin(
      "trireme_replica_lag_entries", Kind::kGauge,
      "Highest replication lag of a follower in the groups that this node "
      "leads, in log entries. `node` and `zone` identify the follower.");
  for (const NodeStatus& node : status.nodes) {
    const auto lag = lags.find(node.report.node);
    if (lag == lags.end()) continue;
    text->Add(
        {{"node", node.report.node.ToString()}, {"zone", node.report.zone}},
        double(lag->second));
  }
  text->Begin("trireme_node_healthy", Kind::kGauge,
              "1 if a node is reachable and up to date, as seen from this "
              "node, and 0 otherwise. `node` and `zone` identify that node.");
  for (const NodeStatus& node : status.nodes) {
    text->Add(
        {{"node", node.report.node.ToString()}, {"zone", node.report.zone}},
        node.health == NodeHealth::kHealthy ? 1 : 0);
  }
}

void AddCells(const std::vector<CellStatus>& cells, MetricText* text) {
  text->Begin("trireme_cell_open_shards", Kind::kGauge,
              "Open shards in a cell. `cell` is its number, starting at 1.");
  for (const CellStatus& cell : cells)
    text->Add({{"cell", absl::StrCat(cell.cell)}}, cell.use.open_shards);
  text->Begin("trireme_cell_closed_logs", Kind::kGauge,
              "Read-only shard logs in a cell, left by shards that were closed "
              "or moved. `cell` is its number, starting at 1.");
  for (const CellStatus& cell : cells)
    text->Add({{"cell", absl::StrCat(cell.cell)}}, cell.use.closed_logs);
}

void AddQueueBacklogs(Broker& broker, MetricText* text) {
  std::map<std::string, v1::MeasuredBacklog> by_name;
  for (auto& [id, backlog] : broker.kept_queues().Backlogs()) {
    const std::string queue = broker.queues().NameOf(id);
    const bool is_unknown = backlog.is_lower_bound() &&
                            backlog.waiting() + backlog.in_flight() == 0;
    if (!queue.empty() && !is_unknown) by_name[queue] = std::move(backlog);
  }
  text->Begin("trireme_queue_backlog_records", Kind::kGauge,
              "Records that are waiting for delivery or redelivery, by "
              "`queue`. Counting stops at about 1,000,000. Only the node that "
              "owns the queue reports it.");
  for (const auto& [queue, backlog] : by_name)
    text->Add({{"queue", queue}}, static_cast<double>(backlog.waiting()));
  text->Begin("trireme_queue_oldest_record_age_seconds", Kind::kGauge,
              "Age of the oldest waiting or in-flight record, in seconds, by "
              "`queue`; 0 if there is none. Dead letters do not count.");
  for (const auto& [queue, backlog] : by_name) {
    text->Add({{"queue", queue}},
              static_cast<double>(backlog.oldest_age_ms()) / 1e3);
  }
}

// Of the queues that this node keeps for all.
void AddQueues(Broker& broker, MetricText* text) {
  AddQueueBacklogs(broker, text);
  text->Begin(
      "trireme_queue_records", Kind::kGauge,
      "Records that were received and not acknowledged, by `queue`. `state` is "
      "in_flight, again (waiting for redelivery) or dead (dead letters).");
  for (const auto& [id, counts] : broker.kept_queues().Counts()) {
    const std::string queue = broker.queues().NameOf(id);
    if (queue.empty()) continue;  // It has been deleted.
    text->Add({{"queue", queue}, {"state", "in_flight"}},
              double(counts.in_flight));
    text->Add({{"queue", queue}, {"state", "again"}},
              double(counts.to_give_again));
    text->Add({{"queue", queue}, {"state", "dead"}}, double(counts.dead));
  }
  text->Begin("trireme_queue_missed_records_total", Kind::kCounter,
              "Records that expired or were trimmed before a receiver "
              "acknowledged them, by `queue`. It is a lower bound.");
  for (const auto& [id, counts] : broker.kept_queues().Counts()) {
    const std::string queue = broker.queues().NameOf(id);
    if (!queue.empty())
      text->Add({{"queue", queue}}, static_cast<double>(counts.missed));
  }
  text->Begin("trireme_queue_unserved", Kind::kGauge,
              "1 for each `queue` that this node should serve but has failed "
              "to take over; absent otherwise.");
  for (const std::string& id : broker.kept_queues().Unserved()) {
    const std::string queue = broker.queues().NameOf(id);
    if (!queue.empty()) text->Add({{"queue", queue}}, 1);
  }
}

// Of the shards that this node delivers.
void AddChannels(Broker& broker, const ClusterStatus& status,
                 MetricText* text) {
  // A stale node cannot know that no record is waiting.
  const bool is_stale = absl::c_any_of(status.nodes, [&](const auto& node) {
    return node.report.node == status.answered_by &&
           std::ranges::any_of(node.report.groups, &GroupReport::is_stale);
  });
  const auto add_age = [&](const std::string& name, absl::Duration age) {
    if (!is_stale || age > absl::ZeroDuration())
      text->Add({{"channel", name}}, absl::ToDoubleSeconds(age));
  };
  std::map<std::string, DeliveryCounts> channels;
  for (const auto& [id, counts] : broker.kept_channels().CountsById()) {
    std::string name = broker.channels().NameOf(id);
    if (!name.empty()) channels[std::move(name)] = counts;
  }
  text->Begin("trireme_channel_waiting_seconds", Kind::kGauge,
              "Age of the oldest undelivered record in the shards that this "
              "node delivers, in seconds, by `channel`; absent while it is "
              "unknown.");
  for (const auto& [name, counts] : channels) add_age(name, counts.waiting);
  text->Begin("trireme_channel_behind_seconds", Kind::kGauge,
              "Time by which the oldest undelivered record exceeds the "
              "channel's freshness setting, in seconds, by `channel`; absent "
              "while it is unknown.");
  for (const auto& [name, counts] : channels) add_age(name, counts.behind);
  text->Begin("trireme_channel_failing", Kind::kGauge,
              "1 while an error keeps this node from delivering a `channel`, "
              "and 0 otherwise.");
  for (const auto& [name, counts] : channels)
    text->Add({{"channel", name}}, counts.is_failing ? 1 : 0);
  text->Begin("trireme_channel_records_total", Kind::kCounter,
              "Records that this node has handled, by `channel`. `outcome` is "
              "delivered, refused (rejected by the channel), expired (before "
              "delivery) or dropped (by a delivery stream's Lambda handler).");
  for (const auto& [name, counts] : channels) {
    for (const auto& [outcome, records] :
         {std::pair("delivered", counts.delivered),
          std::pair("refused", counts.rejected),
          std::pair("expired", counts.expired),
          std::pair("dropped", counts.dropped)}) {
      text->Add({{"channel", name}, {"outcome", outcome}},
                static_cast<double>(records));
    }
  }
}

void AddTables(const TableOperations& tables, MetricText* text) {
  const TableUsage usage = tables.Usage(TableBudget::kApplications);
  text->Begin("trireme_quota_used", Kind::kGauge,
              "Usage of a cluster-wide quota. `quota` is dynamodb_tables (a "
              "count), dynamodb_bytes or schema_bytes.");
  text->Add({{"quota", "dynamodb_tables"}}, usage.tables);
  text->Add({{"quota", "dynamodb_bytes"}}, double(usage.bytes));
  text->Add({{"quota", "schema_bytes"}},
            double(tables.Usage(TableBudget::kSchemas).bytes));
  text->Begin("trireme_quota_limit", Kind::kGauge,
              "Limit of a cluster-wide quota. `quota` is dynamodb_tables (a "
              "count), dynamodb_bytes or schema_bytes.");
  text->Add({{"quota", "dynamodb_tables"}}, tables.quota().tables_max);
  text->Add({{"quota", "dynamodb_bytes"}}, double(tables.quota().bytes_max));
  text->Add({{"quota", "schema_bytes"}}, double(kSchemaBytesMax));
}

void AddCredentials(const MetricSources& sources, const ClusterStatus& status,
                    MetricText* text) {
  text->Begin("trireme_certificate_expiry_timestamp_seconds", Kind::kGauge,
              "Expiry time of a certificate that this node uses, in Unix "
              "seconds. `certificate` is its key in the configuration, such as "
              "tls or peer_tls.ca.");
  for (const NodeStatus& node : status.nodes) {
    if (node.report.node != status.answered_by) continue;
    for (const CertificateReport& certificate : node.report.keys.certificates)
      text->Add({{"certificate", certificate.name}},
                double(absl::ToUnixSeconds(certificate.expires)));
  }
  const auto directory = sources.broker->authorizer().access().directory();
  const SecretCounts& secrets = directory->secret_counts();
  text->Begin("trireme_access_secrets", Kind::kGauge,
              "Stored secrets of access keys and roles. `state` is plain (not "
              "encrypted), wrapped (encrypted with a master key) or locked "
              "(this node lacks that master key).");
  text->Add({{"state", "plain"}}, double(secrets.plain));
  text->Add({{"state", "wrapped"}}, double(secrets.wrapped));
  text->Add({{"state", "locked"}}, double(secrets.locked));
  text->Begin("trireme_node_locked_secrets", Kind::kGauge,
              "Secrets of access keys and roles that a node cannot decrypt "
              "because it lacks their master key. `node` is its ID; every node "
              "reports this for all nodes.");
  for (const NodeStatus& node : status.nodes)
    text->Add({{"node", absl::StrCat(node.report.node.value())}},
              double(node.report.keys.locked_secrets));
  text->Begin("trireme_issuer_keys_failing", Kind::kGauge,
              "1 if the last attempt to load the public keys of an OpenID "
              "Connect `issuer` failed, and 0 otherwise.");
  if (sources.issuers == nullptr) return;
  for (const auto& [issuer, is_failing] : sources.issuers->Failures())
    text->Add({{"issuer", issuer}}, is_failing ? 1 : 0);
}

void AddNode(const ClusterStatus& status, MetricText* text) {
  for (const NodeStatus& node : status.nodes) {
    if (node.report.node != status.answered_by) continue;
    text->Begin("trireme_info", Kind::kGauge,
                "Always 1. The labels give this node's `version`, `node` ID "
                "and `zone`.");
    text->Add({{"version", node.report.version},
               {"node", node.report.node.ToString()},
               {"zone", node.report.zone}},
              1);
    text->Single("trireme_disk_free_bytes", Kind::kGauge,
                 "Free space for the data directory, in bytes, within the "
                 "`disk` limit if one is configured.",
                 double(node.report.disk_free_bytes));
    text->Single("trireme_disk_used_bytes", Kind::kGauge,
                 "Disk space used by this node's data, in bytes.",
                 double(node.report.disk_used_bytes));
    text->Single("trireme_disk_has_room", Kind::kGauge,
                 "1 if this node has enough free disk space to lead "
                 "replication groups, and 0 otherwise.",
                 node.has_room ? 1 : 0);
    text->Single("trireme_disk_reclaim_blocked_seconds", Kind::kGauge,
                 "Time for which this node has been unable to rewrite files to "
                 "free disk space, in seconds. Its log has the reason.",
                 absl::ToDoubleSeconds(node.report.reclaim_blocked));
    text->Begin("trireme_clock_offset_seconds", Kind::kGauge,
                "Time by which this node's clock is ahead of the cluster's "
                "time, in seconds.");
    if (node.clock_offset)
      text->Add({}, absl::ToDoubleSeconds(*node.clock_offset));
  }
  text->Single("trireme_streams", Kind::kGauge,
               "Number of streams in the cluster.",
               double(status.stream_count));
  text->Single("trireme_open_shards", Kind::kGauge,
               "Number of open shards in the cluster.",
               double(status.open_shard_count));
  text->Single("trireme_last_backup_timestamp_seconds", Kind::kGauge,
               "Time when the last successful backup of this cluster finished, "
               "in Unix seconds; 0 if there is none.",
               status.last_backup.has_value()
                   ? double(absl::ToUnixSeconds(status.last_backup->finished))
                   : 0);
}

void AddExpiryDelay(const ExpiryTime& now, MetricText* text) {
  constexpr absl::Duration kDay = absl::Hours(24);
  text->Single(
      "trireme_expiry_delay_seconds", Kind::kGauge,
      "How much later than their arrival times imply the records of a "
      "stream with a retention of 24 hours expire, in seconds. It is "
      "above 0 after a jump of the clocks or a downtime.",
      absl::ToDoubleSeconds(now.now() - kDay - now.Before(kDay).now()));
}

void AddLoad(const MetricSources& sources, MetricText* text) {
  const BrokerLoad load = sources.broker->load();
  text->Begin("trireme_waiting_calls", Kind::kGauge,
              "Calls in flight on this node. `kind` is puts or reads.");
  text->Add({{"kind", "puts"}}, double(load.put_calls));
  text->Add({{"kind", "reads"}}, double(load.read_calls));
  text->Begin(
      "trireme_waiting_bytes", Kind::kGauge,
      "Memory held by calls in flight, in bytes. `kind` is puts, reads or "
      "events (for subscribers).");
  text->Add({{"kind", "puts"}}, double(load.put_bytes));
  text->Add({{"kind", "reads"}}, double(load.read_bytes));
  text->Add({{"kind", "events"}}, double(load.event_bytes));
  text->Single("trireme_memory_limit_bytes", Kind::kGauge,
               "The value of `memory`, as configured or by default, in bytes.",
               static_cast<double>(sources.broker->memory_bytes()));
  text->Single("trireme_background_memory_bytes", Kind::kGauge,
               "Memory that is granted to deliveries, their Parquet writers "
               "and searches, in bytes.",
               double(load.background_bytes));
  text->Single("trireme_background_memory_waiting", Kind::kGauge,
               "Batches of channels and searches that are waiting for memory.",
               double(load.background_waiting));
  text->Single("trireme_subscriptions", Kind::kGauge,
               "Open subscriptions on this node.", double(load.subscriptions));
  text->Single("trireme_subscribers_evicted_total", Kind::kCounter,
               "Subscriptions that were closed because they had stopped "
               "reading while others needed their memory.",
               double(load.subscribers_evicted));
  text->Single("trireme_reads_blocked_by_lag_total", Kind::kCounter,
               "Reads that had to wait because this node had not replicated "
               "their records yet.",
               double(load.reads_not_here_yet));
  text->Single("trireme_read_gaps_total", Kind::kCounter,
               "Reads that failed because a replica lacked unexpired records. "
               "If it is not 0, run `trireme cluster verify`.",
               double(load.read_gaps));
  text->Single("trireme_data_keys_without_master_key", Kind::kGauge,
               "Data keys of encrypted streams that this node cannot decrypt "
               "because it lacks their master key. Updated every 30 seconds.",
               double(sources.data_keys->closed_count()));
  text->Begin("trireme_log_write_seconds", Kind::kHistogram,
              "Latency of writes to this node's replication log, including "
              "fsync, in seconds.");
  text->Add({}, sources.log->times.Read());
  text->Single("trireme_log_entries_total", Kind::kCounter,
               "Entries written to this node's replication log.",
               double(sources.log->entries.load()));
  text->Single("trireme_log_bytes_total", Kind::kCounter,
               "Payload bytes written to this node's replication log.",
               double(sources.log->bytes.load()));
}

}  // namespace

std::string RenderMetrics(const MetricSources& sources, absl::Time now) {
  MetricText text;
  const ClusterStatus status = sources.broker->DescribeCluster();
  AddNode(status, &text);
  AddLoad(sources, &text);
  AddReplicas(status, &text);
  AddTables(sources.broker->tables(), &text);
  AddCredentials(sources, status, &text);
  AddCells(DescribePlacement(sources.broker->catalog()).cells, &text);
  AddCalls(sources, &text);
  AddTraffic(*sources.broker, now, &text);
  AddSizeLimits(*sources.broker, &text);
  const auto measured = sources.history->newest();
  AddProblemMetrics(status, measured->lags, sources.broker->clock()->WallNow(),
                    &text);
  AddLagMetrics(status, measured->lags, sources.broker->catalog(), &text);
  AddExpiryDelay(sources.broker->clock()->ExpiryNow(), &text);
  AddTierMetrics(status, &text);
  AddQueues(*sources.broker, &text);
  AddChannels(*sources.broker, status, &text);
  if (sources.clients != nullptr) sources.clients->WriteTo(&text);
  AddStageMetrics(sources.crew, &text);
  AddProcessMetrics(&text);
  return text.Take();
}

}  // namespace trireme
