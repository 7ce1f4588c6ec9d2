// OutletCheck finds out whether a queue or a channel reads a stream.
//
// Owned by the Broker; thread-safe.
#ifndef TRIREME_SERVER_STREAMS_ADMIN_OUTLET_CHECK_H_
#define TRIREME_SERVER_STREAMS_ADMIN_OUTLET_CHECK_H_

#include <utility>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "server/base/api/router.h"
#include "server/streams/tables/outlet_operations.h"

namespace trireme {

class OutletCheck {
 public:
  // All pointers must outlive it.
  OutletCheck(Router* router, const OutletOperations<Queue>* queues,
              const OutletOperations<Channel>* channels)
      : router_(router), queues_(queues), channels_(channels) {}

  // ResourceInUse while a queue or a channel reads the stream.
  void CheckIsUnread(const StreamAddress& stream, absl::Duration timeout,
                     absl::AnyInvocable<void(absl::Status)> done) const {
    const auto ref = ResolveStream(stream, router_->account());
    if (!ref.ok()) return done(ref.status());
    router_->FindFresh(*ref, timeout,
                       [this, done = std::move(done)](
                           const absl::StatusOr<StreamPtr>& found) mutable {
                         if (!found.ok()) return done(found.status());
                         done(CheckIsNotRead(**found, *queues_, *channels_));
                       });
  }

 private:
  // Set at construction.
  Router* const router_;
  const OutletOperations<Queue>* const queues_;
  const OutletOperations<Channel>* const channels_;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_STREAMS_ADMIN_OUTLET_CHECK_H_
