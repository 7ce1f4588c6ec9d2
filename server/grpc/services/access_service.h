// The gRPC front end of proto/trireme/v1/access.proto: translation, nothing
// else.
#ifndef TRIREME_SERVER_GRPC_SERVICES_ACCESS_SERVICE_H_
#define TRIREME_SERVER_GRPC_SERVICES_ACCESS_SERVICE_H_

#include "server/grpc/calls/api_service.h"
#include "trireme/v1/access.pb.h"

namespace trireme {

class AccessService : public ApiService {
 public:
  // `served` must outlive the service.
  explicit AccessService(const ServedBroker* served);
};

}  // namespace trireme

#endif  // TRIREME_SERVER_GRPC_SERVICES_ACCESS_SERVICE_H_
