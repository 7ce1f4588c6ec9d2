// The gRPC front end of the control plane: proto/trireme/v1/streams.proto over
// the Broker.
#ifndef TRIREME_SERVER_GRPC_STREAMS_STREAMS_SERVICE_H_
#define TRIREME_SERVER_GRPC_STREAMS_STREAMS_SERVICE_H_

#include "server/broker/served_broker.h"
#include "server/grpc/calls/api_service.h"
#include "trireme/v1/streams.pb.h"

namespace trireme {

class StreamsService : public ApiService {
 public:
  // `served` must outlive the service.
  explicit StreamsService(const ServedBroker* served);

 private:
  void ServeSettings();  // settings_methods.cc
};

}  // namespace trireme

#endif  // TRIREME_SERVER_GRPC_STREAMS_STREAMS_SERVICE_H_
