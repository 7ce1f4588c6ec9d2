// PartitionMover moves records that outlive their time partition, because the
// retention of their stream was raised, to partitions that are longer
// (docs/internals/design.md#time-partitions). The old partition can then go.
//
// Owned by the StateMachine, and used by a thread that may wait for a flush.
#ifndef TRIREME_STORAGE_STATE_PARTITION_MOVER_H_
#define TRIREME_STORAGE_STATE_PARTITION_MOVER_H_

#include <optional>
#include <span>

#include "storage/shards/stream_sizes.h"
#include "storage/state/snapshot_installer.h"
#include "storage/state/state_writer.h"

namespace trireme {

class PartitionMover {
 public:
  PartitionMover(const StoredState* state, StateFlusher* flusher,
                 StateWriter* writer, SnapshotInstaller* installer,
                 StreamSizes* stream_sizes)
      : state_(state),
        flusher_(flusher),
        writer_(writer),
        installer_(installer),
        stream_sizes_(stream_sizes) {}

  // Moves one partition, and flushes; call it as long as HasRaised. It leaves a
  // partition alone if the copies would take most of `free_bytes`.
  absl::Status KeepRaised(const ExpiryTime& now,
                          uint64_t free_bytes = UINT64_MAX);
  // True when KeepRaised would move something.
  bool HasRaised(const ExpiryTime& now, uint64_t free_bytes = UINT64_MAX);

 private:
  // The oldest partition of the class that no stream is kept in for long
  // enough, if any.
  std::optional<TimePartitions::Sealed> FindRaised(RetentionClass retention,
                                                   const ExpiryTime& now,
                                                   uint64_t free_bytes)
      ABSL_LOCKS_EXCLUDED(writer_->mu);
  // Copies what is still wanted at `now` of the partition.
  absl::Status CopyGroup(GroupId group, const TimePartitions::Sealed& partition,
                         RetentionClass target, const ExpiryTime& now);
  // Blocks in the order of keys.
  absl::Status WriteCopies(GroupId group, RetentionClass target,
                           std::span<const BlockView> blocks);

  // Set at construction.
  const StoredState* const state_;
  StateFlusher* const flusher_;
  StateWriter* const writer_;
  SnapshotInstaller* const installer_;
  StreamSizes* const stream_sizes_;
};

}  // namespace trireme

#endif  // TRIREME_STORAGE_STATE_PARTITION_MOVER_H_
