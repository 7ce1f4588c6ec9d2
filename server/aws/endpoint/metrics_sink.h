// MetricsSink takes the metrics that the KCL and the KPL send to CloudWatch, so
// that they need no other service, and keeps them for Prometheus
// (docs/operate/monitoring.md). PutMetricData is answered in each of the three
// protocols that CloudWatch's clients speak.
#ifndef TRIREME_SERVER_AWS_ENDPOINT_METRICS_SINK_H_
#define TRIREME_SERVER_AWS_ENDPOINT_METRICS_SINK_H_

#include <functional>
#include <memory>
#include <string>

#include "proto/common/http/http_exchange.h"
#include "server/access/caller.h"
#include "server/aws/protocol/aws_error.h"
#include "server/base/metrics/client_metrics.h"

namespace trireme {

class MetricsSink : public HttpService {
 public:
  // Both are thread-safe.
  struct Checks {
    std::function<AwsOr<Caller>(const HttpRequest&)> authenticate;
    // Returns the name of the caller's user, which is empty on an open cluster.
    std::function<AwsOr<std::string>(const Caller&,
                                     const std::string& metric_namespace)>
        authorize;
  };

  // Whether a request is meant for CloudWatch.
  static bool Takes(const HttpRequest& request);

  explicit MetricsSink(Checks checks) : checks_(std::move(checks)) {}

  const ClientMetrics& metrics() const { return metrics_; }

  void Serve(std::shared_ptr<HttpExchange> exchange) override;

 private:
  const Checks checks_;    // Set at construction.
  ClientMetrics metrics_;  // Thread-safe.
};

}  // namespace trireme

#endif  // TRIREME_SERVER_AWS_ENDPOINT_METRICS_SINK_H_
