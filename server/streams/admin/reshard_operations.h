// ReshardOperations is the part of the control plane that changes which shards
// a stream has (docs/reference/grpc-api.md#splitshard). An operation is
// answered when the reshard is under way: the stream is UPDATING, and
// StreamLifecycle drives it on (docs/internals/decisions/0005).
//
// Owned by the Broker; thread-safe.
#ifndef TRIREME_SERVER_STREAMS_ADMIN_RESHARD_OPERATIONS_H_
#define TRIREME_SERVER_STREAMS_ADMIN_RESHARD_OPERATIONS_H_

#include <cstdint>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "server/base/api/api.h"
#include "server/base/api/call_meter.h"
#include "server/base/api/rate_limits.h"
#include "server/base/api/request_context.h"
#include "server/base/api/router.h"
#include "server/base/api/task.h"
#include "server/streams/admin/stream_changes.h"

namespace trireme {

class ReshardOperations {
 public:
  // All pointers must outlive it.
  struct Parts {
    Router* router = nullptr;
    StreamChanges* changes = nullptr;
    const RateLimits* rates = nullptr;
    const CallMeter* meter = nullptr;
  };

  explicit ReshardOperations(const Parts& parts) : parts_(parts) {}

  Task<absl::Status> SplitShard(SplitShardRequest request,
                                RequestContext context);
  Task<absl::Status> MergeShards(MergeShardsRequest request,
                                 RequestContext context);
  Task<absl::StatusOr<UpdateShardCountResponse>> UpdateShardCount(
      UpdateShardCountRequest request, RequestContext context);

 private:
  absl::StatusOr<v1::Command> PlanSplitOf(const Stream& stream,
                                          absl::string_view shard_id,
                                          absl::string_view new_start) const;
  absl::StatusOr<v1::Command> PlanMergeOf(const Stream& stream,
                                          absl::string_view shard_id,
                                          absl::string_view adjacent_id) const;
  absl::StatusOr<v1::Command> PlanCountOf(const Stream& stream,
                                          uint32_t target) const;

  const Parts parts_;  // Set at construction.
};

}  // namespace trireme

#endif  // TRIREME_SERVER_STREAMS_ADMIN_RESHARD_OPERATIONS_H_
