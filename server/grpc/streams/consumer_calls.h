// The calls of streams.proto about registered consumers, as functions that
// ApiService serves.
#ifndef TRIREME_SERVER_GRPC_STREAMS_CONSUMER_CALLS_H_
#define TRIREME_SERVER_GRPC_STREAMS_CONSUMER_CALLS_H_

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "server/base/api/request_context.h"
#include "server/base/api/task.h"
#include "server/broker/broker.h"
#include "trireme/v1/streams.pb.h"

namespace trireme {

Task<absl::StatusOr<v1::RegisterStreamConsumerResponse>>
OnRegisterStreamConsumer(Broker& broker,
                         const v1::RegisterStreamConsumerRequest& message,
                         RequestContext context);
Task<absl::Status> OnDeregisterStreamConsumer(
    Broker& broker, const v1::DeregisterStreamConsumerRequest& message,
    RequestContext context);
Task<absl::StatusOr<v1::DescribeStreamConsumerResponse>>
OnDescribeStreamConsumer(Broker& broker,
                         const v1::DescribeStreamConsumerRequest& message,
                         RequestContext context);
Task<absl::StatusOr<v1::ListStreamConsumersResponse>> OnListStreamConsumers(
    Broker& broker, const v1::ListStreamConsumersRequest& message,
    RequestContext context);

}  // namespace trireme

#endif  // TRIREME_SERVER_GRPC_STREAMS_CONSUMER_CALLS_H_
