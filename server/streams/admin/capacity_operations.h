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

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "server/base/api/api.h"
#include "server/base/api/call_meter.h"
#include "server/base/api/rate_limits.h"
#include "server/base/api/request_context.h"
#include "server/base/api/router.h"
#include "server/base/api/settings_api.h"
#include "server/base/api/task.h"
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
  // All pointers must outlive it.
  struct Parts {
    Router* router = nullptr;
    StreamChanges* changes = nullptr;
    const RateLimits* rates = nullptr;
    Clock* clock = nullptr;
    const CallMeter* meter = nullptr;
    const OutletCheck* outlets = nullptr;
  };

  explicit CapacityOperations(const Parts& parts) : parts_(parts) {}

  Task<absl::Status> UpdateStreamMode(UpdateStreamModeRequest request,
                                      RequestContext context);
  Task<absl::StatusOr<UpdateWarmThroughputResponse>> UpdateWarmThroughput(
      UpdateWarmThroughputRequest request, RequestContext context);
  Task<absl::Status> UpdateRecordDistribution(
      UpdateRecordDistributionRequest request, RequestContext context);

 private:
  absl::StatusOr<v1::Command> PlanMode(const Stream& stream, StreamMode mode,
                                       std::optional<int32_t> warm) const;
  absl::StatusOr<v1::Command> PlanWarm(const Stream& stream,
                                       int32_t warm) const;

  const Parts parts_;  // Set at construction.
};

}  // namespace trireme

#endif  // TRIREME_SERVER_STREAMS_ADMIN_CAPACITY_OPERATIONS_H_
