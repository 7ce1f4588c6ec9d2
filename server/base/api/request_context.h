// RequestContext goes with a request through all of its steps. It has the
// deadline, which bounds the whole request, and the caller.
#ifndef TRIREME_SERVER_BASE_API_REQUEST_CONTEXT_H_
#define TRIREME_SERVER_BASE_API_REQUEST_CONTEXT_H_

#include <algorithm>

#include "absl/time/time.h"
#include "proto/common/check.h"
#include "storage/base/clock.h"

namespace trireme {

struct Caller;

class RequestContext {
 public:
  // `caller` is null for the node's own work. Both pointers must outlive the
  // request.
  RequestContext(const Clock* clock, absl::Duration timeout,
                 const Caller* caller = nullptr)
      : clock_(clock),
        deadline_(clock->MonotonicNow() + timeout),
        caller_(caller) {}

  // Negative after the deadline.
  absl::Duration TimeLeft() const { return deadline_ - clock_->MonotonicNow(); }
  // For a step that may take no longer than `timeout`.
  RequestContext Within(absl::Duration timeout) const {
    return {clock_, std::min(TimeLeft(), timeout), caller_};
  }
  const Caller& caller() const {
    CHECK(caller_ != nullptr, "the request does not come from a client");
    return *caller_;
  }

 private:
  const Clock* clock_;
  absl::Duration deadline_;  // Monotonic.
  const Caller* caller_;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_BASE_API_REQUEST_CONTEXT_H_
