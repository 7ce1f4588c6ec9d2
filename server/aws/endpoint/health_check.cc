#include "server/aws/endpoint/health_check.h"

#include "absl/strings/cord.h"
#include "absl/strings/str_cat.h"
#include "server/aws/protocol/identity/canonical_request.h"
#include "server/broker/broker.h"
#include "storage/base/status_macros.h"

namespace trireme {

bool HealthCheck::Takes(const HttpRequest& request) {
  return (request.method == "GET" || request.method == "HEAD") &&
         PathOf(request.target) == "/health";
}

void HealthCheck::Serve(HttpExchange& exchange) const {
  const absl::Status status = Check();
  exchange.Respond(
      {status.ok() ? 200 : 503,
       {{"content-type", "text/plain"}},
       absl::Cord(absl::StrCat(status.ok() ? "ok" : status.message(), "\n"))});
}

absl::Status HealthCheck::Check() const {
  if (draining_) return absl::UnavailableError("this node is shutting down");
  ASSIGN_OR_RETURN(Broker* const broker, served_.Get());
  return CheckProbe(broker->DescribeCluster(), probe_);
}

}  // namespace trireme
