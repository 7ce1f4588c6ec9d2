// KeptQueues has the keepers of those queues that this node is to keep: whose
// journal's group it leads. It takes queues over when that changes, brings new
// ones to life, and ends those that are deleted.
//
// Owned by the Broker. Thread-safe; nothing survives a crash.
#ifndef TRIREME_SERVER_QUEUES_KEPT_QUEUES_H_
#define TRIREME_SERVER_QUEUES_KEPT_QUEUES_H_

#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/synchronization/mutex.h"
#include "replication/replicas.h"
#include "server/base/api/task.h"
#include "server/base/api/timers.h"
#include "server/base/api/work_pool.h"
#include "server/base/peers/node_call_receiver.h"
#include "server/queues/backlog_meter.h"
#include "server/queues/queue_keeper.h"
#include "server/queues/queue_steps.h"
#include "server/streams/reading/shard_logs.h"
#include "server/streams/tables/outlet_table.h"
#include "storage/base/clock.h"
#include "storage/catalog/catalog.h"

namespace trireme {

// All outlive it; the pools and timers are stopped before.
struct KeptQueuesParts {
  const QueueTable* queues = nullptr;
  Replicas* replicas = nullptr;
  const ShardLogs* logs = nullptr;
  WorkPool* far_pool = nullptr;  // Its threads may wait for other nodes.
  QueueKeeperParts keeper;
  // No other node takes calls: this one keeps all queues.
  bool is_alone = false;
};

class KeptQueues : public NodeCallService {
 public:
  explicit KeptQueues(const KeptQueuesParts& parts) : parts_(parts) {}

  void Start();
  void Stop();
  bool has_stopped() const;

  // The group that has the queue's journal, or is to have the next one.
  GroupId HomeOf(const v1::QueueRow& queue) const;
  bool IsKeptHere(GroupId home) const;
  // Errors in the reply: kNoLeader when the queue is not kept here (yet),
  // kDiskFull when its journal cannot be written.
  Task<v1::QueueReply> Call(v1::QueueCall call);

  // Those that are kept here, by id.
  std::map<std::string, QueueCounts> Counts() const;
  // Their backlogs as measured within the last few seconds.
  std::map<std::string, v1::MeasuredBacklog> Backlogs() const;
  // The same for the other nodes.
  std::vector<QueueReport> Reports() const;

  // The ids of the queues that this node has failed to take over.
  std::vector<std::string> Unserved() const;

  // Call, for another node.
  Task<absl::StatusOr<v1::NodeReply>> Serve(v1::NodeCall call) override;

 private:
  // Why the last attempts to take a queue over have failed.
  struct Failure {
    absl::Status status;
    uint32_t attempts = 0;
    absl::Duration retry_at;  // Monotonic.
  };

  void Look();
  void LookAt(const Queue& queue);
  // Measures the backlogs that are due, on one thread of the far pool.
  void MeasureBacklogs();
  Task<v1::QueueReply> ReportBacklog(const std::string& id,
                                     std::shared_ptr<QueueKeeper> keeper);
  bool IsDueForTakeover(const std::string& id) const;
  void NoteTakeover(const Queue& queue, const absl::Status& outcome);
  // What callers get while the queue has no keeper here.
  absl::Status WhyNotServed(const std::string& id) const;
  // These block.
  void TakeOver(const Queue& queue, GroupId home);
  void Delete(const Queue& queue);
  absl::StatusOr<QueueState> Begin(const Queue& queue) const;
  int64_t EffectiveStartMs(const Queue& queue) const;
  QueueSteps StepsOf(const Queue& queue) const;
  // Does it on the pool, unless something is done for the queue already.
  void Do(const Queue& queue, WorkPool::Job job);

  std::shared_ptr<QueueKeeper> KeeperOf(const std::string& id) const;
  std::shared_ptr<BacklogMeter> MeterOf(const std::string& id) const;
  void Put(const std::string& id, std::shared_ptr<QueueKeeper> keeper);

  const KeptQueuesParts parts_;  // Set at construction.

  mutable absl::Mutex mu_;
  bool stopped_ ABSL_GUARDED_BY(mu_) = false;
  std::map<std::string, std::shared_ptr<QueueKeeper>> keepers_
      ABSL_GUARDED_BY(mu_);
  // One for each keeper. It outlives a takeover by this node itself.
  std::map<std::string, std::shared_ptr<BacklogMeter>> meters_
      ABSL_GUARDED_BY(mu_);
  bool is_measuring_ ABSL_GUARDED_BY(mu_) = false;
  std::map<std::string, Failure> failures_ ABSL_GUARDED_BY(mu_);
  std::set<std::string> busy_ ABSL_GUARDED_BY(mu_);
};

}  // namespace trireme

#endif  // TRIREME_SERVER_QUEUES_KEPT_QUEUES_H_
