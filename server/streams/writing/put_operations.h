// PutOperations writes records: it checks them, encodes them into one batch for
// each shard, proposes each replication group's batches together, and derives
// the sequence numbers from their places (docs/internals/write-path.md).
//
// Owned by the Broker; thread-safe. Nothing survives a crash.
#ifndef TRIREME_SERVER_STREAMS_WRITING_PUT_OPERATIONS_H_
#define TRIREME_SERVER_STREAMS_WRITING_PUT_OPERATIONS_H_

#include <atomic>
#include <cstdint>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "replication/replicas.h"
#include "replication/workers.h"
#include "server/base/api/api.h"
#include "server/base/api/feature_gate.h"
#include "server/base/api/rate_limits.h"
#include "server/base/api/router.h"
#include "server/base/api/timers.h"
#include "server/base/limits/admission.h"
#include "server/base/metrics/traffic_metrics.h"
#include "server/streams/admin/size_limits.h"
#include "server/streams/reading/shard_extents.h"
#include "server/streams/tables/data_key_operations.h"
#include "server/streams/writing/pending_put.h"
#include "server/streams/writing/reused_numbers.h"
#include "storage/base/clock.h"

namespace trireme {

class PutOperations {
 public:
  // All must outlive it.
  struct Parts {
    Router* router = nullptr;
    Replicas* replicas = nullptr;
    const FeatureGate* gate = nullptr;
    const RateLimits* rates = nullptr;
    const ShardLogs* logs = nullptr;
    FreshShards* fresh_shards = nullptr;
    Admission* admission = nullptr;
    DataKeyOperations* keys = nullptr;
    SizeLimits* size_limits = nullptr;
    ReusedNumbers* reused_numbers = nullptr;
    TrafficMetrics* traffic = nullptr;
    Workers* packers = nullptr;  // May be null.
    Timers* timers = nullptr;
    Clock* clock = nullptr;
  };

  explicit PutOperations(const Parts& parts) : parts_(parts) {}

  Task<absl::StatusOr<PutResult>> PutRecord(PutRecordRequest request,
                                            RequestContext context);
  Task<absl::StatusOr<PutRecordsResponse>> PutRecords(PutRecordsRequest request,
                                                      RequestContext context);

 private:
  // What a put has beside its PutRecordsRequest.
  struct PutOptions {
    bool is_batch = false;       // It is a PutRecords.
    absl::string_view ordering;  // SequenceNumberForOrdering. Empty: none.
    uint64_t turn = 0;           // Its number in the request's sequence.
  };

  Task<absl::StatusOr<PutRecordsResponse>> Put(PutRecordsRequest& request,
                                               const PutOptions& options,
                                               RequestContext context);

  // These are its steps, in order.
  absl::StatusOr<Ticket> Admit(const StreamRef& ref,
                               const PutRecordsRequest& request) const;
  absl::Status CheckStoresHeaders(const PutRecordsRequest& request) const;
  Task<absl::StatusOr<StreamPtr>> FindWritable(const StreamRef& ref,
                                               const PutRecordsRequest& request,
                                               const PutOptions& options,
                                               RequestContext context) const;
  Task<absl::Status> CheckSizeLimit(const StreamPtr& stream) const;
  // Returns the stream, or a newer version of it.
  Task<absl::StatusOr<StreamPtr>> CheckOrdering(StreamPtr stream,
                                                const PutEntry& record,
                                                absl::string_view ordering,
                                                RequestContext context) const;
  // Its key is null if the stream is not encrypted.
  Task<absl::StatusOr<Encryption>> GetKey(const Stream& stream,
                                          RequestContext context) const;
  absl::StatusOr<std::vector<GroupPut>> Route(PendingPut& put,
                                              const Stream& stream);
  void Encode(const PutRecordsRequest& request, const Stream& stream,
              const Encryption& encryption,
              const std::vector<GroupPut>& groups) const;
  Task<> ProposeToGroup(PendingPut& put, const Stream& stream, GroupPut& group,
                        bool is_independent, RequestContext context) const;
  // Returns the stream with its new shards. Otherwise it fails the unplaced
  // records, and returns null. `attempt` counts from 0.
  Task<StreamPtr> FindNewShards(PendingPut& put, const Stream& stream,
                                const StreamAddress& address, int attempt,
                                RequestContext context) const;

  const Parts parts_;  // Set at construction.
  // Which shard the next put to an AUTO stream begins with.
  std::atomic<uint32_t> auto_turn_{0};
};

}  // namespace trireme

#endif  // TRIREME_SERVER_STREAMS_WRITING_PUT_OPERATIONS_H_
