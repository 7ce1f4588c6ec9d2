// StateFlusher flushes the store, and tracks how much of each group's state is
// applied and how much of it is durable.
//
// Owned by the StateMachine; thread-safe.
#ifndef TRIREME_STORAGE_STATE_STATE_FLUSHER_H_
#define TRIREME_STORAGE_STATE_STATE_FLUSHER_H_

#include <atomic>
#include <memory>
#include <vector>

#include "absl/synchronization/mutex.h"
#include "storage/state/replicated_state.h"
#include "storage/state/stored_state.h"

namespace trireme {

class StateFlusher {
 public:
  // `positions`: what the store holds of each group.
  StateFlusher(const StoredState* state,
               const std::vector<AppliedPosition>& positions);

  // See ReplicatedState.
  AppliedPosition Applied(GroupId group) const;
  AppliedPosition Durable(GroupId group) const;
  absl::Status Flush();
  // True when so much is applied but not flushed that a flush should start.
  bool FlushDue() const;
  // A Flush that nobody waits for, which lets puts have the disk first.
  absl::Status FlushAtLeisure();
  // kDiskFull when a flush is due behind one that waits for space.
  absl::Status CheckMemory() const;
  uint64_t bytes_in_memory() const {
    return unflushed_bytes_ + flushing_bytes_;
  }
  // Only these blocks may leave the disk. After a crash, the node would
  // otherwise look for them here until it had applied its log again.
  std::shared_ptr<const LogHorizons::Tiered> durably_tiered() const;

  // Called under the writer's lock.
  void NoteWritten(uint64_t bytes) {
    unflushed_bytes_.fetch_add(bytes, std::memory_order_relaxed);
  }
  void NoteApplied(GroupId group, const AppliedPosition& position);

 private:
  const StoredState* const state_;

  mutable absl::Mutex positions_mu_;
  std::vector<AppliedPosition> applied_ ABSL_GUARDED_BY(positions_mu_);
  std::vector<AppliedPosition> durable_ ABSL_GUARDED_BY(positions_mu_);
  std::shared_ptr<const LogHorizons::Tiered> durably_tiered_
      ABSL_GUARDED_BY(positions_mu_);

  // One flush at a time, so that unflushed_bytes_ is what RocksDB holds in
  // memory besides what is being flushed.
  absl::Mutex flush_mu_ ABSL_ACQUIRED_BEFORE(positions_mu_);
  std::atomic<uint64_t> unflushed_bytes_ = 0;
  std::atomic<uint64_t> flushing_bytes_ = 0;
};

}  // namespace trireme

#endif  // TRIREME_STORAGE_STATE_STATE_FLUSHER_H_
