// SettledStreams finds streams for those who describe them. A stream that
// changes is ready within milliseconds, but who waits for that and is told "not
// yet" asks again after seconds: so the answer is held back for a moment.
//
// Owned by the Broker; thread-safe.
#ifndef TRIREME_SERVER_STREAMS_ADMIN_SETTLED_STREAMS_H_
#define TRIREME_SERVER_STREAMS_ADMIN_SETTLED_STREAMS_H_

#include <memory>

#include "absl/time/time.h"
#include "server/base/api/resource_names.h"
#include "server/base/api/router.h"
#include "server/base/api/timers.h"
#include "storage/base/clock.h"

namespace trireme {

class SettledStreams {
 public:
  // All pointers must outlive this. `patience`: how long an answer is held back
  // at most.
  SettledStreams(Router* router, Timers* timers, Clock* clock,
                 absl::Duration patience)
      : router_(router), timers_(timers), clock_(clock), patience_(patience) {}

  // As Router::FindFresh.
  void Find(const StreamRef& ref, absl::Duration timeout, FoundStream found);

 private:
  struct Search;

  void Look(std::shared_ptr<Search> search);

  // Set at construction.
  Router* const router_;
  Timers* const timers_;
  Clock* const clock_;
  const absl::Duration patience_;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_STREAMS_ADMIN_SETTLED_STREAMS_H_
