// ConsumerGroupOperations is what workers of consumer groups and those who look
// after them ask of the meta group (docs/internals/decisions/0010): every
// change is a command whose conditions the state machine checks.
//
// Owned by the Broker; thread-safe.
#ifndef TRIREME_SERVER_STREAMS_CONSUMERS_CONSUMER_GROUP_OPERATIONS_H_
#define TRIREME_SERVER_STREAMS_CONSUMERS_CONSUMER_GROUP_OPERATIONS_H_

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "replication/replicas.h"
#include "server/base/api/consumer_group_api.h"
#include "server/base/api/router.h"
#include "server/streams/consumers/consumer_group_description.h"
#include "server/streams/consumers/heartbeats.h"
#include "storage/base/clock.h"
#include "storage/consumer_groups/lease_table.h"

namespace trireme {

namespace v1 {
class GroupCommand;
}
class FeatureGate;
class ReadOperations;

// What they stand on; all must outlive them.
struct ConsumerGroupParts {
  const LeaseTable* leases = nullptr;
  Router* router = nullptr;
  Replicas* replicas = nullptr;
  const ShardReader* reader = nullptr;
  const TokenSigner* signer = nullptr;
  WorkPool* pool = nullptr;
  Timers* timers = nullptr;
  Clock* clock = nullptr;
  ReadOperations* reads = nullptr;
  const FeatureGate* gate = nullptr;
};

class ConsumerGroupOperations {
 public:
  // One each, in order; OK or kLeaseLost, kInvalidArgument, kLimitExceeded.
  using Results = std::vector<absl::Status>;

  explicit ConsumerGroupOperations(const ConsumerGroupParts& parts)
      : parts_(parts),
        heartbeats_(parts.leases, parts.router, parts.replicas, parts.timers,
                    parts.clock),
        description_(parts.leases, parts.router, parts.replicas, parts.reader,
                     parts.signer, parts.pool, parts.clock) {}

  Task<absl::StatusOr<JoinedGroup>> Join(JoinGroupRequest request,
                                         RequestContext context);
  // Says that the worker lives; answered with its leases. Errors:
  // kWorkerExpired, kWorkerReplaced.
  Task<absl::StatusOr<WorkerLeases>> Heartbeat(HeartbeatRequest request,
                                               RequestContext context);
  Task<absl::StatusOr<Results>> Checkpoint(
      WorkerHandle worker, std::vector<ShardCheckpoint> checkpoints,
      RequestContext context);
  Task<absl::StatusOr<Results>> Release(WorkerHandle worker,
                                        std::vector<LeaseRef> leases,
                                        RequestContext context);
  Task<absl::Status> Leave(WorkerHandle worker, RequestContext context);
  Task<absl::Status> Assign(ConsumerGroupAddress address,
                            std::vector<LeaseAssignment> assignments,
                            RequestContext context);
  Task<absl::StatusOr<std::vector<ConsumerGroupSummary>>> List(
      StreamAddress stream, RequestContext context);
  Task<absl::StatusOr<DescribeGroupResponse>> Describe(
      DescribeGroupRequest request, RequestContext context);
  Task<absl::Status> Reset(ConsumerGroupAddress address, StartingPosition from,
                           RequestContext context);
  // Errors: as ResetConsumerGroupShard of consumer_groups.proto.
  Task<absl::StatusOr<ResetShardResponse>> ResetShard(ResetShardRequest request,
                                                      RequestContext context);
  // Returns the record's shard. Errors: as SkipRecord of consumer_groups.proto.
  Task<absl::StatusOr<ShardIndex>> SkipRecord(SkipRecordRequest request,
                                              RequestContext context);
  Task<absl::Status> Delete(ConsumerGroupAddress address,
                            RequestContext context);

 private:
  struct Found {
    StreamPtr stream;
    ConsumerGroupId id;
    ConsumerGroup group;  // Without what its workers keep with the leases.
  };
  struct Selection;
  struct PlannedCheckpoints;

  // After a barrier.
  Task<absl::StatusOr<Found>> Find(ConsumerGroupAddress address,
                                   RequestContext context);
  // By the streams as they are known here.
  absl::StatusOr<PlannedCheckpoints> PlanCheckpoints(
      const WorkerHandle& worker,
      const std::vector<ShardCheckpoint>& checkpoints) const;
  // Proposes a change of a group that was just found.
  Task<absl::Status> Change(const Found& found, v1::GroupCommand command,
                            RequestContext context);
  // Returns the state machine's reply.
  Task<absl::StatusOr<std::string>> Propose(v1::GroupCommand command,
                                            RequestContext context);

  // Set at construction.
  const ConsumerGroupParts parts_;

  // Thread-safe.
  Heartbeats heartbeats_;
  ConsumerGroupDescription description_;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_STREAMS_CONSUMERS_CONSUMER_GROUP_OPERATIONS_H_
