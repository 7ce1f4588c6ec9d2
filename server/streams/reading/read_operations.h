// ReadOperations finds positions in shards and reads records from them: after
// a read barrier on the shard's group (docs/internals/decisions/0001), unless
// the node is configured to serve what its own replica has (`read: nearest`).
//
// Owned by the Broker; thread-safe; nothing survives a crash.
#ifndef TRIREME_SERVER_STREAMS_READING_READ_OPERATIONS_H_
#define TRIREME_SERVER_STREAMS_READING_READ_OPERATIONS_H_

#include <cstdint>
#include <string>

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
  // All must outlive it.
  struct Parts {
    ReadFrom read_from = ReadFrom::kLeader;
    Router* router = nullptr;
    Replicas* replicas = nullptr;
    FreshShards* fresh_shards = nullptr;
    const ShardReader* reader = nullptr;
    const TokenSigner* signer = nullptr;
    Admission* admission = nullptr;
    const RateLimits* rates = nullptr;
    TrafficMetrics* traffic = nullptr;
    WorkPool* pool = nullptr;
    WorkPool* far_pool = nullptr;  // For what waits for other cells.
    Clock* clock = nullptr;
  };

  explicit ReadOperations(const Parts& parts) : parts_(parts) {}

  Task<absl::StatusOr<GetShardIteratorResponse>> GetShardIterator(
      GetShardIteratorRequest request, RequestContext context);
  Task<absl::StatusOr<GetRecordsResponse>> GetRecords(GetRecordsRequest request,
                                                      RequestContext context);

  // Where a request wants to begin. `names`, for errors, are constants.
  Task<absl::StatusOr<ShardPosition>> FindPosition(
      GetShardIteratorRequest request, const PositionNames& names,
      RequestContext context);
  // With `read: leader`, waits briefly for all records that the shard has
  // acknowledged. If they do not arrive, it marks the position as unconfirmed.
  Task<absl::StatusOr<ShardPosition>> Confirm(ShardPosition position,
                                              RequestContext context);
  // Returns the time of a new entry in the group's log.
  Task<absl::StatusOr<int64_t>> StampLog(GroupId group,
                                         RequestContext context) const;

 private:
  // Records, and their share of the node's memory for reads.
  struct AdmittedRead {
    ShardRead read;
    Ticket ticket;
  };

  // It sets `may_be_replaced` if a newer catalog could avoid its error.
  Task<absl::StatusOr<ShardPosition>> FindPositionIn(
      StreamPtr stream, const GetShardIteratorRequest& request,
      const PositionNames& names, bool* may_be_replaced,
      RequestContext context) const;
  // Completes a position that depends on the shard's records. It blocks.
  absl::StatusOr<ShardPosition> Locate(ShardPosition position,
                                       const ShardState& state,
                                       const StartingPosition& start) const;

  // Updates the position if the shard has moved or the checkpoint has expired.
  Task<absl::StatusOr<AdmittedRead>> Read(ShardPosition& position,
                                          const GetRecordsRequest& request,
                                          RequestContext context) const;
  absl::StatusOr<AdmittedRead> ReadOnce(const ShardPosition& position,
                                        const GetRecordsRequest& request) const;
  GetRecordsResponse ResponseOf(const ShardPosition& position,
                                uint32_t generation, AdmittedRead found) const;

  // Points the position at that shard of that version of its stream.
  absl::Status Adopt(ShardPosition& position, StreamPtr stream,
                     ShardIndex index) const;
  // Waits until this node has the shard's records from that counter on.
  Task<absl::Status> AwaitFresh(ShardPosition& position, Counter from,
                                RequestContext context) const;
  // Continues on a pool whose threads may wait for those records.
  Task<absl::Status> EnterPool(const ShardPosition& position,
                               Counter from) const;

  const Parts parts_;  // Set at construction.
};

}  // namespace trireme

#endif  // TRIREME_SERVER_STREAMS_READING_READ_OPERATIONS_H_
