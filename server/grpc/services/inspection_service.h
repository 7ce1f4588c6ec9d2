// The gRPC front end of proto/trireme/v1/inspection.proto.
#ifndef TRIREME_SERVER_GRPC_SERVICES_INSPECTION_SERVICE_H_
#define TRIREME_SERVER_GRPC_SERVICES_INSPECTION_SERVICE_H_

#include "server/grpc/calls/api_service.h"
#include "trireme/v1/inspection.pb.h"

namespace trireme {

class InspectionService : public ApiService {
 public:
  // `served` must outlive the service.
  explicit InspectionService(const ServedBroker* served);
};

}  // namespace trireme

#endif  // TRIREME_SERVER_GRPC_SERVICES_INSPECTION_SERVICE_H_
