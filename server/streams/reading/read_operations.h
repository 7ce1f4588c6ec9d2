// ReadOperations finds positions in shards and reads records from them: after
// a read barrier on the shard's group (docs/internals/decisions/0001), unless
// the node is configured to serve what its own replica has (`read: nearest`).
//
// Owned by the Broker; thread-safe; nothing survives a crash.
#ifndef TRIREME_SERVER_STREAMS_READING_READ_OPERATIONS_H_
#define TRIREME_SERVER_STREAMS_READING_READ_OPERATIONS_H_

#include <memory>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "server/base/api/api.h"
#include "server/base/api/rate_limits.h"
#include "server/base/api/read_from.h"
#include "server/base/api/router.h"
#include "server/base/api/shard_iterator.h"
#include "server/base/api/work_pool.h"
#include "server/base/limits/admission.h"
#include "server/base/metrics/traffic_metrics.h"
#include "server/streams/reading/read_checks.h"
#include "server/streams/reading/shard_extents.h"
#include "server/streams/reading/shard_reader.h"
#include "storage/base/clock.h"

namespace trireme {

// A place in a shard, found.
struct ShardPosition {
  StreamPtr stream;
  const Shard* shard = nullptr;  // Of `stream`.
  Counter next = 0;
  std::string consumer = {};    // A registered one that reads; empty: none.
  bool is_checkpoint = false;   // The reader has had the record at `next`.
  bool is_unconfirmed = false;  // See ReadOperations::Confirm.
  bool allows_stale = false;    // The node has `read: nearest`.
};

class ReadOperations {
 public:
  // All pointers must outlive this.
  ReadOperations(ReadFrom read_from, Router* router, Replicas* replicas,
                 FreshShards* fresh_shards, const ShardReader* reader,
                 const TokenSigner* signer, Admission* admission,
                 const RateLimits* rates, TrafficMetrics* traffic,
                 WorkPool* pool, WorkPool* far_pool, Clock* clock)
      : read_from_(read_from),
        router_(router),
        replicas_(replicas),
        fresh_shards_(fresh_shards),
        reader_(reader),
        signer_(signer),
        admission_(admission),
        rates_(rates),
        traffic_(traffic),
        pool_(pool),
        far_pool_(far_pool),
        clock_(clock) {}

  void GetShardIterator(const GetShardIteratorRequest& request,
                        absl::Duration timeout,
                        Done<GetShardIteratorResponse> done);
  void GetRecords(const GetRecordsRequest& request, absl::Duration timeout,
                  Done<GetRecordsResponse> done);

  // Where a request wants to begin. `names`, for errors, are constants.
  void FindPosition(const GetShardIteratorRequest& request,
                    const PositionNames& names, absl::Duration timeout,
                    Done<ShardPosition> done);
  // With `read: leader`, waits briefly for all records that the shard has
  // acknowledged. If they do not arrive, it marks the position as unconfirmed.
  void Confirm(ShardPosition position, absl::Duration timeout,
               Done<ShardPosition> done);

 private:
  void ConfirmCatalog(ShardPosition position, absl::Duration timeout,
                      Done<ShardPosition> done);
  struct PositionCall;
  struct ReadCall;

  void FindPositionIn(const std::shared_ptr<PositionCall>& call,
                      StreamPtr stream);
  // Fails the call with `why`, unless a fresh catalog leads to another result.
  void FailOrRefresh(const std::shared_ptr<PositionCall>& call,
                     absl::Status why);
  // Once what the position depends on is here.
  void Locate(const std::shared_ptr<PositionCall>& call);
  // Whose threads may wait for what is read of the shard from there on.
  WorkPool* PoolFor(const Stream& stream, const Shard& shard,
                    Counter from) const {
    return reader_->PoolFor(stream.id, shard, from, pool_, far_pool_);
  }
  void BeginRead(const std::shared_ptr<ReadCall>& call);
  void StampLog(const std::shared_ptr<ReadCall>& call);
  void AwaitFresh(const std::shared_ptr<ReadCall>& call);
  // Continues the call with a newer version of its stream; false when that
  // has ended the call.
  bool Adopt(ReadCall& call, absl::StatusOr<StreamPtr> stream) const;
  void ScheduleRead(const std::shared_ptr<ReadCall>& call);
  // These run on the pool.
  void Read(const std::shared_ptr<ReadCall>& call);
  void ReadAfterRefresh(const std::shared_ptr<ReadCall>& call);
  GetRecordsResponse ResponseOf(const ReadCall& call, ShardRead read,
                                Ticket ticket);

  // Set at construction.
  const ReadFrom read_from_;
  Router* const router_;
  Replicas* const replicas_;
  FreshShards* const fresh_shards_;
  const ShardReader* const reader_;
  const TokenSigner* const signer_;
  Admission* const admission_;
  const RateLimits* const rates_;
  TrafficMetrics* const traffic_;
  WorkPool* const pool_;
  WorkPool* const far_pool_;  // For what waits for other cells.
  Clock* const clock_;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_STREAMS_READING_READ_OPERATIONS_H_
