// RetentionOperations change which records a stream keeps
// (docs/reference/grpc-api.md#streamretention). They check the request and
// begin the change. StreamLifecycle completes that of a retention period.
//
// Owned by the Broker; thread-safe.
#ifndef TRIREME_SERVER_STREAMS_ADMIN_RETENTION_OPERATIONS_H_
#define TRIREME_SERVER_STREAMS_ADMIN_RETENTION_OPERATIONS_H_

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "replication/replicas.h"
#include "server/base/api/api.h"
#include "server/base/api/call_meter.h"
#include "server/base/api/feature_gate.h"
#include "server/base/api/request_context.h"
#include "server/base/api/router.h"
#include "server/base/api/task.h"
#include "server/streams/admin/stream_changes.h"
#include "storage/base/clock.h"

namespace trireme {

// InvalidArgument for what no stream can have.
absl::Status CheckRetentionHours(int32_t hours);

class RetentionOperations {
 public:
  // All pointers must outlive it.
  struct Parts {
    Router* router = nullptr;
    StreamChanges* changes = nullptr;
    Replicas* replicas = nullptr;
    const FeatureGate* gate = nullptr;
    const CallMeter* meter = nullptr;
    Clock* clock = nullptr;
  };

  explicit RetentionOperations(const Parts& parts) : parts_(parts) {}

  Task<absl::Status> Increase(RetentionPeriodRequest request,
                              RequestContext context);
  Task<absl::Status> Decrease(RetentionPeriodRequest request,
                              RequestContext context);
  Task<absl::Status> Update(UpdateRetentionRequest request,
                            RequestContext context);
  // Responds with the time before which it has trimmed.
  Task<absl::StatusOr<absl::Time>> Trim(TrimStreamRequest request,
                                        RequestContext context);

 private:
  // OK, or why the other operation is the one to use.
  using CheckDirection = absl::Status (*)(const Stream& stream,
                                          absl::Duration period);
  Task<absl::Status> Change(RetentionPeriodRequest request,
                            CheckDirection check_direction,
                            RequestContext context);

  // Responds with `time`, or with an earlier one, such that no record will be
  // given an arrival time before it from now on.
  Task<absl::StatusOr<absl::Time>> FenceGroups(absl::Time time,
                                               RequestContext context);
  // Copies the stream's trim to its logs. A read passes a barrier only in the
  // shard's group, so its node's catalog may be any age.
  Task<absl::Status> TrimLogs(const Stream& stream, RequestContext context);

  const Parts parts_;  // Set at construction.
};

}  // namespace trireme

#endif  // TRIREME_SERVER_STREAMS_ADMIN_RETENTION_OPERATIONS_H_
