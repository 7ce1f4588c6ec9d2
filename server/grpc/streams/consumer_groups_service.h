// The gRPC front end of consumer groups: proto/trireme/v1/consumer_groups.proto
// over the Broker.
#ifndef TRIREME_SERVER_GRPC_STREAMS_CONSUMER_GROUPS_SERVICE_H_
#define TRIREME_SERVER_GRPC_STREAMS_CONSUMER_GROUPS_SERVICE_H_

#include "server/broker/served_broker.h"
#include "server/grpc/calls/api_service.h"
#include "trireme/v1/consumer_groups.pb.h"

namespace trireme {

class ConsumerGroupsService : public ApiService {
 public:
  // `served` must outlive the service.
  explicit ConsumerGroupsService(const ServedBroker* served);
};

}  // namespace trireme

#endif  // TRIREME_SERVER_GRPC_STREAMS_CONSUMER_GROUPS_SERVICE_H_
