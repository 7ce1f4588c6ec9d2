// Subscriptions makes and counts a node's subscriptions, and ends them all
// when the node stops. No thread stands behind a subscription: what wakes it
// runs it.
//
// Owned by the Broker; thread-safe; nothing survives a crash.
#ifndef TRIREME_SERVER_STREAMS_READING_SUBSCRIPTIONS_H_
#define TRIREME_SERVER_STREAMS_READING_SUBSCRIPTIONS_H_

#include <cstddef>
#include <memory>

#include "absl/status/statusor.h"
#include "server/streams/reading/open_calls.h"
#include "server/streams/reading/subscription.h"

namespace trireme {

class Subscriptions {
 public:
  Subscriptions(const SubscriptionContext& context, size_t count_max)
      : context_(context), all_("subscriptions", count_max) {}

  // A subscription that waits for its Begin. Overloaded when there are too
  // many, Unavailable once stopping.
  absl::StatusOr<std::shared_ptr<Subscription>> Add(SubscriptionSink* sink);

  // Ends every subscription with Unavailable: their clients subscribe again,
  // at another node. No new one is made.
  void Stop();

  // Permissions have changed, or a replica has become stale.
  void Recheck();

  size_t count() const;

 private:
  const SubscriptionContext context_;  // Set at construction.
  OpenCalls<Subscription> all_;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_STREAMS_READING_SUBSCRIPTIONS_H_
