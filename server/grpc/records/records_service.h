// The gRPC front end of the data plane: proto/trireme/v1/records.proto over
// the Broker. Callbacks only: no thread waits for an answer.
#ifndef TRIREME_SERVER_GRPC_RECORDS_RECORDS_SERVICE_H_
#define TRIREME_SERVER_GRPC_RECORDS_RECORDS_SERVICE_H_

#include "server/broker/served_broker.h"
#include "server/grpc/calls/api_service.h"

namespace trireme {

class RecordsService : public ApiService {
 public:
  // `served` must outlive the service.
  explicit RecordsService(const ServedBroker* served);
};

}  // namespace trireme

#endif  // TRIREME_SERVER_GRPC_RECORDS_RECORDS_SERVICE_H_
