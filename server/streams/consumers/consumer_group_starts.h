// Where a new or reset consumer group starts. That place is fixed in each shard
// at once, and not when a worker first reads it
// (docs/internals/read-path.md#where-a-consumer-group-starts).
#ifndef TRIREME_SERVER_STREAMS_CONSUMERS_CONSUMER_GROUP_STARTS_H_
#define TRIREME_SERVER_STREAMS_CONSUMERS_CONSUMER_GROUP_STARTS_H_

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "server/base/api/api.h"
#include "server/base/api/router.h"
#include "storage/base/clock.h"
#include "storage/consumer_groups/consumer_group.h"

namespace trireme {

namespace v1 {
class GroupCommand;
}
class ReadOperations;

// Unspecified means the oldest record. Errors: InvalidArgument.
absl::StatusOr<LeasePosition> GroupStartOf(const StartingPosition& from,
                                           absl::Time now);

// Completes the join of a new group, or the reset of a group or of one shard,
// with the first position in each shard that a group at `from` expects. Errors:
// as GetShardIterator.
Task<absl::Status> FixGroupStart(ReadOperations* reads, Clock* clock,
                                 const Stream& stream, LeasePosition from,
                                 v1::GroupCommand* command,
                                 RequestContext context);

}  // namespace trireme

#endif  // TRIREME_SERVER_STREAMS_CONSUMERS_CONSUMER_GROUP_STARTS_H_
