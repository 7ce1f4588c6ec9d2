// SettledStreams finds streams for those who describe them. A stream that
// changes is ready within milliseconds, but who waits for that and is told "not
// yet" asks again after seconds: so the answer is held back for a moment.
//
// Owned by the Broker; thread-safe.
#ifndef TRIREME_SERVER_STREAMS_ADMIN_SETTLED_STREAMS_H_
#define TRIREME_SERVER_STREAMS_ADMIN_SETTLED_STREAMS_H_

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "server/base/api/request_context.h"
#include "server/base/api/resource_names.h"
#include "server/base/api/router.h"
#include "server/base/api/task.h"
#include "server/base/api/timers.h"
#include "storage/base/clock.h"

namespace trireme {

class SettledStreams {
 public:
  // All pointers must outlive it.
  struct Parts {
    Router* router = nullptr;
    Timers* timers = nullptr;
    Clock* clock = nullptr;
    absl::Duration patience;  // How long a response is held back at most.
  };

  explicit SettledStreams(const Parts& parts) : parts_(parts) {}

  // As Router::FindFresh.
  Task<absl::StatusOr<StreamPtr>> Find(StreamRef ref, RequestContext context);

 private:
  const Parts parts_;  // Set at construction.
};

}  // namespace trireme

#endif  // TRIREME_SERVER_STREAMS_ADMIN_SETTLED_STREAMS_H_
