// AwsEndpoint answers what AWS clients send to a service's address: it finds
// out which operation of which service is meant, checks the signature, and
// hands the call on. The order of checks and what is said are the services'
// own (docs/reference/contract.md#validation).
#ifndef TRIREME_SERVER_AWS_PROTOCOL_AWS_ENDPOINT_H_
#define TRIREME_SERVER_AWS_PROTOCOL_AWS_ENDPOINT_H_

#include <functional>
#include <memory>
#include <optional>
#include <vector>

#include "proto/common/http/http_exchange.h"
#include "server/aws/protocol/aws_call.h"
#include "server/aws/protocol/aws_error.h"

namespace trireme {

class AwsEndpoint : public HttpService {
 public:
  // All are thread-safe and must not block.
  struct Checks {
    // Who sends a request, or why it is not let in; before anything is made of
    // its body. Null: anyone may call.
    std::function<AwsOr<Caller>(const HttpRequest&, const RequestId&)> identify;
    // That there is a signature and it has all its parts, as the services
    // want it of anyone.
    std::function<std::optional<AwsError>(const HttpRequest&)> signature_shape;
  };

  // The services must outlive the endpoint.
  AwsEndpoint(std::vector<AwsApi*> apis, Checks checks);

  void Serve(std::shared_ptr<HttpExchange> exchange) override;

 private:
  AwsApi* FindApi(absl::string_view target_prefix) const;
  // The call names an operation that there is.
  void Run(AwsApi* api, std::shared_ptr<AwsCall> call) const;

  // Set at construction.
  const std::vector<AwsApi*> apis_;
  const Checks checks_;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_AWS_PROTOCOL_AWS_ENDPOINT_H_
