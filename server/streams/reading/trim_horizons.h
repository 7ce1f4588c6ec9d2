// TrimHorizons says which records of a stream have expired. The catalog on this
// node may lack a longer retention period that has been set meanwhile, so a
// record counts as expired only if it had expired when the catalog was last
// known to be current (docs/internals/read-path.md#what-a-read-returns).
//
// Owned by a ShardReader. Thread-safe; nothing blocks.
#ifndef TRIREME_SERVER_STREAMS_READING_TRIM_HORIZONS_H_
#define TRIREME_SERVER_STREAMS_READING_TRIM_HORIZONS_H_

#include <atomic>
#include <cstdint>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "replication/replicas.h"
#include "server/base/api/task.h"
#include "storage/base/clock.h"
#include "storage/catalog/catalog.h"

namespace trireme {

// In Unix milliseconds.
struct TrimHorizon {
  // Records that arrived before this have expired.
  int64_t certain_ms = 0;
  // Those that arrived before this have expired, unless the catalog here is
  // old.
  int64_t likely_ms = 0;
  // The catalog was current a few seconds ago. The records between the two
  // horizons can then be delivered.
  bool is_recent = false;
  // Those that arrived before this may be gone already, because another node
  // has counted time that this one counts as skipped.
  int64_t possible_ms = 0;
};

class TrimHorizons {
 public:
  // All pointers must outlive it.
  TrimHorizons(const Catalog* catalog, Replicas* replicas, Clock* clock)
      : catalog_(catalog), replicas_(replicas), clock_(clock) {}

  // By the newest version of the stream that this node has.
  TrimHorizon Of(const Stream& stream) const;
  // See TrimHorizon.
  bool IsRecent() const;
  // Starts a read barrier on the meta group, unless one is in flight.
  void Confirm() const;

 private:
  struct Confirmation {
    ExpiryTime time;
    absl::Duration elapsed = -absl::InfiniteDuration();  // Clock::ElapsedNow.
  };
  Task<> RunConfirmation() const;
  Confirmation confirmed() const;
  bool IsRecent(const Confirmation& confirmation) const;

  // Set at construction.
  const Catalog* const catalog_;
  Replicas* const replicas_;
  Clock* const clock_;

  mutable absl::Mutex mu_;
  // When the last barrier that succeeded began.
  mutable Confirmation confirmed_ ABSL_GUARDED_BY(mu_);
  mutable std::atomic<bool> is_confirming_ = false;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_STREAMS_READING_TRIM_HORIZONS_H_
