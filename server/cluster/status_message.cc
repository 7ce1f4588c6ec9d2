#include "server/cluster/status_message.h"

#include "proto/cluster_problems.h"
#include "proto/common/text/utf8.h"
#include "storage/base/shard_id.h"

namespace trireme {
namespace {

v1::NodeHealth EncodeStatus(NodeHealth health) {
  switch (health) {
    case NodeHealth::kHealthy:
      return v1::HEALTHY;
    case NodeHealth::kCatchingUp:
      return v1::CATCHING_UP;
    case NodeHealth::kUnreachable:
      return v1::UNREACHABLE;
  }
  return v1::NODE_HEALTH_UNSPECIFIED;
}

void EncodeStatus(const TierReport& tier, v1::TierStatus* message) {
  if (tier.upload_lag.has_value())
    message->set_upload_lag_ms(absl::ToInt64Milliseconds(*tier.upload_lag));
  message->set_error(ToUtf8(tier.error));
  message->set_failing_ms(absl::ToInt64Milliseconds(tier.failing));
  message->set_unreadable(ToUtf8(tier.unreadable));
  message->set_object_count(tier.objects);
  message->set_stored_bytes(tier.stored_bytes);
}

void EncodeStatus(const NodeStatus& node, v1::NodeStatus* message) {
  message->set_node_id(node.report.node.value());
  message->set_zone(node.report.zone);
  message->set_address(node.report.client_address);
  message->set_health(EncodeStatus(node.health));
  message->set_last_report_age_ms(absl::ToInt64Milliseconds(node.age));
  message->set_uptime_ms(absl::ToInt64Milliseconds(node.report.uptime));
  message->set_disk_free_bytes(node.report.disk_free_bytes);
  message->set_disk_used_bytes(node.report.disk_used_bytes);
  message->set_groups_led(node.groups_led);
  message->set_version(node.report.version);
  message->set_disk_full(!node.has_room);
  message->set_drained(node.is_drained);
  message->set_cell(node.cell);
  if (node.clock_offset.has_value())
    message->set_clock_offset_ms(absl::ToInt64Milliseconds(*node.clock_offset));
  message->set_locked_secret_count(node.report.keys.locked_secrets);
  message->set_locked_data_key_count(node.report.keys.locked_data_keys);
  message->set_stale_replica_count(node.stale_replicas);
  message->set_log_write_pending_ms(
      absl::ToInt64Milliseconds(node.report.log_write_pending));
  message->set_repair_obstacle(ToUtf8(node.report.repair.obstacle));
  message->set_rejects_producers_of(node.report.rejects_producers_of);
  message->set_reclaim_blocked_ms(
      absl::ToInt64Milliseconds(node.report.reclaim_blocked));
  if (node.report.tier)
    EncodeStatus(*node.report.tier, message->mutable_tier());
  for (const CertificateReport& certificate : node.report.keys.certificates) {
    v1::CertificateStatus& added = *message->add_certificates();
    added.set_name(certificate.name);
    added.set_expires_ms(absl::ToUnixMillis(certificate.expires));
  }
  for (const LostPeer& lost : node.report.lost_peers) {
    v1::UnreachablePeer& added = *message->add_unreachable_peers();
    added.set_node_id(lost.node.value());
    added.set_why(ToUtf8(lost.why));
  }
}

void EncodeStatus(const GroupStatus& group, v1::GroupStatus* message) {
  message->set_group_id(group.group.value());
  message->set_leader(group.leader.value());
  message->set_term(group.term);
  message->set_commit_index(group.commit_index);
  for (const GroupStatus::Replica& replica : group.replicas) {
    v1::ReplicaStatus& added = *message->add_replicas();
    added.set_node_id(replica.node.value());
    added.set_match_index(replica.match);
    added.set_recovering(replica.recovering);
  }
}

void EncodeStatus(const ClusterStatus& status,
                  v1::GetClusterStatusResponse* message) {
  message->set_cluster_name(status.name);
  message->set_cluster_id(status.id);
  message->set_answered_by(status.answered_by.value());
  for (const NodeStatus& node : status.nodes) {
    EncodeStatus(node, message->add_nodes());
  }
  for (const GroupStatus& group : status.groups) {
    EncodeStatus(group, message->add_groups());
  }
  for (const WaitingNode& waiting : status.waiting_nodes) {
    v1::WaitingNodeStatus& added = *message->add_waiting_nodes();
    added.set_node_id(waiting.node.value());
    added.set_zone(waiting.zone);
    added.set_peer_address(waiting.peer_address);
  }
  message->set_stream_count(static_cast<int32_t>(status.stream_count));
  message->set_open_shard_count(static_cast<int64_t>(status.open_shard_count));
  message->set_lets_strangers_in(status.lets_strangers_in);
  for (const std::string& name : status.unprotected_streams)
    message->add_unprotected_streams(name);
  for (const StalledWorker& worker : status.stalled_workers) {
    v1::StalledWorker& added = *message->add_stalled_workers();
    added.set_stream_name(worker.stream);
    added.set_group_name(worker.group);
    added.set_worker_id(worker.worker);
    added.set_shard_id(ShardIdToString(worker.shard));
    added.set_stalled_ms(worker.stalled_ms);
  }
  if (!status.last_backup.has_value()) return;
  v1::LastBackup& backup = *message->mutable_last_backup();
  backup.set_run_name(status.last_backup->run_name);
  backup.set_finished_ms(absl::ToUnixMillis(status.last_backup->finished));
}

}  // namespace

v1::GetClusterStatusResponse StatusMessage(const ClusterStatus& status,
                                           absl::Time now) {
  v1::GetClusterStatusResponse message;
  EncodeStatus(status, &message);
  *message.mutable_problems() = FindProblems(message, now);
  return message;
}

}  // namespace trireme
