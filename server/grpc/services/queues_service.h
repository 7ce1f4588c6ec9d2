// The gRPC front end of proto/trireme/v1/queues.proto: translation, nothing
// else.
#ifndef TRIREME_SERVER_GRPC_SERVICES_QUEUES_SERVICE_H_
#define TRIREME_SERVER_GRPC_SERVICES_QUEUES_SERVICE_H_

#include "server/grpc/calls/api_service.h"
#include "trireme/v1/queues.pb.h"

namespace trireme {

class QueuesService : public ApiService {
 public:
  // `served` must outlive the service.
  explicit QueuesService(const ServedBroker* served);
};

}  // namespace trireme

#endif  // TRIREME_SERVER_GRPC_SERVICES_QUEUES_SERVICE_H_
