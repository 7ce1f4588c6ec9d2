// ReshardOperations is the part of the control plane that changes which shards
// a stream has (docs/reference/grpc-api.md#splitshard). An operation is
// answered when the reshard is under way: the stream is UPDATING, and
// StreamLifecycle drives it on (docs/internals/decisions/0005).
//
// Owned by the Broker; thread-safe.
#ifndef TRIREME_SERVER_STREAMS_ADMIN_RESHARD_OPERATIONS_H_
#define TRIREME_SERVER_STREAMS_ADMIN_RESHARD_OPERATIONS_H_

#include <cstdint>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "replication/replicas.h"
#include "server/base/api/api.h"
#include "server/base/api/call_meter.h"
#include "server/base/api/rate_limits.h"
#include "server/base/api/router.h"
#include "server/streams/admin/stream_changes.h"
#include "storage/base/clock.h"

namespace trireme {

class ReshardOperations {
 public:
  using StatusDone = absl::AnyInvocable<void(absl::Status)>;

  // All pointers must outlive this.
  ReshardOperations(Router* router, StreamChanges* changes,
                    const RateLimits* rates, const CallMeter* meter)
      : router_(router), rates_(rates), changes_(changes), meter_(meter) {}

  void SplitShard(const SplitShardRequest& request, absl::Duration timeout,
                  StatusDone done);
  void MergeShards(const MergeShardsRequest& request, absl::Duration timeout,
                   StatusDone done);
  void UpdateShardCount(const UpdateShardCountRequest& request,
                        absl::Duration timeout,
                        Done<UpdateShardCountResponse> done);

 private:
  // These follow the checks of the public method of the same name.
  void SplitShardNow(const SplitShardRequest& request, absl::Duration timeout,
                     StatusDone done);
  void MergeShardsNow(const MergeShardsRequest& request, absl::Duration timeout,
                      StatusDone done);
  void UpdateShardCountNow(const UpdateShardCountRequest& request,
                           absl::Duration timeout,
                           Done<UpdateShardCountResponse> done);

  absl::StatusOr<v1::Command> PlanSplitOf(const Stream& stream,
                                          absl::string_view shard_id,
                                          absl::string_view new_start) const;
  absl::StatusOr<v1::Command> PlanMergeOf(const Stream& stream,
                                          absl::string_view shard_id,
                                          absl::string_view adjacent_id) const;
  absl::StatusOr<v1::Command> PlanCountOf(const Stream& stream,
                                          uint32_t target) const;

  // Set at construction.
  Router* const router_;
  const RateLimits* const rates_;
  StreamChanges* const changes_;
  const CallMeter* const meter_;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_STREAMS_ADMIN_RESHARD_OPERATIONS_H_
