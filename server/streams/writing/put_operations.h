// PutOperations writes records: checks them, encodes them once into a batch a
// shard, proposes each replication group's batches together, and makes the
// sequence numbers from where they came to stand
// (docs/internals/write-path.md).
//
// Owned by the Broker; thread-safe. A put lives in a PutCall held by the
// callbacks it waits for; nothing survives a crash.
#ifndef TRIREME_SERVER_STREAMS_WRITING_PUT_OPERATIONS_H_
#define TRIREME_SERVER_STREAMS_WRITING_PUT_OPERATIONS_H_

#include <atomic>
#include <cstdint>
#include <memory>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "replication/replicas.h"
#include "replication/workers.h"
#include "server/base/api/api.h"
#include "server/base/api/router.h"
#include "server/base/api/timers.h"
#include "server/base/limits/admission.h"
#include "server/base/metrics/traffic_metrics.h"
#include "server/streams/admin/size_limits.h"
#include "server/streams/reading/shard_extents.h"
#include "server/streams/tables/data_key_operations.h"
#include "server/streams/writing/reused_numbers.h"
#include "storage/base/clock.h"

namespace trireme {

class PutOperations {
 public:
  // All pointers must outlive this. `packers` may be null.
  PutOperations(Router* router, Replicas* replicas, const ShardLogs* logs,
                FreshShards* fresh_shards, Admission* admission,
                DataKeyOperations* keys, SizeLimits* size_limits,
                ReusedNumbers* reused_numbers, TrafficMetrics* traffic,
                Workers* packers, Timers* timers, Clock* clock)
      : router_(router),
        replicas_(replicas),
        logs_(logs),
        fresh_shards_(fresh_shards),
        admission_(admission),
        keys_(keys),
        size_limits_(size_limits),
        reused_numbers_(reused_numbers),
        traffic_(traffic),
        packers_(packers),
        timers_(timers),
        clock_(clock) {}

  void PutRecord(const PutRecordRequest& request, absl::Duration timeout,
                 Done<PutResult> done);
  // True when the records were proposed (or refused) before this returned:
  // what is put next to the same shards is written after them.
  bool PutRecords(const PutRecordsRequest& request, absl::Duration timeout,
                  Done<PutRecordsResponse> done);

 private:
  struct Call;
  using CallPtr = std::shared_ptr<Call>;

  void CheckOrdering(CallPtr call);
  bool Begin(CallPtr call);
  bool BeginWith(CallPtr call, absl::StatusOr<StreamPtr> stream);
  bool BeginChecked(CallPtr call, StreamPtr stream);
  bool ProposeWithKey(CallPtr call);
  bool ProposeInTurn(CallPtr call);
  void Propose(CallPtr call);
  void OnOutcome(const CallPtr& call, size_t plan, ProposalOutcome outcome);
  absl::Status RateRefusal(const Call& call, const Shard& shard,
                           const absl::Status& why) const;
  void OnAllOutcomes(CallPtr call);
  void Reroute(CallPtr call);
  void RerouteNow(CallPtr call);
  absl::Duration TimeLeft(const Call& call) const;

  // Which shard the next put to an AUTO stream begins with.
  std::atomic<uint32_t> auto_turn_{0};

  // Set at construction.
  Router* const router_;
  Replicas* const replicas_;
  const ShardLogs* const logs_;
  FreshShards* const fresh_shards_;
  Admission* const admission_;
  DataKeyOperations* const keys_;
  SizeLimits* const size_limits_;
  ReusedNumbers* const reused_numbers_;
  TrafficMetrics* const traffic_;
  Workers* const packers_;
  Timers* const timers_;
  Clock* const clock_;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_STREAMS_WRITING_PUT_OPERATIONS_H_
