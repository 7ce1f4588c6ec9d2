// JsonGateway lets browsers and scripts call the API with JSON: `POST
// /api/trireme.v1.Streams/ListStreams`. Who shows no access key may only look.
//
// Owned by the OperationsServer; thread-safe.
#ifndef TRIREME_SERVER_OPERATIONS_JSON_GATEWAY_H_
#define TRIREME_SERVER_OPERATIONS_JSON_GATEWAY_H_

#include <memory>

#include "proto/common/http/http_exchange.h"
#include "server/access/access.h"
#include "server/base/api/task.h"
#include "server/grpc/json_calls.h"

namespace trireme {

class JsonGateway {
 public:
  // Both must outlive it.
  JsonGateway(const Access* access, JsonCalls* calls)
      : access_(access), calls_(calls) {}

  static bool Takes(const HttpRequest& request);
  Task<> Serve(std::shared_ptr<HttpExchange> exchange);

 private:
  // Set at construction.
  const Access* const access_;
  JsonCalls* const calls_;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_OPERATIONS_JSON_GATEWAY_H_
