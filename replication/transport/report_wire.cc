#include "replication/transport/report_wire.h"

#include <algorithm>

#include "proto/common/text/utf8.h"

namespace trireme {
namespace {

void EncodeGroupReport(const GroupReport& group, v1::GroupReport* encoded) {
  encoded->set_group(group.group.value());
  encoded->set_leader(group.leader.value());
  encoded->set_term(group.term);
  encoded->set_commit_index(group.commit_index);
  encoded->set_applied_index(group.applied_index);
  encoded->set_recovering(group.recovering);
  encoded->set_leads(group.leads);
  encoded->set_handed_over(group.is_handed_over);
  for (const GroupReport::Peer& peer : group.peers) {
    v1::PeerProgress* const progress = encoded->add_peers();
    progress->set_node(peer.node.value());
    progress->set_match(peer.match);
    progress->set_recovering(peer.recovering);
  }
  if (group.staleness.has_value())
    encoded->set_staleness_ms(absl::ToInt64Milliseconds(*group.staleness));
}

GroupReport DecodeGroupReport(const v1::GroupReport& encoded) {
  GroupReport group;
  group.group = GroupId(encoded.group());
  group.leader = NodeId(encoded.leader());
  group.term = encoded.term();
  group.commit_index = encoded.commit_index();
  group.applied_index = encoded.applied_index();
  group.recovering = encoded.recovering();
  group.leads = encoded.leads();
  group.is_handed_over = encoded.handed_over();
  for (const v1::PeerProgress& peer : encoded.peers()) {
    group.peers.push_back(
        {NodeId(peer.node()), peer.match(), peer.recovering()});
  }
  if (encoded.has_staleness_ms()) {
    group.staleness = encoded.staleness_ms() == INT64_MAX
                          ? absl::InfiniteDuration()
                          : absl::Milliseconds(encoded.staleness_ms());
  }
  return group;
}

void EncodeTierReport(const TierReport& tier, v1::TierReport* encoded) {
  encoded->set_marker(tier.marker);
  if (tier.upload_lag.has_value())
    encoded->set_upload_lag_ms(absl::ToInt64Milliseconds(*tier.upload_lag));
  encoded->set_error(ToUtf8(tier.error));
  encoded->set_failing_ms(absl::ToInt64Milliseconds(tier.failing));
  encoded->set_unreadable(ToUtf8(tier.unreadable));
  encoded->set_objects(tier.objects);
  encoded->set_stored_bytes(tier.stored_bytes);
}

TierReport DecodeTierReport(const v1::TierReport& encoded) {
  TierReport tier;
  tier.marker = encoded.marker();
  if (encoded.has_upload_lag_ms())
    tier.upload_lag = absl::Milliseconds(encoded.upload_lag_ms());
  tier.error = encoded.error();
  tier.failing = absl::Milliseconds(encoded.failing_ms());
  tier.unreadable = encoded.unreadable();
  tier.objects = encoded.objects();
  tier.stored_bytes = encoded.stored_bytes();
  return tier;
}

void EncodeTimeReport(const TimeReport& time, v1::TimeReport* encoded) {
  encoded->set_now_ms(time.now_ms);
  encoded->set_is_steady(time.is_steady);
  encoded->set_confirmed_ms(time.confirmed_ms);
  for (const TimeSpan& span : time.skipped.spans()) {
    encoded->add_skipped_ms(span.from_ms);
    encoded->add_skipped_ms(span.until_ms);
  }
}

TimeReport DecodeTimeReport(const v1::TimeReport& encoded) {
  TimeReport time{encoded.now_ms(), encoded.is_steady(),
                  std::max<int64_t>(encoded.confirmed_ms(), 0)};
  for (int i = 0; i + 1 < encoded.skipped_ms_size(); i += 2)
    time.skipped.Add({encoded.skipped_ms(i), encoded.skipped_ms(i + 1)});
  return time;
}

}  // namespace

void EncodeReport(const NodeReport& report, v1::NodeReport* wire) {
  wire->set_node(report.node.value());
  wire->set_zone(report.zone);
  wire->set_client_address(report.client_address);
  wire->set_version(report.version);
  wire->set_reads_encrypted(true);
  wire->set_incarnation(report.incarnation);
  wire->set_uptime_ms(absl::ToInt64Milliseconds(report.uptime));
  wire->set_disk_free_bytes(report.disk_free_bytes);
  wire->set_disk_used_bytes(report.disk_used_bytes);
  wire->set_log_write_us(absl::ToInt64Microseconds(report.log_write_time));
  wire->set_draining(report.draining);
  wire->set_format_level(report.format_level);
  wire->set_master_key_id(report.keys.master_key_id);
  wire->set_locked_secrets(report.keys.locked_secrets);
  wire->set_locked_data_keys(report.keys.locked_data_keys);
  wire->set_rejects_producers_of(report.rejects_producers_of);
  wire->set_reclaim_blocked_ms(
      absl::ToInt64Milliseconds(report.reclaim_blocked));
  wire->set_log_write_pending_ms(
      absl::ToInt64Milliseconds(report.log_write_pending));
  wire->set_repair_obstacle(ToUtf8(report.repair.obstacle));
  wire->set_repair_request(report.repair.request);
  wire->set_repair_consent(report.repair.consent);
  if (report.tier) EncodeTierReport(*report.tier, wire->mutable_tier());
  if (report.time) EncodeTimeReport(*report.time, wire->mutable_time());
  for (const QueueReport& queue : report.queues) {
    v1::QueueReport* const encoded = wire->add_queues();
    encoded->set_id(queue.id);
    encoded->set_records(queue.records);
    encoded->set_oldest_age_ms(queue.oldest_age_ms);
    encoded->set_is_lower_bound(queue.is_lower_bound);
    encoded->set_has_workers(queue.has_workers);
    encoded->set_has_missed(queue.has_missed);
  }
  for (const CertificateReport& certificate : report.keys.certificates) {
    v1::CertificateReport* const encoded = wire->add_certificates();
    encoded->set_name(certificate.name);
    encoded->set_expires_s(absl::ToUnixSeconds(certificate.expires));
  }
  for (const GroupReport& group : report.groups)
    EncodeGroupReport(group, wire->add_groups());
  for (const LostPeer& lost : report.lost_peers) {
    v1::LostPeer* const encoded = wire->add_lost_peers();
    encoded->set_node(lost.node.value());
    encoded->set_why(ToUtf8(lost.why));
  }
  for (const ReaderReport& reader : report.readers) {
    v1::ReaderReport* const encoded = wire->add_readers();
    encoded->set_stream(reader.stream.value());
    encoded->set_consumer(reader.consumer);
    encoded->set_millis_behind(reader.millis_behind);
  }
  for (const WaitingNode& waiting : report.waiting_nodes) {
    v1::WaitingNode* const encoded = wire->add_waiting_nodes();
    encoded->set_node(waiting.node.value());
    encoded->set_zone(waiting.zone);
    encoded->set_address(waiting.peer_address);
    encoded->set_incarnation(waiting.incarnation);
  }
  for (const MovedNode& moved : report.moved_nodes) {
    v1::MovedNode* const encoded = wire->add_moved_nodes();
    encoded->set_node(moved.node.value());
    encoded->set_address(moved.address);
    encoded->set_version(moved.version);
  }
}

NodeReport DecodeReport(const v1::NodeReport& wire) {
  NodeReport report;
  report.node = NodeId(wire.node());
  report.zone = wire.zone();
  report.client_address = wire.client_address();
  report.version = wire.version();
  report.incarnation = wire.incarnation();
  report.uptime = absl::Milliseconds(wire.uptime_ms());
  report.disk_free_bytes = wire.disk_free_bytes();
  report.disk_used_bytes = wire.disk_used_bytes();
  report.log_write_time = absl::Microseconds(wire.log_write_us());
  report.draining = wire.draining();
  report.format_level = wire.format_level();
  report.keys.master_key_id = wire.master_key_id();
  report.keys.locked_secrets = wire.locked_secrets();
  report.keys.locked_data_keys = wire.locked_data_keys();
  report.rejects_producers_of = wire.rejects_producers_of();
  report.reclaim_blocked = absl::Milliseconds(wire.reclaim_blocked_ms());
  report.log_write_pending = absl::Milliseconds(wire.log_write_pending_ms());
  report.repair = {wire.repair_obstacle(), wire.repair_request(),
                   wire.repair_consent()};
  if (wire.has_tier()) report.tier = DecodeTierReport(wire.tier());
  if (wire.has_time()) report.time = DecodeTimeReport(wire.time());
  for (const v1::QueueReport& queue : wire.queues()) {
    report.queues.push_back({queue.id(), queue.records(), queue.oldest_age_ms(),
                             queue.is_lower_bound(), queue.has_workers(),
                             queue.has_missed()});
  }
  for (const v1::CertificateReport& certificate : wire.certificates()) {
    report.keys.certificates.push_back(
        {certificate.name(), absl::FromUnixSeconds(certificate.expires_s())});
  }
  for (const v1::GroupReport& encoded : wire.groups())
    report.groups.push_back(DecodeGroupReport(encoded));
  for (const v1::LostPeer& lost : wire.lost_peers()) {
    report.lost_peers.push_back({NodeId(lost.node()), lost.why()});
  }
  for (const v1::ReaderReport& reader : wire.readers()) {
    report.readers.push_back(
        {StreamId(reader.stream()), reader.consumer(), reader.millis_behind()});
  }
  for (const v1::WaitingNode& waiting : wire.waiting_nodes()) {
    report.waiting_nodes.push_back({NodeId(waiting.node()), waiting.zone(),
                                    waiting.address(), waiting.incarnation()});
  }
  for (const v1::MovedNode& moved : wire.moved_nodes()) {
    report.moved_nodes.push_back(
        {NodeId(moved.node()), moved.address(), moved.version()});
  }
  return report;
}

}  // namespace trireme
