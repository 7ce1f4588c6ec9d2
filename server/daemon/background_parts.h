// The parts of a node that all of its background jobs use. They are
// thread-safe, and outlive the jobs.
#ifndef TRIREME_SERVER_DAEMON_BACKGROUND_PARTS_H_
#define TRIREME_SERVER_DAEMON_BACKGROUND_PARTS_H_

#include <functional>

#include "replication/group_loop.h"
#include "server/daemon/node_disk.h"
#include "server/daemon/removal_clock.h"
#include "storage/base/clock.h"
#include "storage/base/monotonic_event.h"
#include "storage/state/state_machine.h"

namespace trireme {

// How often a background thread looks for work.
inline constexpr absl::Duration kUpkeepPeriod = absl::Milliseconds(500);

struct BackgroundParts {
  NodeId self;
  const Clock* clock = nullptr;
  StateMachine* state = nullptr;
  GroupLoop* loop = nullptr;
  NodeDisk disk;
  RemovalClock removal_clock;
  MonotonicEvent* stop = nullptr;  // Once it is set, the threads finish.
  std::function<void(const absl::Status&)> on_fatal;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_DAEMON_BACKGROUND_PARTS_H_
