// QueueSteps is the cluster for who takes a queue over (queue_takeover.h): its
// row in the meta group's table, the groups that have journals, and their logs.
#ifndef TRIREME_SERVER_QUEUES_QUEUE_STEPS_H_
#define TRIREME_SERVER_QUEUES_QUEUE_STEPS_H_

#include <memory>
#include <string>

#include "absl/time/time.h"
#include "replication/replicas.h"
#include "server/base/api/request_context.h"
#include "server/queues/queue_takeover.h"
#include "server/streams/reading/shard_logs.h"
#include "server/streams/tables/outlet_table.h"
#include "storage/base/clock.h"

namespace trireme {

class QueueSteps : public TakeoverSteps {
 public:
  // All pointers must outlive it.
  QueueSteps(std::string queue, const QueueTable* queues, Replicas* replicas,
             const ShardLogs* logs, const Clock* clock)
      : queue_(std::move(queue)),
        queues_(queues),
        replicas_(replicas),
        logs_(logs),
        clock_(clock) {}

  absl::Status UpdateRow(RowChange change) override;
  ProposalOutcome Propose(GroupId group,
                          std::shared_ptr<const ProposalBody> body) override;
  absl::Status Read(const LogPlace& place, TakeBatch take) override;
  // When what is read has all that was acknowledged before.
  absl::Status AwaitFresh(const std::vector<LogPlace>& places) const;
  // For one step.
  RequestContext NewContext() const { return {clock_, kTimeout}; }

 private:
  static constexpr absl::Duration kTimeout = absl::Seconds(5);

  // Set at construction.
  const std::string queue_;
  const QueueTable* const queues_;
  Replicas* const replicas_;
  const ShardLogs* const logs_;
  const Clock* const clock_;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_QUEUES_QUEUE_STEPS_H_
