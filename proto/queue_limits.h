// The limits of the queue API that both the server and the command line use
// (docs/reference/grpc-api.md#queues-service).
#ifndef TRIREME_PROTO_QUEUE_LIMITS_H_
#define TRIREME_PROTO_QUEUE_LIMITS_H_

namespace trireme {

inline constexpr int kQueueBatchMax = 10;  // Records or handles in one call.
inline constexpr int kQueueWaitSecondsMax = 20;
// The default of the AWS endpoint and of `trireme queue receive`. Over gRPC an
// unset wait is 0, which means no wait.
inline constexpr int kQueueWaitSecondsDefault = 9;
inline constexpr int kQueueVisibilitySecondsMax = 43'200;

}  // namespace trireme

#endif  // TRIREME_PROTO_QUEUE_LIMITS_H_
