// QueueLookup finds the records of a queue in their stream again, to deliver
// them once more or to confirm that they have expired.
//
// It holds no state. Thread-safe; nothing blocks.
#ifndef TRIREME_SERVER_QUEUES_QUEUE_LOOKUP_H_
#define TRIREME_SERVER_QUEUES_QUEUE_LOOKUP_H_

#include <vector>

#include "absl/status/status.h"
#include "replication/replicas.h"
#include "server/base/api/record_encoding.h"
#include "server/base/api/task.h"
#include "server/base/api/work_pool.h"
#include "server/streams/reading/shard_reader.h"
#include "storage/base/clock.h"
#include "storage/catalog/catalog.h"
#include "storage/queues/queue_state.h"
#include "trireme/internal/queue_calls.pb.h"

namespace trireme {

// A place that is in neither list is unknown: it may still be needed.
struct LookedUp {
  std::vector<v1::ReceivedRecord> records;
  // Expired according to a catalog that was current during the lookup.
  std::vector<QueuePlace> expired;
  // Some record could not be read now, for example from a lagging replica.
  bool must_retry = false;
  absl::Status status;  // An error that retrying is unlikely to fix.
};

v1::ReceivedRecord MessageOf(const QueuePlace& place,
                             const EncodedRecord& record);

class QueueLookup {
 public:
  // All pointers must outlive the lookups. `far_pool` waits for other cells.
  QueueLookup(const Catalog* catalog, const ShardReader* reader,
              Replicas* replicas, WorkPool* pool, WorkPool* far_pool,
              const Clock* clock)
      : catalog_(catalog),
        reader_(reader),
        replicas_(replicas),
        pool_(pool),
        far_pool_(far_pool),
        clock_(clock) {}

  // Stops once the records found have `bytes_max` of data and headers.
  // Continues on a pool.
  Task<LookedUp> Find(StreamId stream, std::vector<QueuePlace> places,
                      size_t bytes_max) const;

 private:
  WorkPool* PoolFor(StreamId id, const std::vector<QueuePlace>& places) const;
  // Blocks. It goes by the catalog of this node, however old that is.
  LookedUp Read(StreamId id, const std::vector<QueuePlace>& places,
                size_t bytes_max) const;

  // Set at construction.
  const Catalog* const catalog_;
  const ShardReader* const reader_;
  Replicas* const replicas_;
  WorkPool* const pool_;
  WorkPool* const far_pool_;
  const Clock* const clock_;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_QUEUES_QUEUE_LOOKUP_H_
