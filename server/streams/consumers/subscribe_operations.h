// SubscribeOperations is SubscribeToShard before its first event: whose stream
// and position is meant, and, for a registered consumer, whether the shard may
// be its own (docs/reference/grpc-api.md#subscribetoshard,
// docs/internals/decisions/0007).
//
// Owned by the Broker; thread-safe.
#ifndef TRIREME_SERVER_STREAMS_CONSUMERS_SUBSCRIBE_OPERATIONS_H_
#define TRIREME_SERVER_STREAMS_CONSUMERS_SUBSCRIBE_OPERATIONS_H_

#include <memory>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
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
  // All pointers must outlive this.
  SubscribeOperations(Router* router, ReadOperations* reads,
                      Subscriptions* subscriptions, ShardClaims* claims,
                      Replicas* replicas, const RateLimits* rates, Clock* clock)
      : router_(router),
        reads_(reads),
        subscriptions_(subscriptions),
        requests_(claims, replicas, clock),
        claims_(claims),
        rates_(rates),
        clock_(clock) {}

  // `sink` gets the events until its Finish; an error instead of a
  // subscription means that it gets nothing. The request is copied. `timeout`
  // is for finding the position and, of a registered consumer, for claiming the
  // shard: ResourceInUse when it is its other subscription's.
  absl::StatusOr<std::shared_ptr<Subscription>> Subscribe(
      const SubscribeToShardRequest& request, absl::Duration timeout,
      SubscriptionSink* sink);

 private:
  // A request on its way; outlives its call, which may be gone any time.
  struct Call;
  using CallPtr = std::shared_ptr<Call>;

  void FindConsumer(CallPtr call);
  void FindPosition(CallPtr call);
  void Confirm(CallPtr call, ShardPosition found);
  void EnterOfConsumer(CallPtr call, ShardPosition position);
  void Claim(CallPtr call, ShardPosition position);
  absl::Duration TimeLeft(const Call& call) const;

  // Set at construction.
  Router* const router_;
  ReadOperations* const reads_;
  Subscriptions* const subscriptions_;
  ClaimRequests requests_;
  ShardClaims* const claims_;
  const RateLimits* const rates_;
  Clock* const clock_;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_STREAMS_CONSUMERS_SUBSCRIBE_OPERATIONS_H_
