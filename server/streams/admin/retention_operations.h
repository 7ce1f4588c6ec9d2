// RetentionOperations change which records a stream keeps
// (docs/reference/grpc-api.md#streamretention). They check the request and
// begin the change. StreamLifecycle completes that of a retention period.
//
// Owned by the Broker; thread-safe.
#ifndef TRIREME_SERVER_STREAMS_ADMIN_RETENTION_OPERATIONS_H_
#define TRIREME_SERVER_STREAMS_ADMIN_RETENTION_OPERATIONS_H_

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/time/time.h"
#include "replication/replicas.h"
#include "server/base/api/api.h"
#include "server/base/api/call_meter.h"
#include "server/base/api/feature_gate.h"
#include "server/base/api/router.h"
#include "server/streams/admin/stream_changes.h"
#include "storage/base/clock.h"

namespace trireme {

// InvalidArgument for what no stream can have.
absl::Status CheckRetentionHours(int32_t hours);

class RetentionOperations {
 public:
  using StatusDone = absl::AnyInvocable<void(absl::Status)>;

  // All pointers must outlive this.
  RetentionOperations(Router* router, StreamChanges* changes,
                      Replicas* replicas, const FeatureGate* gate,
                      const CallMeter* meter, Clock* clock)
      : router_(router),
        changes_(changes),
        replicas_(replicas),
        gate_(gate),
        meter_(meter),
        clock_(clock) {}

  void Increase(const RetentionPeriodRequest& request, absl::Duration timeout,
                StatusDone done);
  void Decrease(const RetentionPeriodRequest& request, absl::Duration timeout,
                StatusDone done);
  void Update(const UpdateRetentionRequest& request, absl::Duration timeout,
              StatusDone done);
  // Responds with the time before which it has trimmed.
  void Trim(const TrimStreamRequest& request, absl::Duration timeout,
            Done<absl::Time> done);

 private:
  // These follow the checks of the public method of the same name.
  void IncreaseNow(const RetentionPeriodRequest& request,
                   absl::Duration timeout, StatusDone done);
  void DecreaseNow(const RetentionPeriodRequest& request,
                   absl::Duration timeout, StatusDone done);

  // OK, or why the other operation is the one to use.
  using CheckDirection = absl::Status (*)(const Stream& stream,
                                          absl::Duration period);
  void Change(const RetentionPeriodRequest& request, absl::Duration timeout,
              CheckDirection check_direction, StatusDone done);

  // Responds with `time`, or with an earlier one, such that no record will be
  // given an arrival time before it from now on.
  void FenceGroups(absl::Time time, absl::Duration timeout,
                   Done<absl::Time> done);
  void CommitTrim(const StreamPtr& stream, absl::Time before,
                  uint64_t size_limit_bytes, absl::Duration deadline,
                  Done<absl::Time> done);
  // Copies the stream's trim to its logs. A read passes a barrier only in the
  // shard's group, so its node's catalog may be any age.
  void TrimLogs(const Stream& stream, absl::Duration timeout, StatusDone done);

  // Set at construction.
  Router* const router_;
  StreamChanges* const changes_;
  Replicas* const replicas_;
  const FeatureGate* const gate_;
  const CallMeter* const meter_;
  Clock* const clock_;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_STREAMS_ADMIN_RETENTION_OPERATIONS_H_
