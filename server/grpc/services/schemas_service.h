// The gRPC front end of proto/trireme/v1/schemas.proto: translation, nothing
// else.
#ifndef TRIREME_SERVER_GRPC_SERVICES_SCHEMAS_SERVICE_H_
#define TRIREME_SERVER_GRPC_SERVICES_SCHEMAS_SERVICE_H_

#include "server/grpc/calls/api_service.h"
#include "trireme/v1/schemas.pb.h"

namespace trireme {

class SchemasService : public ApiService {
 public:
  // `served` must outlive the service.
  explicit SchemasService(const ServedBroker* served);
};

}  // namespace trireme

#endif  // TRIREME_SERVER_GRPC_SERVICES_SCHEMAS_SERVICE_H_
