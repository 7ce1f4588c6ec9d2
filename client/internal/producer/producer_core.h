// The state and the threads behind a Producer. client/producer.h describes it.
#ifndef TRIREME_CLIENT_INTERNAL_PRODUCER_PRODUCER_CORE_H_
#define TRIREME_CLIENT_INTERNAL_PRODUCER_PRODUCER_CORE_H_

#include <atomic>
#include <map>
#include <memory>
#include <optional>
#include <thread>
#include <vector>

#include "absl/base/call_once.h"
#include "absl/container/flat_hash_map.h"
#include "absl/synchronization/mutex.h"
#include "client/internal/producer/key_cache.h"
#include "client/internal/producer/process_exit.h"
#include "client/internal/producer/producer_lane.h"
#include "client/internal/rpc/shard_map.h"
#include "client/producer.h"

namespace trireme::client {

class Producer::Core {
 public:
  Core(Client& client, ProducerOptions options);
  ~Core();

  absl::Status Put(ProducerRecord&& record, PutCallback&& done);
  absl::Status TryPut(ProducerRecord&& record, PutCallback&& done);
  absl::Status WaitForRoom(absl::Time deadline);
  ProducerMetrics metrics() const;
  FlushStatus Flush();
  FlushStatus Close();
  void Abandon();
  // Fails in the child of a fork, where nothing else may be used.
  absl::Status CheckProcess() const;
  const std::shared_ptr<FailureLedger>& failures() const {
    return shared_.failures;
  }
  std::shared_ptr<FailureLedger> NewLedger() const {
    return std::make_shared<FailureLedger>(shared_.options.stream_name);
  }

 private:
  using Lanes = std::vector<std::unique_ptr<ProducerLane>>;
  using Group = std::optional<uint32_t>;  // None: not known.
  // What lanes had done at some moment.
  struct Sent {
    absl::Time at;
    absl::Duration request_time;  // Of all requests.
  };
  enum class Wait { kYes, kNo };

  void Watch();
  void LeaveSilentNodes();
  void Abort();
  void AwaitOutcomes();
  void DeliverAtExit();
  void Release();
  // Encodes its headers, too.
  absl::Status Check(const ProducerRecord& record, std::string& headers) const;
  // Its bytes are acquired.
  absl::Status Enqueue(NewRecord added, Wait wait);
  // Shards can be learned when no record is under way, before one comes in:
  // when they are to be, all callers of Put wait for that.
  bool LearningIsDue(absl::Time now);
  // Learns them, or waits for another caller who does, until `deadline`. False:
  // records are under way.
  bool LearnShards(absl::Time deadline);
  // Until when to wait for that; in the past: not now.
  absl::Time QuietUntil(absl::Time now);
  void AwaitQuiet(absl::Time deadline);
  // Shares the groups of `shards_` out among lanes.
  void ChooseHomes() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void LimitBacklog() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  // Several requests a lane have been under way at a time since the last call.
  bool IsBusy() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  const Lanes& LanesOf(Group home) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  // These two hold while the record's bytes are acquired: no shards are learned
  // then. Null: the shard is not known.
  const ShardMap::Shard* ShardOf(const ProducerRecord& record);
  ProducerLane& LaneOf(const NewRecord& added);
  std::vector<ProducerLane*> AllLanes();
  void SealAll();
  // What idle lanes hold, when somebody waits.
  void SealAwaited();
  size_t LaneCount() const {  // Of a home.
    return static_cast<size_t>(shared_.options.lanes);
  }
  bool NotLearning() const { return !learning_; }

  // Set at construction.
  const absl::Status options_status_;  // What is wrong with them.
  Client& client_;

  ProducerShared shared_;
  Cancellation stop_watch_;                  // Has a lock of its own.
  std::atomic<uint64_t> times_learned_ = 0;  // Changed under mu_.
  // What the topology said last, so that not each record asks: when learning
  // is due, in Unix nanoseconds, and its changes() then. Changed under mu_.
  std::atomic<int64_t> due_at_ns_ = 0;
  std::atomic<uint64_t> due_as_of_ = 0;

  // Changed under mu_. A learner sets it and then finds the budget empty, and
  // Put acquires from the budget and then finds it unset. So Put needs no lock
  // for the next three, which change only under mu_ and while it is set.
  std::atomic<bool> learning_ = false;
  std::shared_ptr<const ShardMap> shards_;
  std::optional<KeyCache> keys_;                       // Of those.
  absl::flat_hash_map<uint32_t, const Lanes*> homes_;  // By group.

  mutable absl::Mutex mu_;
  // By the group to whose leader they go, the home of all that take them.
  std::map<Group, Lanes> lanes_ ABSL_GUARDED_BY(mu_);
  Sent sent_ ABSL_GUARDED_BY(mu_) = {absl::InfinitePast(), {}};
  // What the lanes say in shared_.shards_changed was taken note of.
  bool change_seen_ ABSL_GUARDED_BY(mu_) = false;
  // When callers of Put may wait again, and until when they do now.
  absl::Time quiet_at_ ABSL_GUARDED_BY(mu_) = absl::InfinitePast();
  absl::Time quiet_until_ ABSL_GUARDED_BY(mu_) = absl::InfinitePast();

  absl::once_flag closing_;
  std::atomic<bool> is_abandoned_ = false;
  std::atomic<bool> is_exiting_ = false;  // Then Put takes no records.

  // Breaks calls that no longer answer, asks who leads.
  std::thread watch_;
  std::optional<Cancellation::Hook> on_cancel_;  // Uses the lanes.
  std::optional<ExitHook> on_exit_;
};

}  // namespace trireme::client

#endif  // TRIREME_CLIENT_INTERNAL_PRODUCER_PRODUCER_CORE_H_
