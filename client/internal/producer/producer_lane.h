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
#include <map>
#include <optional>
#include <thread>
#include <utility>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "client/client_class.h"
#include "client/internal/format/compression.h"
#include "client/internal/producer/container.h"
#include "client/internal/producer/gathering.h"
#include "client/internal/producer/outcomes.h"
#include "client/internal/producer/pack.h"
#include "client/internal/producer/producer_shared.h"
#include "client/internal/producer/put_call.h"
#include "client/internal/producer/request_records.h"
#include "client/internal/producer/strand.h"
#include "client/internal/rpc/backoff.h"
#include "client/internal/rpc/client_routing.h"
#include "client/internal/rpc/shard_map.h"
#include "client/internal/rpc/upload_time.h"

namespace trireme::client {

class ProducerLane {
 public:
  // Its calls go to the leader of the group `home`, or to any node.
  ProducerLane(Client& client, ProducerShared& shared,
               std::optional<uint32_t> home);
  // Abort, then waits for the threads.
  ~ProducerLane();

  // Takes a record of `shard` (null: not known), whose bytes are acquired from
  // the budget; the lane releases them. False when it needs a number and there
  // is none (0): then it is not taken. A number that is used is 0 afterwards,
  // and the lane settles it.
  bool Add(UserPut& put, const ShardMap::Shard* shard, uint64_t& number);
  // What is buffered waits no longer for others to go with.
  void Seal();
  // The same when somebody waits and the lane is idle: then who waits for room
  // is not to wait for company too.
  void SealIfAwaited();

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
  // A request. Once it is gathered it has containers or packs, not both.
  struct Sent {
    std::vector<Container> containers;
    std::vector<Strand*> strands;  // Whose each of them is.
    std::vector<Pack> packs;
    std::vector<Strand*> pack_strands;
    size_t count = 0;           // Of containers, and of records in packs.
    uint64_t bytes = 0;         // Of their entries, about.
    size_t single_records = 0;  // That can be in no batch.
    RequestRecords records;
    absl::Time sent_at;

    // Makes its packs containers that were sent so often.
    void Unpack(int attempts);
  };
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
  // Sends at `endpoint` as long as that is where the lane's calls go.
  void SendUntilBroken(const Endpoint& endpoint, Call& call);
  bool AwaitTurn();
  // Seals what is due meanwhile. False when records have expired.
  bool AwaitOrExpire(Condition holds) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  // Returns its size, or 0 if there is nothing to send any more.
  uint64_t TakeRequest(v1::PutRecordsRequest& request);
  void FillRequest(Sent& sent, v1::PutRecordsRequest& request);
  void NamePredecessors(const Sent& sent, v1::PutRecordsRequest& request)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void CountSending(Sent& sent) const;
  void TellSending(const Sent& sent) const;
  void GatherRequest(Sent& sent) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void Gather(Strand& strand, Sent& sent) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  // Records that wait, and nothing has to come before them.
  Backlog Sendable() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  size_t RecordsMax() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  bool HasRoom(const Sent& sent, size_t records, uint64_t bytes) const
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  bool HasRoom(const Sent& sent, const Container& next) const
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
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
  static void OnAnswered(const Sent& sent);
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
    return sent_.empty() ? 0 : sent_.front().bytes;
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
  // A node of release 0.4 checks the order only once it has applied format
  // level 4, so the first request of an ordered call is sent alone.
  bool MayPipeline() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_) {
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
  std::optional<Compressor> compressor_;

  absl::Mutex mu_;
  std::map<uint32_t, Strand> strands_ ABSL_GUARDED_BY(mu_);  // By group.
  uint32_t first_group_ ABSL_GUARDED_BY(mu_) = 0;  // Of the last request.
  std::deque<Sent> sent_ ABSL_GUARDED_BY(mu_);     // In the order of sending.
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
  absl::Time half_closed_at_ ABSL_GUARDED_BY(mu_) = absl::InfiniteFuture();
  bool closing_ ABSL_GUARDED_BY(mu_) = false;
  bool aborted_ ABSL_GUARDED_BY(mu_) = false;
  grpc::ClientContext* context_ ABSL_GUARDED_BY(mu_) = nullptr;

  std::thread thread_;  // Last: runs on all of the above.
};

}  // namespace trireme::client

#endif  // TRIREME_CLIENT_INTERNAL_PRODUCER_PRODUCER_LANE_H_
