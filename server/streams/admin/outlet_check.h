// OutletCheck finds out whether a queue or a channel reads a stream.
//
// Owned by the Broker; thread-safe.
#ifndef TRIREME_SERVER_STREAMS_ADMIN_OUTLET_CHECK_H_
#define TRIREME_SERVER_STREAMS_ADMIN_OUTLET_CHECK_H_

#include "absl/status/status.h"
#include "server/base/api/request_context.h"
#include "server/base/api/router.h"
#include "server/base/api/task.h"
#include "server/streams/tables/outlet_operations.h"

namespace trireme {

class OutletCheck {
 public:
  // All pointers must outlive it.
  OutletCheck(Router* router, const OutletOperations<Queue>* queues,
              const OutletOperations<Channel>* channels)
      : router_(router), queues_(queues), channels_(channels) {}

  // ResourceInUse while a queue or a channel reads the stream.
  Task<absl::Status> CheckIsUnread(StreamAddress address,
                                   RequestContext context) const {
    CO_ASSIGN_OR_RETURN(const StreamRef ref,
                        ResolveStream(address, router_->account()));
    CO_ASSIGN_OR_RETURN(const StreamPtr stream,
                        co_await router_->FindFresh(ref, context));
    co_return CheckIsNotRead(*stream, *queues_, *channels_);
  }

 private:
  // Set at construction.
  Router* const router_;
  const OutletOperations<Queue>* const queues_;
  const OutletOperations<Channel>* const channels_;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_STREAMS_ADMIN_OUTLET_CHECK_H_
