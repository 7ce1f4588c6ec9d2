// CallMeter runs an operation once its rate allows it. Only the limits profile
// `kinesis` has such rates (rate_limits.h).
//
// Owned by the Broker; thread-safe.
#ifndef TRIREME_SERVER_BASE_API_CALL_METER_H_
#define TRIREME_SERVER_BASE_API_CALL_METER_H_

#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "server/base/api/consumer_api.h"
#include "server/base/api/consumer_names.h"
#include "server/base/api/rate_limits.h"
#include "server/base/api/resource_names.h"
#include "storage/base/clock.h"

namespace trireme {

class CallMeter {
 public:
  // Both pointers must outlive it.
  CallMeter(const RateLimits* rates, Account account, Clock* clock)
      : rates_(rates), account_(std::move(account)), clock_(clock) {}

  // The stream whose calls are counted. It is empty without limits, and for a
  // malformed address, which the operation itself rejects.
  std::string NameOf(const StreamAddress& stream) const {
    if (!rates_->limit_any()) return "";
    return std::string(ResolveStreamName(stream, account_).value_or(""));
  }
  std::string NameOf(const ConsumerAddress& consumer) const {
    if (!rates_->limit_any()) return "";
    const absl::StatusOr<ConsumerName> name =
        ResolveConsumer(consumer, account_);
    return name.ok() ? name->stream : "";
  }

  // Calls `run` with the remaining time and `done`, or `done` with the error.
  template <typename Callback, typename Function>
  void Run(Operation operation, const std::string& stream_name,
           absl::Duration timeout, Callback done, Function run) const {
    if (!rates_->limit_any()) return run(timeout, std::move(done));
    const absl::Duration deadline = clock_->MonotonicNow() + timeout;
    rates_->Enter(operation, stream_name, timeout,
                  [this, deadline, run = std::move(run),
                   done = std::move(done)](absl::Status admitted) mutable {
                    if (!admitted.ok()) return done(std::move(admitted));
                    run(deadline - clock_->MonotonicNow(), std::move(done));
                  });
  }
  // The same for a method that takes a request.
  template <typename Owner, typename Request, typename Callback>
  void Run(Operation operation, const std::string& stream_name, Owner* owner,
           void (Owner::*method)(const Request&, absl::Duration, Callback),
           const Request& request, absl::Duration timeout,
           Callback done) const {
    Run(operation, stream_name, timeout, std::move(done),
        [owner, method, request](absl::Duration left, Callback reply) {
          (owner->*method)(request, left, std::move(reply));
        });
  }

 private:
  // Set at construction.
  const RateLimits* const rates_;
  const Account account_;
  Clock* const clock_;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_BASE_API_CALL_METER_H_
