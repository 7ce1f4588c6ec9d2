// SubscribeOperations is SubscribeToShard before its first event: whose stream
// and position is meant, and, for a registered consumer, whether the shard may
// be its own (docs/reference/grpc-api.md#subscribetoshard,
// docs/internals/decisions/0007).
//
// Owned by the Broker; thread-safe.
#ifndef TRIREME_SERVER_STREAMS_CONSUMERS_SUBSCRIBE_OPERATIONS_H_
#define TRIREME_SERVER_STREAMS_CONSUMERS_SUBSCRIBE_OPERATIONS_H_

#include <cstdint>
#include <memory>

#include "absl/status/statusor.h"
#include "replication/replicas.h"
#include "server/base/api/api.h"
#include "server/base/api/consumer_names.h"
#include "server/base/api/rate_limits.h"
#include "server/base/api/router.h"
#include "server/streams/reading/claim_requests.h"
#include "server/streams/reading/read_operations.h"
#include "server/streams/reading/shard_claims.h"
#include "server/streams/reading/subscription.h"
#include "server/streams/reading/subscriptions.h"
#include "storage/base/clock.h"

namespace trireme {

class SubscribeOperations {
 public:
  // All pointers must outlive the operations.
  struct Parts {
    Router* router = nullptr;
    ReadOperations* reads = nullptr;
    Subscriptions* subscriptions = nullptr;
    ShardClaims* claims = nullptr;
    Replicas* replicas = nullptr;
    const RateLimits* rates = nullptr;
    Clock* clock = nullptr;
  };

  explicit SubscribeOperations(const Parts& parts)
      : parts_(parts),
        requests_(parts.claims, parts.router, parts.replicas, parts.clock) {}

  // `sink` gets the events until its Finish; an error instead of a
  // subscription means that it gets nothing. The request is copied. The
  // deadline is for finding the position and, of a registered consumer, for
  // claiming the shard: ResourceInUse when it is its other subscription's.
  absl::StatusOr<std::shared_ptr<Subscription>> Subscribe(
      const SubscribeToShardRequest& request, SubscriptionSink* sink,
      RequestContext context);

 private:
  struct Registration {
    StreamId stream;
    uint32_t consumer = 0;  // Its number.
  };

  // Outlives the client's call, which may end at any time.
  Task<> Begin(SubscribeToShardRequest request,
               std::shared_ptr<Subscription> subscription,
               RequestContext context);
  Task<absl::StatusOr<ShardPosition>> FindPosition(
      StreamAddress stream, const SubscribeToShardRequest& request,
      RequestContext context);
  // FindPosition for a registered consumer, which must also claim the shard.
  Task<absl::StatusOr<ShardPosition>> ClaimPosition(
      const SubscribeToShardRequest& request,
      std::weak_ptr<Subscription> subscription, RequestContext context);
  Task<absl::StatusOr<Registration>> FindRegistration(const ConsumerName& named,
                                                      RequestContext context);

  // Set at construction.
  const Parts parts_;

  ClaimRequests requests_;  // Thread-safe.
};

}  // namespace trireme

#endif  // TRIREME_SERVER_STREAMS_CONSUMERS_SUBSCRIBE_OPERATIONS_H_
