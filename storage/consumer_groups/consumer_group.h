// A consumer group shares a stream's shards among its workers by leases
// (docs/internals/decisions/0010): what the meta group knows of one.
#ifndef TRIREME_STORAGE_CONSUMER_GROUPS_CONSUMER_GROUP_H_
#define TRIREME_STORAGE_CONSUMER_GROUPS_CONSUMER_GROUP_H_

#include <compare>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/string_view.h"
#include "storage/base/ids.h"

namespace trireme {

// The log index of the meta group's entry that made it.
using GroupNumber = uint64_t;
// That of the entry by which the worker joined. 0 names none.
using WorkerNumber = uint64_t;

struct ConsumerGroupId {
  StreamId stream;
  GroupNumber number = 0;

  friend auto operator<=>(const ConsumerGroupId&,
                          const ConsumerGroupId&) = default;
};

// How far a shard is read. Written to disk; never renumber. In this order:
// those from which nothing is read yet are all before the first record.
enum class LeasePositionKind : uint8_t {
  kTrimHorizon = 0,
  kLatest = 1,
  kAtTimestamp = 2,
  kSequenceNumber = 3,
  kShardEnd = 4,
};
struct LeasePosition {
  LeasePositionKind kind = LeasePositionKind::kTrimHorizon;
  int64_t timestamp_ms = 0;   // Of kAtTimestamp; Unix.
  Counter counter = 0;        // Of kSequenceNumber: the last record read,
  uint64_t sub_sequence = 0;  // the last one read within it,
  uint64_t record_s = 0;      // and when it arrived, Unix.
  // Of a start, since format level 4: the group expects every record that
  // arrived at or after this time. `counter` is then the position of the first.
  int64_t expected_from_ms = 0;

  bool at_end() const { return kind == LeasePositionKind::kShardEnd; }
  // Whether less is read than at `other`. A start, from which nothing is read
  // yet, is behind all but itself.
  bool IsBehind(const LeasePosition& other) const;
  friend bool operator==(const LeasePosition&, const LeasePosition&) = default;
};

// It is after those of all user records of an aggregated record.
inline constexpr uint64_t kWholeRecordSubSequence = 1U << 20U;

// A checkpoint that covers all records before `next`, and no others.
LeasePosition CheckpointBefore(Counter next);
// Whether it is a sequence number that covers every user record of its counter.
bool CoversWholeRecord(const LeasePosition& position);
// Whether a group at `checkpoint` has processed all of that record.
bool HasPassed(const LeasePosition& checkpoint, const LeasePosition& record);

struct PendingCheckpoint {
  LeasePosition position;
  std::string state;  // The worker's own.

  friend bool operator==(const PendingCheckpoint&,
                         const PendingCheckpoint&) = default;
};

struct Lease {
  WorkerNumber owner = 0;
  // The index of the entry by which it got its owner, or lost it. A checkpoint
  // that names an older one is refused.
  uint64_t counter = 0;
  WorkerNumber next_owner = 0;  // While it is to be handed off.
  LeasePosition checkpoint;
  std::optional<PendingCheckpoint> pending;
  uint32_t owner_switches = 0;  // Since the last checkpoint.
  uint64_t bytes_per_second = 0;
  // The records after the checkpoint that the group leaves out. A sub-sequence
  // of kWholeRecordSubSequence stands for all of an aggregated record.
  std::vector<LeasePosition> skips = {};

  friend bool operator==(const Lease&, const Lease&) = default;
};

// The user or role behind a call (docs/reference/policies.md#consumer-groups).
struct GroupUser {
  std::string name;
  // Unix. It distinguishes a later user of the same name. In an owner, 0 stands
  // for any user of that name.
  int64_t created_ms = 0;

  friend bool operator==(const GroupUser&, const GroupUser&) = default;
};
using GroupOwners = std::vector<GroupUser>;

bool IsOwner(const GroupUser& user, const GroupOwners& owners);

// A worker's program makes no progress.
struct WorkerStall {
  int64_t stalled_ms = 0;  // 0: it is not stalled.
  ShardIndex shard;

  friend bool operator==(const WorkerStall&, const WorkerStall&) = default;
};

struct Worker {
  std::string name;
  uint64_t heartbeats = 0;  // Heard.
  bool draining = false;    // It is given nothing more.
  // False if it joined without authentication or below format level 5, until
  // its first heartbeat that has a user.
  bool has_user = false;
  // These are 0 unless it uses Consume at format level 5 or above.
  uint64_t instance = 0;
  uint64_t call = 0;  // The newest one. Earlier calls can change nothing.
  WorkerStall stall = {};

  friend bool operator==(const Worker&, const Worker&) = default;
};

struct ConsumerGroupSettings {
  int64_t lease_ms = 10'000;
  int64_t hand_off_ms = 30'000;
  LeasePosition from;

  friend bool operator==(const ConsumerGroupSettings&,
                         const ConsumerGroupSettings&) = default;
};

struct ConsumerGroup {
  std::string name;
  ConsumerGroupSettings settings;
  std::map<WorkerNumber, Worker> workers;
  // Those of shards too that are read to their end, or lie before where the
  // group began. A shard without a lease waits for its parents.
  std::map<ShardIndex, Lease> leases;
  // The first user that joined, and those of the workers that had no user.
  GroupOwners owners;

  // Whether the group has this worker, and does not know its user.
  bool LacksUser(WorkerNumber worker) const {
    const auto found = workers.find(worker);
    return found != workers.end() && !found->second.has_user;
  }
  // A copy without what workers keep with their leases, which may be much.
  ConsumerGroup WithoutPending() const;

  friend bool operator==(const ConsumerGroup&, const ConsumerGroup&) = default;
};

using ConsumerGroups = std::map<ConsumerGroupId, ConsumerGroup>;

// The group of that name; null when the stream has none.
const std::pair<const ConsumerGroupId, ConsumerGroup>* FindGroup(
    const ConsumerGroups& groups, StreamId stream, absl::string_view name);

// Visits a stream's groups, in the order of their numbers.
template <typename Visit>
void ForConsumerGroupsOf(StreamId stream, const ConsumerGroups& groups,
                         const Visit& visit) {
  for (auto at = groups.lower_bound({stream, 0});
       at != groups.end() && at->first.stream == stream; ++at) {
    visit(at->first, at->second);
  }
}

// What a command makes of one group: only what becomes different.
struct ConsumerGroupChange {
  ConsumerGroupId id;
  bool removed = false;  // With all its workers and leases.
  // For one that is new, or begins anew: its name, settings and owners,
  // nothing else. What there was of it is gone.
  std::optional<ConsumerGroup> made;
  // Nothing: gone.
  std::map<WorkerNumber, std::optional<Worker>> workers;
  std::map<ShardIndex, std::optional<Lease>> leases;
  GroupOwners added_owners;  // Never together with `made`.
};
void ApplyChange(const ConsumerGroupChange& change, ConsumerGroups* groups);

}  // namespace trireme

#endif  // TRIREME_STORAGE_CONSUMER_GROUPS_CONSUMER_GROUP_H_
