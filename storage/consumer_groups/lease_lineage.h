// How the leases of a consumer group follow the lineage of shards: a shard has
// a lease only once all of its parents are read to their ends, which keeps the
// records of each partition key in order. These are pure functions, used by
// consumer_group_commands.cc.
#ifndef TRIREME_STORAGE_CONSUMER_GROUPS_LEASE_LINEAGE_H_
#define TRIREME_STORAGE_CONSUMER_GROUPS_LEASE_LINEAGE_H_

#include <cstdint>
#include <map>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "storage/base/ids.h"
#include "storage/catalog/catalog.h"
#include "storage/consumer_groups/consumer_group.h"

namespace trireme {

// From this level on, a child's lease starts with the position that it expects.
inline constexpr uint32_t kExpectedStartFormatLevel = 4;

namespace v1 {
class ResetLeaseCommand;
class ResetLeaseReply;
}  // namespace v1

// A group that a command is about, and what it makes of it.
struct Found {
  const ConsumerGroup& group;
  ConsumerGroupChange change;
  uint32_t format_level = 0;  // The cluster's.
};

// The first position that a group expects in each shard.
using ShardStarts = std::map<ShardIndex, Counter>;

// No record of the shard is stamped earlier.
int64_t EarliestArrivalMs(const Shard& shard);

// The checkpoint from which a worker reads. A start becomes a sequence number
// once records that the group expects may have expired, so that the read
// reports them.
LeasePosition CheckpointToResume(const Stream& stream, const Shard& shard,
                                 const LeasePosition& checkpoint,
                                 const ExpiryTime& now);

// Those from which nothing is to be read are done from the start. So a shard
// without a lease is always one that waits for its parents.
void MakeFirstLeases(const Stream& stream, const LeasePosition& from,
                     const ShardStarts& starts, LogIndex index,
                     ConsumerGroupChange* change);

// A lease as the command leaves it so far; null when there is none.
const Lease* FindLease(const Found& found, ShardIndex shard);

// Removes the leases of the shards that only `before` has, and gives leases to
// the children that waited for them.
void ForgetRemovedShards(const Stream& before, const Stream& after,
                         LogIndex index, Found* found);

void MakeLeasesOfChildren(const Stream& stream, ShardIndex parent,
                          LogIndex index, Found* found);

// Gives one shard of a group without workers a new checkpoint
// (docs/guides/consumer-groups.md#reset-one-shard). At the shard's end, its
// children become due. Anywhere else, its descendants wait for it again.
// Errors: ResourceNotFound (the shard); InvalidArgument if the shard waits for
// a parent, if descendants have leases and the command does not allow removing
// them, or if the position is not valid for the shard.
absl::StatusOr<v1::ResetLeaseReply> ResetLease(
    const Stream& stream, const v1::ResetLeaseCommand& command, LogIndex index,
    Found* found);

}  // namespace trireme

#endif  // TRIREME_STORAGE_CONSUMER_GROUPS_LEASE_LINEAGE_H_
