// LogAnswers answers what nodes of other cells ask about logs that are here
// (node_calls.proto), from this node's replica.
//
// Owned by a FrontEnd; thread-safe. Nothing survives a crash.
#ifndef TRIREME_SERVER_STREAMS_READING_LOG_ANSWERS_H_
#define TRIREME_SERVER_STREAMS_READING_LOG_ANSWERS_H_

#include <cstddef>
#include <memory>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"
#include "replication/replicas.h"
#include "server/base/api/timers.h"
#include "server/base/api/work_pool.h"
#include "server/base/limits/load_meter.h"
#include "server/base/limits/write_meter.h"
#include "server/base/peers/node_call_receiver.h"
#include "server/streams/reading/shard_claims.h"
#include "server/streams/reading/shard_tail.h"
#include "storage/base/clock.h"
#include "storage/state/state_machine.h"

namespace trireme {

// All outlive it.
struct LogAnswersParts {
  const StateMachine* state = nullptr;
  Replicas* replicas = nullptr;
  ShardTails* tails = nullptr;
  const ShardClaims* claims = nullptr;
  const WriteMeter* written = nullptr;
  LoadMeter* loads = nullptr;
  WorkPool* pool = nullptr;  // Reads the disk.
  Timers* timers = nullptr;
  Clock* clock = nullptr;
  WorkPool* tier_pool = nullptr;  // Waits for the tier. Null: there is none.
};

class LogAnswers : public NodeCallService {
 public:
  explicit LogAnswers(const LogAnswersParts& parts) : parts_(parts) {}

  Task<absl::StatusOr<v1::NodeReply>> Serve(v1::NodeCall message) override;
  // Nobody waits for records any more: all are told that the node stops.
  void Stop();

 private:
  class Call;

  // False after Stop.
  bool Register(const std::shared_ptr<Call>& call);

  const LogAnswersParts parts_;  // Set at construction.

  absl::Mutex mu_;
  bool stopped_ ABSL_GUARDED_BY(mu_) = false;
  std::vector<std::weak_ptr<Call>> calls_ ABSL_GUARDED_BY(mu_);
  size_t prune_at_ ABSL_GUARDED_BY(mu_) = 64;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_STREAMS_READING_LOG_ANSWERS_H_
