// RecordExpiry frees the space of records that nobody wants any more
// (docs/internals/design.md#time-partitions). It drops whole partitions and the
// rows of objects in the tier, and has the Reclaimer rewrite files.
//
// Owned by the StateMachine; thread-safe, except that one thread reclaims.
#ifndef TRIREME_STORAGE_STATE_RECORD_EXPIRY_H_
#define TRIREME_STORAGE_STATE_RECORD_EXPIRY_H_

#include <set>
#include <string>
#include <vector>

#include "storage/shards/reclaimer.h"
#include "storage/state/state_writer.h"

namespace trireme {

class RecordExpiry {
 public:
  RecordExpiry(StoredState* state, StateFlusher* flusher, StateWriter* writer);

  // Drops time partitions whose every record is older than its stream's
  // retention at `now`, and the rows of such objects in the tier. Called now
  // and then by the node's upkeep thread, even while a flush waits for space:
  // this may make some. kDiskFull when there is not even space to note it down.
  absl::Status DropExpired(const ExpiryTime& now);
  // True when DropExpired would drop something.
  bool HasExpired(const ExpiryTime& now);
  // Lets records be removed by the trims that the previous call found in the
  // catalog. The delay gives other nodes' readers time to learn of a trim. True
  // if more can be removed now.
  bool AdoptTrims();
  // One step of the Reclaimer. `disk.free` is what is free now.
  absl::StatusOr<bool> Reclaim(const ExpiryTime& now, Reclaimer::Disk disk,
                               Reclaimer::Confirm confirm);
  // For the thread that calls Reclaim. See Reclaimer.
  const std::string& reclaim_obstacle() const { return reclaimer_.obstacle(); }
  // See TierIndex. It waits until their rows are gone from the store.
  std::set<StreamPlace> TakeShrunkStreams();

 private:
  LogHorizons HorizonsAt(const ExpiryTime& now)
      ABSL_LOCKS_EXCLUDED(writer_->mu);
  LogHorizons LockedHorizonsAt(const ExpiryTime& now) const
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(writer_->mu);
  std::vector<TimePartitions::Expired> TakeExpired(const ExpiryTime& now)
      ABSL_LOCKS_EXCLUDED(writer_->mu);
  absl::Status DropTiered(const ExpiryTime& now)
      ABSL_LOCKS_EXCLUDED(writer_->mu);

  // Set at construction.
  StoredState* const state_;
  StateFlusher* const flusher_;
  StateWriter* const writer_;
  Reclaimer reclaimer_;

  LogHorizons::Trims trims_ ABSL_GUARDED_BY(writer_->mu);
  LogHorizons::Trims next_trims_ ABSL_GUARDED_BY(writer_->mu);
};

}  // namespace trireme

#endif  // TRIREME_STORAGE_STATE_RECORD_EXPIRY_H_
