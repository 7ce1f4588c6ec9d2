// One PutRecordsStream call of a Producer, opened again whenever it breaks, and
// the records that take it, of as many replication groups as Producer likes.
// Two threads: the lane's own sends, a second one reads answers while a call is
// open. Owned by Producer; its header says what is promised of order and
// duplicates.
//
// producer_lane.cc sends, producer_lane_answers.cc decides what becomes of what
// was sent.
#ifndef TRIREME_CLIENT_INTERNAL_PRODUCER_PRODUCER_LANE_H_
#define TRIREME_CLIENT_INTERNAL_PRODUCER_PRODUCER_LANE_H_

#include <grpcpp/client_context.h>

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <thread>
#include <utility>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "client/client_class.h"
#include "client/internal/producer/container.h"
#include "client/internal/producer/gathering.h"
#include "client/internal/producer/lane_request.h"
#include "client/internal/producer/outcomes.h"
#include "client/internal/producer/producer_shared.h"
#include "client/internal/producer/put_call.h"
#include "client/internal/producer/request_records.h"
#include "client/internal/producer/strand.h"
#include "client/internal/rpc/backoff.h"
#include "client/internal/rpc/client_routing.h"
#include "client/internal/rpc/shard_map.h"
#include "client/internal/rpc/upload_time.h"
#include "proto/common/records/batch_compression.h"

namespace trireme::client {

class ProducerLane {
 public:
  // Its calls go to the leader of the group `home`, or to any node.
  ProducerLane(Client& client, ProducerShared& shared,
               std::optional<uint32_t> home);
  // Abort, then waits for the threads.
  ~ProducerLane();

  // The lane releases its bytes, and settles its number.
  void Add(const NewRecord& added);
  // What is buffered waits no longer for others to go with.
  void Seal();
  // The same when somebody waits and the lane is idle: then who waits for room
  // is not to wait for company too. It also has the lane look for work.
  void Wake();

  // Deliver what is there, then end the call and the thread. Waits.
  void Close();
  // End at once; what is not answered gets CANCELLED, or OutcomeUnknown when it
  // was sent. Does not wait.
  void Abort();

  // To be called now and then: breaks the call when its oldest request, or its
  // end, has waited too long for an answer; gives up what has expired, though
  // the lane's thread may be held up. Returns the call's endpoint if that is
  // slow to answer, and else null.
  const Endpoint* Watch(absl::Time now);
  // Breaks the call if it goes to `endpoint` and has had no answer since
  // `since`. The next call goes to another node.
  void Leave(const Endpoint& endpoint, absl::Time since);
  const Endpoint& Destination() const {
    return ClientRouting::endpoints(client_).LeaderOf(home_);
  }

 private:
  using Sent = LaneRequest;
  // So much more may be put before the lane's thread has anything else to do.
  struct Slack {
    int64_t records = 0;
    int64_t bytes = 0;
  };
  using Condition = bool (ProducerLane::*)() const;
  using Call = PutCall;

  // The lane's thread.
  void Run();
  bool WaitForWork();
  void RunCall(const Endpoint& endpoint, const Endpoint& connection);
  // Sends at `endpoint` as long as that is where the lane's calls go. True if
  // it has stopped at a request with headers, which the node does not take.
  // That request is then the last of `sent_`, but was not written.
  bool SendUntilBroken(const Endpoint& endpoint, Call& call);
  bool AwaitTurn();
  // Seals what is due meanwhile. False when records have expired.
  bool AwaitOrExpire(Condition holds) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  // It is empty if there is nothing to send any more.
  Sent TakeRequest();
  BatchForm FormFor(const Sent& sent, const Endpoint& endpoint, Call& call);
  // Records that wait, and nothing has to come before them.
  Backlog Sendable() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  // What it lacks to be worth a request whatever is under way.
  Slack Lacking(const Backlog& backlog) const
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  // When what is queued goes, however little it is; never: not before something
  // is answered.
  absl::Time SendAt() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void OnBroken(const absl::Status& status);
  void WaitBeforeRetry(const absl::Status& status);
  // Ends early when the lane is aborted.
  void Pause(absl::Duration pause);
  void SettleExpired(const absl::Status& status);
  void SettleAllCancelled();
  void PlaceAll();

  // The reading thread.
  void ReadAnswers(const Endpoint& endpoint, Call& call);
  bool OnAnswer(const Endpoint& endpoint, const v1::PutRecordsResponse& answer);
  // Of a request of packs, all of which were written.
  void TellPacks(Sent& sent, const v1::PutRecordsResponse& answer,
                 Outcomes& outcomes);

  void SettleOne(Strand& strand, Container& container,
                 const v1::PutRecordsResult& result, Outcomes& outcomes)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void OnWritten(Container& container, PutOutcome outcome, Outcomes& outcomes)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void OnUnknown(Strand& strand, Container& container,
                 const absl::Status& status, Outcomes& outcomes)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void OnRefused(Sent sent, const absl::Status& status, Outcomes& outcomes)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void Repeat(Strand& strand, Container&& container)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void Tell(Outcomes& outcomes);
  // Ends the open call, and leaves its node and its connection.
  void BreakCall() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  // The newest response has acknowledged a record.
  void OnProgress() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_) {
    progressed_at_ = answered_at_;
    upload_time_.OnProgress();
  }
  // Of the oldest request in flight, or 0.
  uint64_t OldestBytes() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_) {
    return sent_.empty() ? 0 : sent_.front().wire_bytes;
  }

  // For other threads that have changed something: wakes the lane's thread if
  // it has something to do, now or sooner than it thought.
  void Stir() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  Slack SlackNow() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);

  // Nothing waits to be sent.
  bool IsEmpty() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  bool HasWorkOrEnds() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_) {
    return aborted_ || closing_ || !IsEmpty();
  }
  bool MayHaveMoreUnderWay() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_) {
    return std::ssize(sent_) < options_.requests_in_flight_max &&
           !WaitsForAnswer() && (sent_.empty() || MayPipeline());
  }
  // Without numbers, only retries could be sent, and those can wait.
  // A node of release 0.4 checks the order only once it has applied format
  // level 4, so the first request of an ordered call is sent alone.
  bool MayPipeline() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_) {
    if (shared_.numbers_at_send() && shared_.numbers.is_full()) return false;
    return !shared_.is_ordered() ||
           (enforces_order_ && !shared_.shards_changed);
  }
  // As Gathering says of what is under way.
  bool WaitsForAnswer() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  bool MaySendOrEnds() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void SealDue(absl::Time now) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void SealAll() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_) {
    SealDue(absl::InfiniteFuture());
  }
  void SealHeldUp() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  absl::Time NextWake() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);

  // Set at construction.
  Client& client_;
  ProducerShared& shared_;
  const ProducerOptions& options_;
  const std::optional<uint32_t> home_;

  // Owned by the lane's thread.
  Backoff backoff_ = JitteredBackoff();
  std::optional<BatchCompressor> compressor_;

  absl::Mutex mu_;
  Strands strands_ ABSL_GUARDED_BY(mu_);
  std::deque<Sent> sent_ ABSL_GUARDED_BY(mu_);  // In the order of sending.
  // Nothing that is not sent expires before it.
  absl::Time expire_at_ ABSL_GUARDED_BY(mu_) = absl::InfiniteFuture();
  // What the lane's thread waits for (null: it does not), and how long at most.
  // Not by Await, which would ask again after each record that is put.
  absl::CondVar stirred_;
  Condition awaited_ ABSL_GUARDED_BY(mu_) = nullptr;
  absl::Time wakes_at_ ABSL_GUARDED_BY(mu_);
  Slack slack_ ABSL_GUARDED_BY(mu_);
  bool is_answered_ ABSL_GUARDED_BY(mu_) = false;  // Since the last pause.
  absl::Time progressed_at_ ABSL_GUARDED_BY(mu_) = absl::InfinitePast();
  UploadTime upload_time_ ABSL_GUARDED_BY(mu_);
  // These are about the call that is open:
  const Endpoint* connection_ ABSL_GUARDED_BY(mu_) = nullptr;
  const Endpoint* endpoint_ ABSL_GUARDED_BY(mu_) = nullptr;
  bool broken_ ABSL_GUARDED_BY(mu_) = false;
  bool enforces_order_ ABSL_GUARDED_BY(mu_) = false;  // As its answers say.
  absl::Time answered_at_ ABSL_GUARDED_BY(mu_) = absl::InfinitePast();
  Gathering gathering_ ABSL_GUARDED_BY(mu_);
  // Since when the lane waits for its response headers, or for its end.
  absl::Time waits_since_ ABSL_GUARDED_BY(mu_) = absl::InfiniteFuture();
  bool closing_ ABSL_GUARDED_BY(mu_) = false;
  bool aborted_ ABSL_GUARDED_BY(mu_) = false;
  grpc::ClientContext* context_ ABSL_GUARDED_BY(mu_) = nullptr;

  std::thread thread_;  // Last: runs on all of the above.
};

}  // namespace trireme::client

#endif  // TRIREME_CLIENT_INTERNAL_PRODUCER_PRODUCER_LANE_H_
