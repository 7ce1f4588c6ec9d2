// The gRPC front end of proto/trireme/v1/channels.proto: translation, nothing
// else.
#ifndef TRIREME_SERVER_GRPC_SERVICES_CHANNELS_SERVICE_H_
#define TRIREME_SERVER_GRPC_SERVICES_CHANNELS_SERVICE_H_

#include "server/grpc/calls/api_service.h"
#include "trireme/v1/channels.pb.h"

namespace trireme {

class ChannelsService : public ApiService {
 public:
  // `served` must outlive the service.
  explicit ChannelsService(const ServedBroker* served);
};

}  // namespace trireme

#endif  // TRIREME_SERVER_GRPC_SERVICES_CHANNELS_SERVICE_H_
