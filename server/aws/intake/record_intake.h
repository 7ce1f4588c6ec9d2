// RecordIntake takes records by plain HTTP, for webhooks and curl:
// `POST /streams/{name}/records` with any body, answered when the records are
// committed (docs/guides/http.md).
//
// intake_body.h finds the records, intake_keys.h their partition keys and
// intake_headers.h their headers, and intake_put.h writes them.
#ifndef TRIREME_SERVER_AWS_INTAKE_RECORD_INTAKE_H_
#define TRIREME_SERVER_AWS_INTAKE_RECORD_INTAKE_H_

#include <functional>
#include <memory>

#include "proto/common/http/http_exchange.h"
#include "server/access/caller.h"
#include "server/aws/protocol/aws_error.h"
#include "server/base/api/task.h"
#include "server/broker/served_broker.h"

namespace trireme {

class RecordIntake : public HttpService {
 public:
  using Identify = std::function<AwsOr<Caller>(const HttpRequest&)>;

  // Whether a request's path is one of these.
  static bool Takes(const HttpRequest& request);

  // `identify`: who sends a request, or why it is not let in; thread-safe.
  // `served` must outlive the intake.
  RecordIntake(const ServedBroker* served, Identify identify);

  void Serve(std::shared_ptr<HttpExchange> exchange) override;

 private:
  Task<> Run(std::shared_ptr<HttpExchange> exchange) const;

  // Set at construction.
  const ServedBroker* const served_;
  const Identify identify_;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_AWS_INTAKE_RECORD_INTAKE_H_
