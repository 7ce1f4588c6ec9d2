// ShardSource decides which shards the client of a Consume call holds, and what
// becomes of its progress. GroupMember does that with the leases of a consumer
// group, and StreamFollower without one.
//
// Its methods run in the call's strand.
#ifndef TRIREME_SERVER_STREAMS_CONSUMING_SHARD_SOURCE_H_
#define TRIREME_SERVER_STREAMS_CONSUMING_SHARD_SOURCE_H_

#include <memory>

#include "absl/status/status.h"
#include "server/base/api/task.h"
#include "server/streams/consuming/read_goal.h"
#include "trireme/v1/consume.pb.h"

namespace trireme {

using ConsumeRequestPtr = std::shared_ptr<const v1::ConsumeRequest>;

class ShardSource {
 public:
  virtual ~ShardSource() = default;

  // Sends `opened`, and the changes since the client's previous call.
  virtual Task<absl::Status> Open(int64_t clock_ms) = 0;
  virtual absl::Status OnProgress(const ConsumeRequestPtr& request) = 0;
  // Returns whether the next tick should come soon.
  virtual bool OnTick() = 0;
  virtual bool HasReached(ReadGoal& goal) = 0;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_STREAMS_CONSUMING_SHARD_SOURCE_H_
