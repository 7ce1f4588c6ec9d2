// ProducerHandover tells the children of sealed shards what those knew of their
// producers, before anything is put to them: so a record that is sent again
// after a reshard is still written once (docs/internals/decisions/0009).
//
// Owned by a StreamLifecycle; keeps nothing between two runs. What is told
// again changes nothing.
#ifndef TRIREME_SERVER_STREAMS_LEADER_PRODUCER_HANDOVER_H_
#define TRIREME_SERVER_STREAMS_LEADER_PRODUCER_HANDOVER_H_

#include <functional>
#include <set>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "replication/replicas.h"
#include "server/base/api/task.h"
#include "server/base/api/timers.h"
#include "storage/base/clock.h"
#include "storage/base/ids.h"
#include "storage/catalog/catalog.h"
#include "storage/shards/producer_row.h"

namespace trireme {

// What this node's replica knows of the producers of a shard.
using ReadProducers =
    std::function<absl::StatusOr<std::vector<ProducerRow>>(GroupId, ShardKey)>;
using ShardSet = std::set<ShardIndex>;

class ProducerHandover {
 public:
  // The pointers must outlive this, and this its runs.
  ProducerHandover(Replicas* replicas, Timers* timers, Clock* clock,
                   ReadProducers read)
      : replicas_(replicas),
        timers_(timers),
        clock_(clock),
        read_(std::move(read)) {}

  struct Outcome {
    absl::Status status;  // The first reason for what follows.
    ShardSet untold;      // Parents one of whose children does not know.
  };
  // `parents` of the stream's reshards, which are sealed and have producers.
  // `may_archive`: the cluster has format level 5.
  Task<Outcome> Run(const Stream& stream, const ShardSet& parents,
                    bool may_archive);

 private:
  struct ChildImport;
  struct RunState;

  // Ends once this replica has applied the seals.
  Task<> AwaitSeals(RunState* state);
  // The next commands, one reshard after the other, and as many as may be in
  // flight together.
  std::vector<ChildImport> TakeImports(RunState* state) const;
  // All that the parents of a reshard know.
  absl::StatusOr<std::vector<ProducerRow>> ReadParents(
      const Stream& stream, const Reshard& reshard) const;
  // Queues the commands for the children of a reshard.
  absl::Status Prepare(const Reshard& reshard, RunState* state) const;

  // Set at construction.
  Replicas* const replicas_;
  Timers* const timers_;
  Clock* const clock_;
  const ReadProducers read_;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_STREAMS_LEADER_PRODUCER_HANDOVER_H_
