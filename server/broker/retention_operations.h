// RetentionOperations are IncreaseStreamRetentionPeriod and
// DecreaseStreamRetentionPeriod (docs/reference/contract.md#retention): they
// check the request and begin the change; StreamLifecycle drives it to its end.
//
// Owned by the Broker; thread-safe.
#ifndef TRIREME_SERVER_BROKER_RETENTION_OPERATIONS_H_
#define TRIREME_SERVER_BROKER_RETENTION_OPERATIONS_H_

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/time/time.h"
#include "replication/replicas.h"
#include "server/api/api.h"
#include "server/api/call_meter.h"
#include "server/api/router.h"
#include "server/broker/stream_changes.h"
#include "storage/base/clock.h"

namespace trireme {

// InvalidArgument for what no stream can have.
absl::Status CheckRetentionHours(int32_t hours);

class RetentionOperations {
 public:
  using StatusDone = absl::AnyInvocable<void(absl::Status)>;

  // All pointers must outlive this.
  RetentionOperations(StreamChanges* changes, const CallMeter* meter)
      : changes_(changes), meter_(meter) {}

  void Increase(const RetentionPeriodRequest& request, absl::Duration timeout,
                StatusDone done);
  void Decrease(const RetentionPeriodRequest& request, absl::Duration timeout,
                StatusDone done);

 private:
  // These follow the checks of the public method of the same name.
  void IncreaseNow(const RetentionPeriodRequest& request,
                   absl::Duration timeout, StatusDone done);
  void DecreaseNow(const RetentionPeriodRequest& request,
                   absl::Duration timeout, StatusDone done);

  // OK, or why the other operation is the one to use.
  using CheckDirection = absl::Status (*)(const Stream& stream, uint32_t hours);
  void Change(const RetentionPeriodRequest& request, absl::Duration timeout,
              CheckDirection check_direction, StatusDone done);

  // Set at construction.
  StreamChanges* const changes_;
  const CallMeter* const meter_;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_BROKER_RETENTION_OPERATIONS_H_
