// Subscription is one SubscribeToShard call: it follows a shard's committed
// records on this node's replica and hands them to its sink, one event at a
// time. The next event is taken only when the previous one was written, so a
// slow subscriber holds at most one event and gets everything new in the next.
//
// Shared by the sink's owner and by whoever may wake it. Any thread may call
// the public methods; the steps themselves run one after the other, on the
// thread that woke it. Nothing survives a crash: the client subscribes again
// after its last continuation sequence number.
#ifndef TRIREME_SERVER_STREAMS_READING_SUBSCRIPTION_H_
#define TRIREME_SERVER_STREAMS_READING_SUBSCRIPTION_H_

#include <cstdint>
#include <limits>
#include <memory>
#include <optional>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "proto/common/backoff.h"
#include "replication/replicas.h"
#include "server/base/api/api.h"
#include "server/base/api/rate_limits.h"
#include "server/base/api/timers.h"
#include "server/base/api/work_pool.h"
#include "server/streams/reading/event_room.h"
#include "server/streams/reading/read_operations.h"
#include "server/streams/reading/shard_reader.h"
#include "server/streams/reading/shard_tail.h"
#include "storage/base/clock.h"
#include "storage/base/token_bucket.h"
#include "storage/catalog/catalog.h"

namespace trireme {

// Where events go: a gRPC stream, an HTTP/2 event stream. Must outlive the
// subscription's call of Finish; no method blocks.
class SubscriptionSink {
 public:
  virtual ~SubscriptionSink() = default;
  // Answered by Subscription::OnWritten before there is another one.
  virtual void Write(SubscriptionEvent event) = 0;
  // The last call the sink gets. No write is in progress.
  virtual void Finish(absl::Status status) = 0;
  // How long the call stays open after the event that ends a shard. Some
  // clients lose what comes together with the end of the call.
  virtual absl::Duration linger() const { return absl::ZeroDuration(); }
  // How long after an event the next one comes at the earliest, with all that
  // arrives meanwhile; kGatherMax at most.
  virtual absl::Duration gather() const { return absl::ZeroDuration(); }
  // Whether an event may have the form kBlocks.
  virtual bool accepts_blocks() const { return false; }
  // The most bytes that the next event may have. With 0, the subscription reads
  // nothing until Subscription::OnTurn. A turn ends with Write or EndTurn.
  virtual size_t TakeTurn() { return std::numeric_limits<size_t>::max(); }
  virtual void EndTurn() {}
  // The size of the copy that Write makes of the records; 0: it makes none.
  virtual uint64_t CopiedBytes(const RecordRun& /*records*/) const { return 0; }
  // Why the subscriber may not have the next event; asked before each.
  virtual absl::Status CheckAccess() const { return absl::OkStatus(); }
  // The subscriber did not take an event for too long: give its call up, so
  // that the write in progress fails.
  virtual void Abandon() = 0;
};

// What subscriptions of a node share. All pointers outlive them.
struct SubscriptionContext {
  const Catalog* catalog = nullptr;
  const ShardReader* reader = nullptr;
  ShardTails* tails = nullptr;
  WorkPool* read_pool = nullptr;
  WorkPool* far_pool = nullptr;  // For what waits for other cells.
  Timers* timers = nullptr;
  Clock* clock = nullptr;
  // Null: commits need not be followed.
  Replicas* replicas = nullptr;
  // Null: events are pushed as fast as they are taken.
  const RateLimits* rates = nullptr;
  TrafficMetrics* traffic = nullptr;  // Null: nobody counts.
  EventRoom* room = nullptr;
};

class Subscription : public TailWaiter,
                     public std::enable_shared_from_this<Subscription> {
 public:
  Subscription(const SubscriptionContext& context, SubscriptionSink* sink)
      : context_(context), sink_(sink) {}

  // Starts at a position, or ends with why there is none.
  void Begin(absl::StatusOr<ShardPosition> position);
  // The event given to the sink has left, or never will.
  void OnWritten(bool ok);
  // Ends the call with `status` as soon as no write is in progress, and
  // forgets everything it holds.
  void Stop(absl::Status status);
  // Ends it unless its caller may still subscribe, and its replica is not
  // stale.
  void Recheck();
  // The sink has a turn for it now.
  void OnTurn() { StepAgain(); }

  // TailWaiter
  void OnTail() override;

 private:
  // What happened since the last step.
  struct Happened {
    std::optional<absl::StatusOr<ShardPosition>> begun;
    std::optional<absl::StatusOr<ShardRead>> log_read;
    std::optional<bool> written;
    std::optional<absl::Status> stopped;
    EventRoom::Share reservation;
    bool tail = false;
    bool stall = false;      // The timer of WatchForStall fired.
    bool recheck = false;    // See Recheck.
    bool heartbeat = false;  // The heartbeat timer fired.
    bool retry = false;      // The timer of StepAgainAfter fired.
  };

  // Runs steps until nothing happens any more; one thread at a time.
  void Run();
  void Step(Happened happened);
  // False when there is nothing to read or send now.
  bool Absorb(Happened& happened);
  bool MayLackRecords(const ShardRead& read) const;
  // Why the call should end, if it should.
  void DecideEnding(Happened& happened);
  void Advance();
  void EndTurn();
  // So that new records are heard of soon, wherever the shard is.
  void FollowGroup();
  // Takes the stream as it is now; the shard may have moved meanwhile.
  void FollowShard();
  // How long until the next event may be sent.
  absl::Duration Pause() const;
  void Deliver(absl::StatusOr<ShardRead> read);
  void Send(ShardRead read, std::vector<ChildShard> children);
  RunLimits EventLimits() const;
  // False when the event must wait for room; the run is to be dropped then.
  bool TakeRoom(RecordRun* run);
  // Closes the call if its event holds room for long while others wait for it.
  void WatchForStall();
  void CheckStall();
  void Abandon();
  // After a read without records, at a shard that has not ended.
  void Wait(const ShardRead& read);
  // ResourceNotFound once the catalog has dropped the shard.
  absl::Status CheckShardExists() const;
  void WaitForMore();
  void StartLogRead();
  // Makes another step happen: at once, or a little later.
  void StepAgain();
  void StepAgainAfter(absl::Duration delay);
  void OnTimer(bool Happened::*fired);
  void ArmHeartbeat();
  bool HeartbeatDue() const;
  void End(absl::Status status);

  // Set at construction.
  const SubscriptionContext context_;

  // Owned by the running step.
  SubscriptionSink* sink_;  // Null once finished.
  std::optional<ShardPosition> position_;
  std::optional<Following> following_;  // While there is a position.
  std::shared_ptr<void> followed_;      // See ShardReader::Follow.
  absl::Duration ends_at_;              // Monotonic.
  std::optional<Rate> rate_;            // None: no limit.
  TokenBucket pushed_;
  absl::Duration last_sent_at_;
  bool sent_any_ = false;
  bool writing_ = false;
  EventRoom::Share held_;         // By the event that is being written.
  EventRoom::Share reservation_;  // For the next event.
  uint64_t prompt_bytes_ = 0;     // Sent since the last slow write.
  size_t turn_bytes_ = 0;         // From TakeTurn. 0: it has no turn.
  bool waits_for_room_ = false;
  bool has_taken_records_ = false;  // The subscriber has read an event of some.
  bool watches_stall_ = false;      // The timer of WatchForStall is set.
  int64_t millis_behind_ = 0;       // At the last read.
  // Since when reads have ended with kNotHereYet; monotonic.
  std::optional<absl::Duration> lags_since_;
  uint64_t placement_version_ = 0;  // When `followed_` was made.
  bool reads_unconfirmed_ = false;  // Replicas::IsUnconfirmed before the read.
  bool reading_ = false;            // From the shard log, on the pool.
  bool waiting_ = false;            // Registered with the tails.
  ShardKey awaited_;                // For this, then.
  // The last record of a closed shard may be applied here before the meta
  // group's replica knows its children, or where it has moved.
  Backoff catch_up_backoff_{absl::Milliseconds(2), absl::Milliseconds(100)};
  bool retrying_ = false;  // The timer of StepAgainAfter is set.
  bool closing_ = false;   // The last event is on its way.
  bool abandoned_ = false;
  std::optional<absl::Status> ending_;  // Waits for the write to end.

  absl::Mutex mu_;
  Happened happened_ ABSL_GUARDED_BY(mu_);
  bool pending_ ABSL_GUARDED_BY(mu_) = false;  // happened_ holds something.
  bool running_ ABSL_GUARDED_BY(mu_) = false;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_STREAMS_READING_SUBSCRIPTION_H_
