// How the leases of a consumer group follow the lineage of shards: a shard has
// a lease only once all of its parents are read to their ends, which keeps the
// records of each partition key in order. These are pure functions, used by
// consumer_group_commands.cc.
#ifndef TRIREME_STORAGE_CONSUMER_GROUPS_LEASE_LINEAGE_H_
#define TRIREME_STORAGE_CONSUMER_GROUPS_LEASE_LINEAGE_H_

#include "absl/status/statusor.h"
#include "storage/base/ids.h"
#include "storage/catalog/catalog.h"
#include "storage/consumer_groups/consumer_group.h"

namespace trireme {

namespace v1 {
class ResetLeaseCommand;
class ResetLeaseReply;
}  // namespace v1

// A group that a command is about, and what it makes of it.
struct Found {
  const ConsumerGroup& group;
  ConsumerGroupChange change;
};

// Those from which nothing is to be read are done from the start. So a shard
// without a lease is always one that waits for its parents.
void MakeFirstLeases(const Stream& stream, const LeasePosition& from,
                     LogIndex index, ConsumerGroupChange* change);

// A lease as the command leaves it so far; null when there is none.
const Lease* FindLease(const Found& found, ShardIndex shard);

// Gives the shard a lease if it has none and all of its parents are read to
// their ends, or have left the stream: with their last records.
void MakeLeaseIfDue(const Stream& stream, const Shard& shard, LogIndex index,
                    Found* found);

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
