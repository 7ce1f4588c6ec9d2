// The settings of a GroupLoop and of the classes that it owns.
#ifndef TRIREME_REPLICATION_GROUP_LOOP_OPTIONS_H_
#define TRIREME_REPLICATION_GROUP_LOOP_OPTIONS_H_

#include <cstdint>
#include <functional>
#include <optional>
#include <vector>

#include "absl/time/time.h"
#include "replication/entry_packer.h"
#include "replication/shard_rates.h"
#include "storage/catalog/account_settings.h"

namespace trireme {

struct GroupLoopOptions {
  NodeId self;
  std::vector<NodeId> nodes;  // That formed the cluster, one a zone, ascending.
  // Of a node that came later: its own cell, self included, ascending.
  std::vector<NodeId> cell = {};
  uint64_t incarnation = 0;  // Of this node's disk.
  // With which the cluster was formed, the meta group included.
  uint32_t group_count = 9;
  std::vector<AddedGroups> added_groups;  // As the state has them.
  // Differs with each start: numbers of questions begin there, so that the
  // answer to a question of an earlier life is not taken for one of this.
  uint64_t seed = 0;
  bool recovering = false;  // The disk is new, or its log was damaged.

  absl::Duration tick = absl::Milliseconds(50);
  int election_ticks = 12;
  int heartbeat_ticks = 3;
  // How long entries gather for a follower that a majority does without: the
  // most that a put loses when the other follower stalls.
  absl::Duration spare_wait = absl::Milliseconds(5);
  // With this many proposals in flight, a new one does not wake the loop. It
  // waits for the next log write or peer message, and `gather_wait` at most.
  size_t gather_proposals_min = 8;
  absl::Duration gather_wait = absl::Milliseconds(1);
  // How often leaders are moved to where they belong.
  absl::Duration balance_period = absl::Seconds(2);
  absl::Duration report_period = absl::Seconds(1);
  // How often each replica checks that it is up to date (Freshness).
  absl::Duration probe_period = absl::Milliseconds(500);
  // How often a group's leader is logged, at most, when it changes.
  absl::Duration leader_log_period = absl::Seconds(1);
  // Others of the process's nodes log theirs.
  bool log_own_leaderships_only = false;
  // A log that has been idle for so long gets a mark, which proves that what
  // precedes it was synced (segment_log.h).
  absl::Duration mark_idle_log_after = absl::Seconds(1);

  // Entries are packed up to this size; a larger record goes alone.
  uint64_t entry_bytes_max = 1u << 20;
  // What one write of the log holds, about: what is proposed beyond it waits
  // for the next.
  uint64_t batch_bytes_max = 8u << 20;
  // Proposals are refused beyond this much waiting in the inbox and the groups,
  // and beyond a shard's part of it.
  uint64_t waiting_bytes_max = 64u << 20;
  uint64_t apply_bytes_max = 64u << 20;  // Handed to the applier at a time.
  // Of a group: what it has proposed and not committed yet, and what is on its
  // way to one follower without an answer.
  uint64_t uncommitted_bytes_max = 64u << 20;
  uint64_t inflight_bytes_max = 16u << 20;
  uint64_t cached_payload_bytes = 96u << 20;  // Of all groups, in memory.
  // Applied entries kept in the log for replicas that are behind: a fair share
  // for each group, none older than so many bytes of the log's files.
  uint64_t log_bytes_kept = 256u << 20;
  // Puts are refused when less is free on the disk.
  uint64_t disk_free_bytes_min = 256u << 20;
  // How fast shards take records. None: as fast as they come.
  std::optional<PutLimits> put_limits;
  PackingOptions packing;
  // While the node is busy, they call back the independent proposals. They must
  // stop before the loop is destroyed. Null: the loop and the applier do.
  Workers* responders = nullptr;
  // Rejects a command that would stop every replica once it was committed.
  absl::Status (*check_command)(absl::string_view) = nullptr;
  // The level that this replica has applied. Null: it is not checked.
  std::function<uint32_t()> format_level = nullptr;
};

}  // namespace trireme

#endif  // TRIREME_REPLICATION_GROUP_LOOP_OPTIONS_H_
