// What a node knows of itself and its groups; sent to its peers about once a
// second, so that every node can show the whole cluster.
#ifndef TRIREME_REPLICATION_NODE_REPORT_H_
#define TRIREME_REPLICATION_NODE_REPORT_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/time/time.h"
#include "storage/base/expiry_time.h"
#include "storage/base/ids.h"

namespace trireme {

// A replica is stale if it is not known to have everything that was
// acknowledged this long ago. An election takes less.
inline constexpr absl::Duration kStalenessMax = absl::Seconds(3);

struct GroupReport {
  struct Peer {
    NodeId node;
    LogIndex match = 0;  // Entries the leader knows to be on its disk.
    bool recovering = false;
  };
  GroupId group;
  NodeId leader;  // Value 0: not known.
  Term term = 0;
  LogIndex commit_index = 0;
  LogIndex applied_index = 0;
  bool leads = false;
  bool recovering = false;
  std::vector<Peer> peers;  // Of a leader: all replicas, itself included.
  // Of a leader whose cell leaves: nodes of the first cell alone have it now.
  bool is_handed_over = false;
  // See Freshness. It is absent for a replica that its node does not read from
  // because it is being handed over.
  std::optional<absl::Duration> staleness = std::nullopt;

  bool is_stale() const { return staleness > kStalenessMax; }
};

// A peer that a node has no connection to.
struct LostPeer {
  NodeId node;
  std::string why;  // For people.
};

// How far those that read a stream from a node were behind of late.
struct ReaderReport {
  StreamId stream;
  std::string consumer;  // A registered one; empty: any reader.
  int64_t millis_behind = 0;
};

// The backlog of a queue that the node owns.
struct QueueReport {
  std::string id;
  uint64_t records = 0;  // Waiting or in flight.
  int64_t oldest_age_ms = 0;
  bool is_lower_bound = false;
  bool has_workers = false;
  bool has_missed = false;  // Records, within the last hour.
};

// See RepairTurn.
struct RepairReport {
  // Why the corrupt store is not replaced yet. Empty: it is not corrupt.
  std::string obstacle;
  uint64_t request = 0;  // 0: none.
  uint64_t consent = 0;  // The request of a peer.
};

// Wants to be taken into the cluster, in a new cell.
struct WaitingNode {
  NodeId node;
  std::string zone;
  std::string peer_address;  // HOST:PORT for other nodes.
  uint64_t incarnation = 0;

  friend bool operator==(const WaitingNode&, const WaitingNode&) = default;
};

// The address that `cluster replace` gave a node.
struct MovedNode {
  NodeId node;
  std::string address;
  LogIndex version = 0;  // The meta group's entry that last changed its row.
};

struct CertificateReport {
  std::string name;  // Its key in the configuration, such as "peer_tls.ca".
  absl::Time expires;
};

// The keys and certificates that a node has loaded.
struct KeyReport {
  std::string master_key_id;  // Of the current one. Empty: it has none.
  std::vector<CertificateReport> certificates;
  uint64_t locked_secrets = 0;  // Access secrets whose master key it lacks.
  uint64_t locked_data_keys = 0;  // The same of encrypted streams.
};

// See Tiering.
struct TierReport {
  std::string marker;  // See TierStore. Empty: it has not been read.
  // For how long the oldest upload has been due. Nothing: not measured yet.
  std::optional<absl::Duration> upload_lag;
  std::string error;       // Of an upload, a sweep or a check. Empty: none.
  absl::Duration failing;  // For how long that has been failing.
  std::string unreadable;  // Why some records cannot be read. Empty: none.
  // Of the groups that the node has.
  uint64_t objects = 0;
  uint64_t stored_bytes = 0;
  uint64_t downloads = 0;  // Since its start. It is not sent to other nodes.
};

// See SteadyTime. Its times are in Unix milliseconds.
struct TimeReport {
  int64_t now_ms = 0;  // The cluster's time.
  bool is_steady = false;
  // The time before this has elapsed, unless it is in `skipped`.
  int64_t confirmed_ms = 0;
  SkippedTime skipped;
};

struct NodeReport {
  NodeId node;
  std::string zone;
  std::string client_address;  // HOST:PORT where clients reach it.
  std::string version;
  uint64_t incarnation = 0;      // Of its disk.
  absl::Duration uptime;
  uint64_t disk_free_bytes = 0;
  uint64_t disk_used_bytes = 0;
  absl::Duration log_write_time;    // Of one batch, of late.
  bool draining = false;            // About to stop: it is to lead nothing.
  std::vector<GroupReport> groups;  // By group id.
  std::vector<LostPeer> lost_peers;
  std::vector<ReaderReport> readers;
  std::vector<WaitingNode> waiting_nodes;  // That asked it lately.
  uint32_t format_level = 0;  // That it reads; 0 up to release 0.2.
  KeyReport keys;
  // A node that lacks these addresses may be unable to reach the meta group's
  // leader, so it cannot wait to read them in the meta group.
  std::vector<MovedNode> moved_nodes;
  // For how long it has been unable to free disk space.
  absl::Duration reclaim_blocked;
  // A stream that has recently had too many producers for a put. Empty: none.
  std::string rejects_producers_of;
  // For how long the current write of its log has been running.
  absl::Duration log_write_pending;
  std::vector<QueueReport> queues;
  RepairReport repair;
  std::optional<TierReport> tier;
  // Only in the reports that nodes send. Release 0.4 has none.
  std::optional<TimeReport> time;
};

// A node that was not heard of for longer counts as gone: three reports in a
// row are missed then.
inline constexpr absl::Duration kSilenceMax = absl::Seconds(3);

// A report and its age; age 0 for the node that was asked.
struct KnownNode {
  NodeReport report;
  absl::Duration age;
  bool has_room = true;  // On its disk, to lead groups.
  // How far its clock is ahead of the cluster's time.
  std::optional<absl::Duration> clock_offset = std::nullopt;
};

// Whether `self` has no connection to the node: that shows before the node has
// been silent for long.
inline bool HasLost(NodeId self, const std::vector<KnownNode>& nodes,
                    NodeId node) {
  return absl::c_any_of(nodes, [&](const KnownNode& known) {
    return known.report.node == self &&
           absl::c_any_of(
               known.report.lost_peers,
               [node](const LostPeer& lost) { return lost.node == node; });
  });
}

}  // namespace trireme

#endif  // TRIREME_REPLICATION_NODE_REPORT_H_
