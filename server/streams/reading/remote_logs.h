// RemoteLogs asks the nodes of other cells about logs that this node does not
// have (docs/internals/decisions/0014): where they stand, and their records. It
// keeps what it was told of each last. While somebody follows a log its new
// records are put into the tails, as the applier does with those of the logs
// here; so however many read it at this node, it is sent here once.
//
// Owned by a FrontEnd, which is stopped after the transport. Thread-safe.
// Nothing survives a crash.
#ifndef TRIREME_SERVER_STREAMS_READING_REMOTE_LOGS_H_
#define TRIREME_SERVER_STREAMS_READING_REMOTE_LOGS_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/container/flat_hash_map.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "replication/replicas.h"
#include "server/base/api/request_context.h"
#include "server/base/api/task.h"
#include "server/base/api/timers.h"
#include "server/base/peers/node_calls.h"
#include "server/streams/reading/shard_tail.h"
#include "storage/base/clock.h"
#include "storage/base/ids.h"
#include "storage/catalog/catalog.h"
#include "storage/shards/producer_row.h"
#include "storage/shards/shard_log.h"
#include "trireme/internal/node_calls.pb.h"

namespace trireme {

class ShardClaims;

class RemoteLogs {
 public:
  // All pointers must outlive it.
  RemoteLogs(const NodeCalls* calls, ShardTails* tails, ShardClaims* claims,
             Timers* timers, Clock* clock)
      : calls_(calls),
        tails_(tails),
        claims_(claims),
        timers_(timers),
        clock_(clock) {}

  // As it was told last; nothing: never.
  std::optional<ShardState> StateOf(ShardKey log) const;

  // Asks the question's group until it answers, or the time is up.
  Task<absl::StatusOr<v1::NodeReply>> Ask(v1::NodeCall question,
                                          RequestContext context);
  // The same for the node's own work.
  Task<absl::StatusOr<v1::NodeReply>> AskWithin(v1::NodeCall question,
                                                absl::Duration timeout);
  // The same; blocks.
  absl::StatusOr<v1::NodeReply> AskAndWait(const v1::NodeCall& question,
                                           absl::Duration timeout);

  // Whether the node that answered a read may have removed records that have
  // yet to expire here. That lasts for a moment after the clocks jump.
  bool IsAheadInTime(const v1::NodeReply& answer) const;

  // Those who put to the log exactly once; blocks.
  absl::StatusOr<std::vector<ProducerRow>> ProducersOf(const LogPlace& place);

  // `shard` has the log. Its subscriptions here end when others take it over.
  void Follow(const LogPlace& place, ShardIndex shard);
  void Unfollow(ShardKey log);

 private:
  struct Known {
    std::optional<ShardState> state;  // Nothing: not told yet.
    absl::Duration told_at;           // Monotonic.
    int followers = 0;
    bool polled = false;  // A question is out, or soon will be.
    Counter next = 0;     // That the tails get.
    ShardIndex shard;
  };

  void Learn(const v1::NodeCall& question, const v1::NodeReply& answer);
  // Fills the log's tail for as long as the log is followed.
  Task<> Poll(LogPlace place);
  v1::NodeCall NextPoll(const LogPlace& place);
  // Returns the log's shard, or nothing if nobody follows it any more.
  std::optional<ShardIndex> NotePolled(ShardKey log,
                                       const v1::NodeReply& answer);
  void Prune(absl::Duration now) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);

  // Set at construction.
  const NodeCalls* const calls_;
  ShardTails* const tails_;
  ShardClaims* const claims_;
  Timers* const timers_;
  Clock* const clock_;

  mutable absl::Mutex mu_;
  absl::flat_hash_map<ShardKey, Known> known_ ABSL_GUARDED_BY(mu_);
  size_t prune_at_ ABSL_GUARDED_BY(mu_) = 1024;
};

// A question about one log, and where that stood when it was answered.
v1::NodeCall AboutLog(const LogPlace& place, bool fresh);
ShardState StateIn(const v1::NodeReply& answer);
// It has no `value`, and its ID has only the counter.
StoredBlock ViewOf(const v1::LogBlock& block);

}  // namespace trireme

#endif  // TRIREME_SERVER_STREAMS_READING_REMOTE_LOGS_H_
