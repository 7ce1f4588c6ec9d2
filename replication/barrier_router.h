// BarrierRouter gets a read index for each read barrier from its group's
// leader, on this node or on another, and answers the same requests of peers
// (docs/internals/replication.md#read-barriers).
//
// Owned by the GroupLoop, for its turns. Nothing survives a crash.
#ifndef TRIREME_REPLICATION_BARRIER_ROUTER_H_
#define TRIREME_REPLICATION_BARRIER_ROUTER_H_

#include <map>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "replication/group_table.h"
#include "replication/read_barriers.h"

namespace trireme {

class BarrierRouter {
 public:
  BarrierRouter(const GroupLoopOptions& options, const Clock* clock,
                GroupTable* groups, Outbox* outbox);

  void Add(PendingBarrier barrier);
  // Takes the envelope's reads and read indexes.
  void OnEnvelope(const Envelope& envelope);

  // For the replicas of this node.
  ReadBarriers& local(GroupId id) { return local_[id.value()]; }
  void AskLocal(RaftGroup& group);
  // The core has confirmed a read index, or has failed to.
  void Answer(RaftGroup& group, uint64_t context,
              absl::StatusOr<LogIndex> index);

  // For the groups of other cells.
  void AskRemote();
  void ExpireRemote(absl::Duration now);

 private:
  // Who asked the core for a read index.
  struct ReadOrigin {
    NodeId node;
    uint64_t question = 0;
  };

  void Ask(GroupId id, NodeId leader, ReadBarriers& barriers);
  void RequestRead(RaftGroup& group, uint64_t context, ReadOrigin origin);
  void OnReadIndex(NodeId from, const ForwardedReadIndex& answer);

  // Set at construction.
  const NodeId self_;
  const absl::Duration ask_again_;
  const Clock* const clock_;
  GroupTable* const groups_;
  Outbox* const outbox_;

  std::vector<ReadBarriers> local_;  // By group.
  std::map<GroupId, ReadBarriers> remote_;
  uint64_t next_read_;  // Numbers read contexts and questions alike.
  absl::flat_hash_map<uint64_t, ReadOrigin> reads_;  // By the core's context.
};

}  // namespace trireme

#endif  // TRIREME_REPLICATION_BARRIER_ROUTER_H_
