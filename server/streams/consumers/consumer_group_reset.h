// Turns a request to reset one shard of a consumer group into the shard's new
// checkpoint (docs/guides/consumer-groups.md#reset-one-shard). These are pure
// functions; ConsumerGroupOperations finds the shard and proposes the command.
#ifndef TRIREME_SERVER_STREAMS_CONSUMERS_CONSUMER_GROUP_RESET_H_
#define TRIREME_SERVER_STREAMS_CONSUMERS_CONSUMER_GROUP_RESET_H_

#include <string>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "server/base/api/consumer_group_api.h"
#include "server/streams/reading/read_operations.h"

namespace trireme {

// Checks what can be checked without the stream, and returns the shard's ID.
// Errors: Validation, InvalidArgument.
absl::StatusOr<std::string> ShardIdToReset(const ResetShardRequest& request,
                                           absl::Time now);

// The checkpoint from which a worker resumes exactly where the request asks.
// `tip` is the position after the shard's newest record, found after a read
// barrier. Errors: InvalidArgument for a sequence number that belongs to
// another shard, has expired, or is after the newest record.
absl::StatusOr<LeasePosition> CheckpointOfReset(
    const ResetShardRequest& request, const ShardPosition& tip,
    const Account& account, const ExpiryTime& now);

// The record that the request names, as Lease::skips holds it. `tip` is as
// above. Errors: InvalidArgument for a sequence number that belongs to another
// stream, or is after the newest record.
absl::StatusOr<LeasePosition> RecordToSkip(const SkipRecordRequest& request,
                                           const ShardPosition& tip,
                                           const Account& account);

// `reply` is a serialized ResetLeaseReply. Errors: DataLoss.
absl::StatusOr<ResetShardResponse> ParseResetReply(const Shard& shard,
                                                   const std::string& reply);

}  // namespace trireme

#endif  // TRIREME_SERVER_STREAMS_CONSUMERS_CONSUMER_GROUP_RESET_H_
