// CapacityOperations changes who says how many shards a stream has, what it is
// to be ready for, and who says where records go
// (docs/reference/grpc-api.md#streams-service). The first two are answered when
// the change is under way: the stream is UPDATING, and StreamLifecycle drives
// it on.
//
// Owned by the Broker; thread-safe.
#ifndef TRIREME_SERVER_STREAMS_ADMIN_CAPACITY_OPERATIONS_H_
#define TRIREME_SERVER_STREAMS_ADMIN_CAPACITY_OPERATIONS_H_

#include <cstdint>
#include <optional>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/time/time.h"
#include "replication/replicas.h"
#include "server/base/api/api.h"
#include "server/base/api/call_meter.h"
#include "server/base/api/rate_limits.h"
#include "server/base/api/router.h"
#include "server/base/api/settings_api.h"
#include "server/streams/admin/outlet_check.h"
#include "server/streams/admin/stream_changes.h"
#include "storage/base/clock.h"
#include "storage/base/validation.h"

namespace trireme {

// The shape of a warm throughput, and whether the account may have any.
void CheckWarmThroughput(std::optional<int32_t> mibps, Violations* violations);
absl::Status CheckCommitment(const Catalog& catalog, absl::Time now);
// ValidationException for a stream that is on demand (or is not), where only
// the other kind will do.
absl::Status CheckMode(const Stream& stream, StreamMode mode,
                       const Account& account);

class CapacityOperations {
 public:
  using StatusDone = absl::AnyInvocable<void(absl::Status)>;

  // All pointers must outlive this.
  CapacityOperations(Router* router, StreamChanges* changes,
                     const RateLimits* rates, Clock* clock,
                     const CallMeter* meter, const OutletCheck* outlets)
      : router_(router),
        rates_(rates),
        clock_(clock),
        changes_(changes),
        meter_(meter),
        outlets_(outlets) {}

  void UpdateStreamMode(const UpdateStreamModeRequest& request,
                        absl::Duration timeout, StatusDone done);
  void UpdateWarmThroughput(const UpdateWarmThroughputRequest& request,
                            absl::Duration timeout,
                            Done<UpdateWarmThroughputResponse> done);
  void UpdateRecordDistribution(const UpdateRecordDistributionRequest& request,
                                absl::Duration timeout, StatusDone done);

 private:
  // These follow the checks of the public method of the same name.
  void UpdateStreamModeNow(const UpdateStreamModeRequest& request,
                           absl::Duration timeout, StatusDone done);
  void UpdateWarmThroughputNow(const UpdateWarmThroughputRequest& request,
                               absl::Duration timeout,
                               Done<UpdateWarmThroughputResponse> done);

  absl::StatusOr<v1::Command> PlanMode(const Stream& stream, StreamMode mode,
                                       std::optional<int32_t> warm) const;
  absl::StatusOr<v1::Command> PlanWarm(const Stream& stream,
                                       int32_t warm) const;

  // Set at construction.
  Router* const router_;
  const RateLimits* const rates_;
  Clock* const clock_;
  StreamChanges* const changes_;
  const CallMeter* const meter_;
  const OutletCheck* const outlets_;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_STREAMS_ADMIN_CAPACITY_OPERATIONS_H_
