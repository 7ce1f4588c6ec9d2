// ReadGoal is how far a reader must get in each shard to have caught up. It is
// found behind read barriers, so silence or a lagging replica never counts.
#ifndef TRIREME_SERVER_STREAMS_CONSUMING_READ_GOAL_H_
#define TRIREME_SERVER_STREAMS_CONSUMING_READ_GOAL_H_

#include <cstdint>
#include <map>
#include <optional>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "server/streams/consuming/consume_scope.h"

namespace trireme {

struct ReadGoal {
  // The position after each shard's newest record. A closed shard has the
  // highest one, because its end must be read.
  std::map<ShardIndex, Counter> tips;
  int64_t newest_arrival_ms = 0;
  // The heartbeat counts of a group's workers, when they were first needed.
  std::optional<std::map<WorkerNumber, uint64_t>> heartbeats;
};

// It covers every record that was acknowledged before the call. Like the next
// function, it runs in the scope's strand.
Task<absl::StatusOr<ReadGoal>> FindReadGoal(ConsumeScope* scope);

// Waits until no further record can arrive before `scope->until()`, or until
// the call has ended.
Task<absl::Status> AwaitUntil(ConsumeScope* scope);

}  // namespace trireme

#endif  // TRIREME_SERVER_STREAMS_CONSUMING_READ_GOAL_H_
