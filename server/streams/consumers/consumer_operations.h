// ConsumerOperations is the part of the control plane about registered
// consumers (docs/reference/grpc-api.md#consumer). A registration
// is one entry of the meta group and takes effect with it: there is no work
// left to do while a consumer would be CREATING or DELETING, so none is ever
// found in these states.
//
// Owned by the Broker; thread-safe.
#ifndef TRIREME_SERVER_STREAMS_CONSUMERS_CONSUMER_OPERATIONS_H_
#define TRIREME_SERVER_STREAMS_CONSUMERS_CONSUMER_OPERATIONS_H_

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "replication/replicas.h"
#include "server/base/api/api.h"
#include "server/base/api/call_meter.h"
#include "server/base/api/consumer_api.h"
#include "server/base/api/router.h"
#include "server/base/api/settings_api.h"
#include "server/base/api/shard_iterator.h"
#include "server/streams/tables/outlet_table.h"
#include "storage/base/clock.h"

namespace trireme {

namespace v1 {
class Command;
}

class ConsumerOperations {
 public:
  // All pointers must outlive the operations.
  struct Parts {
    Router* router = nullptr;
    Replicas* replicas = nullptr;
    const TokenSigner* signer = nullptr;
    Clock* clock = nullptr;
    const CallMeter* meter = nullptr;
    const QueueTable* queues = nullptr;
  };

  explicit ConsumerOperations(const Parts& parts) : parts_(parts) {}

  Task<absl::StatusOr<FoundConsumer>> Register(RegisterConsumerRequest request,
                                               RequestContext context);
  Task<absl::Status> Deregister(ConsumerAddress consumer,
                                RequestContext context);
  Task<absl::StatusOr<FoundConsumer>> Describe(ConsumerAddress consumer,
                                               RequestContext context);
  Task<absl::StatusOr<ListConsumersResponse>> List(ListConsumersRequest request,
                                                   RequestContext context);
  // By ARN, all below.
  Task<absl::Status> AddTags(AddTagsRequest request, RequestContext context);
  Task<absl::Status> RemoveTags(RemoveTagsRequest request,
                                RequestContext context);
  Task<absl::StatusOr<ListTagsResponse>> ListTags(ListTagsRequest request,
                                                  RequestContext context);
  Task<absl::Status> PutPolicy(PutPolicyRequest request,
                               RequestContext context);
  // "{}" for a consumer that has none.
  Task<absl::StatusOr<std::string>> GetPolicy(StreamAddress resource,
                                              RequestContext context);
  Task<absl::Status> DeletePolicy(StreamAddress resource,
                                  RequestContext context);

 private:
  // The stream as it is after a read barrier, and the consumer in it.
  struct Found {
    StreamPtr stream;
    const ConsumerRow* consumer = nullptr;  // Of `stream`.
  };

  Task<absl::StatusOr<Found>> Find(ConsumerAddress consumer,
                                   RequestContext context);
  // Proposes a change of a consumer that was just found.
  Task<absl::Status> Change(const Found& found, v1::Command command,
                            RequestContext context);
  absl::Status CheckRoomFor(const Stream& stream, absl::string_view name) const;
  uint32_t ConsumersMax() const;  // Of a stream, including its queues.
  absl::StatusOr<ListConsumersResponse> ListFrom(const Stream& stream,
                                                 const std::string& after,
                                                 size_t limit) const;

  // Set at construction.
  const Parts parts_;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_STREAMS_CONSUMERS_CONSUMER_OPERATIONS_H_
