// ClaimRequests asks for shards on behalf of subscriptions of registered
// consumers (docs/internals/decisions/0007): proposes claims to the group of
// the shard. While one proposal to a group is under way, further claims wait
// for the next and ride on it together, so that many subscriptions cost few
// entries.
//
// Owned by SubscribeOperations; thread-safe.
#ifndef TRIREME_SERVER_STREAMS_READING_CLAIM_REQUESTS_H_
#define TRIREME_SERVER_STREAMS_READING_CLAIM_REQUESTS_H_

#include <memory>
#include <string>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/container/flat_hash_map.h"
#include "absl/status/status.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "replication/replicas.h"
#include "server/base/api/consumer_names.h"
#include "server/base/api/request_context.h"
#include "server/base/api/router.h"
#include "server/base/api/task.h"
#include "server/streams/reading/shard_claims.h"
#include "storage/base/clock.h"

namespace trireme {

namespace v1 {
class Command;
}

// As it is, it changes nothing, and the data groups of every release apply it.
v1::Command EmptyClaimsCommand();

class ClaimRequests {
 public:
  // All pointers must outlive this.
  ClaimRequests(ShardClaims* claims, const Router* router, Replicas* replicas,
                Clock* clock)
      : claims_(claims), router_(router), replicas_(replicas), clock_(clock) {}

  // A number for a subscription, to be claimed with.
  uint64_t NewSubscription();

  // Adds a claim to the ShardClaims and proposes it. It is decided when the
  // time of all that were waiting for the group before it is up, too: granted,
  // refused (ResourceInUse) or given up.
  Task<absl::Status> Claim(WantedShard wanted, ConsumerName consumer,
                           std::weak_ptr<Subscription> subscription,
                           RequestContext context);

 private:
  struct Asked {
    ClaimKey key;
    uint64_t subscription = 0;
    absl::Duration deadline;  // Monotonic.
  };
  using Batch = std::vector<Asked>;
  // What one group is asked.
  struct Queue {
    bool in_flight = false;
    Batch waiting;
  };

  void Enqueue(GroupId group, const Asked& asked);
  // Proposes `batch`, and then the group's queue until that is empty.
  Task<> ProposeAll(GroupId group, Batch batch);
  static v1::Command CommandOf(const Batch& batch);
  // Has the batch's latest deadline.
  RequestContext ContextOf(const Batch& batch) const;
  // Keeps only the claims that are worth proposing again, and gives up the
  // rest.
  void KeepRetries(const absl::Status& failure, Batch* batch);
  // Of a group that is elsewhere, by its answer.
  void Decide(const Batch& batch, const std::string& reply);
  // The entry is applied somewhere: once it is here, it is decided.
  Task<> AwaitHere(GroupId group, Batch batch);

  // Set at construction.
  ShardClaims* const claims_;
  const Router* const router_;
  Replicas* const replicas_;
  Clock* const clock_;

  absl::Mutex mu_;
  absl::flat_hash_map<GroupId, Queue> queues_ ABSL_GUARDED_BY(mu_);
};

}  // namespace trireme

#endif  // TRIREME_SERVER_STREAMS_READING_CLAIM_REQUESTS_H_
