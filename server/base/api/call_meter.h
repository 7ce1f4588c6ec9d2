// CallMeter counts an administrative call against the rate of its operation.
// Only the limits profile `kinesis` has such rates (rate_limits.h).
//
// Owned by the Broker; thread-safe.
#ifndef TRIREME_SERVER_BASE_API_CALL_METER_H_
#define TRIREME_SERVER_BASE_API_CALL_METER_H_

#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "server/base/api/consumer_api.h"
#include "server/base/api/consumer_names.h"
#include "server/base/api/rate_limits.h"
#include "server/base/api/resource_names.h"

namespace trireme {

class CallMeter {
 public:
  // `rates` must outlive it.
  CallMeter(const RateLimits* rates, Account account)
      : rates_(rates), account_(std::move(account)) {}

  // Each returns LimitExceeded beyond the rate. A malformed address is not
  // counted, because the operation itself rejects it.
  Task<absl::Status> Enter(Operation operation, RequestContext context) const {
    co_return co_await rates_->Enter(operation, "", context);
  }
  Task<absl::Status> Enter(Operation operation, StreamAddress stream,
                           RequestContext context) const {
    const std::string name(ResolveStreamName(stream, account_).value_or(""));
    co_return co_await rates_->Enter(operation, name, context);
  }
  Task<absl::Status> Enter(Operation operation, ConsumerAddress consumer,
                           RequestContext context) const {
    const absl::StatusOr<ConsumerName> found =
        ResolveConsumer(consumer, account_);
    const std::string name = found.ok() ? found->stream : "";
    co_return co_await rates_->Enter(operation, name, context);
  }

 private:
  // Set at construction.
  const RateLimits* const rates_;
  const Account account_;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_BASE_API_CALL_METER_H_
