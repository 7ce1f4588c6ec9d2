// HealthCheck says whether this node takes calls, to load balancers and probes,
// which sign nothing: 200, else 503 with the reason.
//
// Owned by the port's server; thread-safe.
#ifndef TRIREME_SERVER_AWS_ENDPOINT_HEALTH_CHECK_H_
#define TRIREME_SERVER_AWS_ENDPOINT_HEALTH_CHECK_H_

#include <atomic>

#include "absl/status/status.h"
#include "proto/common/http/http_exchange.h"
#include "server/broker/served_broker.h"
#include "server/cluster/probes.h"

namespace trireme {

class HealthCheck {
 public:
  // `served` must outlive this.
  explicit HealthCheck(const ServedBroker* served,
                       Probe probe = Probe::kServing)
      : served_(*served), probe_(probe) {}

  // `GET /health`, as the endpoint for AWS clients has it.
  static bool Takes(const HttpRequest& request);
  void Serve(HttpExchange& exchange) const;
  // From now on callers are sent elsewhere.
  void StartDraining() { draining_ = true; }

 private:
  absl::Status Check() const;

  // Set at construction.
  const ServedBroker& served_;
  const Probe probe_;

  std::atomic<bool> draining_ = false;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_AWS_ENDPOINT_HEALTH_CHECK_H_
