// QueueOperations is what clients do with queues
// (docs/reference/grpc-api.md#queues-service): calls about records go to the
// node that keeps the queue.
//
// Owned by the Broker; thread-safe; nothing blocks.
#ifndef TRIREME_SERVER_QUEUES_QUEUE_OPERATIONS_H_
#define TRIREME_SERVER_QUEUES_QUEUE_OPERATIONS_H_

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "server/base/api/queue_api.h"
#include "server/base/api/request_context.h"
#include "server/base/api/router.h"
#include "server/base/api/signed_token.h"
#include "server/base/api/task.h"
#include "server/base/api/timers.h"
#include "server/base/limits/limits_profile.h"
#include "server/base/peers/node_calls.h"
#include "server/queues/kept_queues.h"
#include "server/streams/tables/outlet_operations.h"
#include "storage/base/clock.h"

namespace trireme {

// All outlive it.
struct QueueOperationsParts {
  const QueueTable* queues = nullptr;
  KeptQueues* kept = nullptr;
  Router* router = nullptr;
  const ShardLogs* logs = nullptr;
  const NodeCalls* nodes = nullptr;  // Null: there are no other nodes.
  const TokenSigner* signer = nullptr;
  Timers* timers = nullptr;
  Clock* clock = nullptr;
  LimitsOptions limits;
};

// The reply to `call` in a peer's response. A response that does not fit the
// call becomes a reply with an InternalFailure.
v1::QueueReply QueueReplyIn(v1::NodeReply response, const v1::QueueCall& call);

class QueueOperations : public OutletOperations<Queue> {
 public:
  explicit QueueOperations(const QueueOperationsParts& parts)
      : OutletOperations(parts.queues, parts.router, parts.logs, parts.clock),
        parts_(parts) {}

  Task<absl::StatusOr<FoundQueue>> Create(CreateQueueRequest request,
                                          RequestContext context);
  Task<absl::StatusOr<FoundQueue>> Update(UpdateQueueRequest request,
                                          RequestContext context);

  // Whose leader keeps the queue, as this node knows it.
  GroupId GroupOf(absl::string_view arn) const;
  // Empty when nothing came while it waited.
  Task<absl::StatusOr<std::vector<QueueRecord>>> Receive(
      ReceiveRequest request);
  // They were received for somebody who had left: others get them at once.
  void GiveBack(absl::string_view arn, bool dead,
                const std::vector<QueueRecord>& records);
  // What came of each entry, in order.
  Task<absl::StatusOr<std::vector<absl::Status>>> Settle(
      DeliveriesRequest request, RequestContext context);
  // Asks the node that owns the queue. Errors: kNoLeader if there is none.
  Task<absl::StatusOr<v1::MeasuredBacklog>> MeasureBacklog(
      absl::string_view arn, RequestContext context);

 private:
  // Sends the call to the queue's owner, and again while there is none and time
  // is left.
  Task<v1::QueueReply> Send(v1::QueueCall call, RequestContext context);
  std::string HandleOf(const std::string& queue, bool dead,
                       const v1::Delivery& delivery) const;
  absl::StatusOr<v1::Delivery> ReadHandle(const std::string& queue, bool dead,
                                          const DeliveryEntry& entry) const;

  const QueueOperationsParts parts_;  // Set at construction.
};

}  // namespace trireme

#endif  // TRIREME_SERVER_QUEUES_QUEUE_OPERATIONS_H_
