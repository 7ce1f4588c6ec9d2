// StreamSizes adds up the bytes that this node stores for streams. It works
// only when it is asked, and it caches the counts of partitions whose files
// have not changed. It never reads records from the disk, and it downloads
// only objects of the tier that have no steps
// (docs/internals/storage-format.md#stream-sizes).
//
// Owned by the StateMachine; thread-safe. The cache does not survive a crash.
#ifndef TRIREME_STORAGE_SHARDS_STREAM_SIZES_H_
#define TRIREME_STORAGE_SHARDS_STREAM_SIZES_H_

#include <atomic>
#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "absl/synchronization/mutex.h"
#include "storage/base/ids.h"
#include "storage/shards/partition_table.h"
#include "storage/store/block_sizes.h"
#include "storage/store/store.h"
#include "storage/tier/tier_reader.h"
#include "storage/tier/tier_step_counter.h"

namespace trireme {

class StreamSizes {
 public:
  // Unix milliseconds.
  struct Lifetime {
    int64_t created_ms = 0;
    int64_t horizon_ms = 0;  // Records that arrived earlier have expired.
  };
  using Streams = std::map<StreamId, Lifetime>;
  struct Size {
    // Of unexpired records, before compression. It may be slightly too high.
    uint64_t bytes = 0;
    uint64_t bytes_min = 0;   // Never too high.
    uint64_t disk_bytes = 0;  // Of all that is on this disk, or about to be.
    // Otherwise some blocks could not be counted, and only `bytes_min` holds.
    bool is_known = true;
  };
  using Bytes = std::map<StreamId, Size>;

  // All must outlive the object.
  StreamSizes(const Store* store, const PartitionTable* partitions,
              const TierReader* tier, uint64_t memo_bytes)
      : store_(store),
        partitions_(partitions),
        tier_(&tier->index()),
        counter_(tier, memo_bytes) {}

  // The bytes of the streams' blocks in `groups`. Blocks on the disk and on the
  // tier.
  // Errors: those of the store, and DeadlineExceeded once `has_time` is false;
  // a later call resumes from the cache.
  absl::StatusOr<Bytes> Measure(const Streams& streams,
                                const std::set<GroupId>& groups,
                                absl::FunctionRef<bool()> has_time) const;

  // To be called before and after blocks are in two partitions. Measurements
  // meanwhile fail with Aborted.
  void NoteCopying() { ++copy_steps_; }

 private:
  struct Files {
    std::weak_ptr<const Store::Family> family;
    uint64_t version = 0;
    BlockSizes sizes;
  };
  using Uncounted = std::map<StreamId, std::vector<TierBytes::Uncounted>>;

  // Without the tier.
  absl::StatusOr<Bytes> MeasureLocal(const Streams& streams,
                                     const std::set<GroupId>& groups,
                                     absl::FunctionRef<bool()> has_time) const;
  // Adds the group's part to `total`, except for what it adds to `uncounted`.
  absl::Status AddTiered(Streams streams, GroupId group,
                         absl::FunctionRef<bool()> has_time, Bytes* total,
                         Uncounted* uncounted) const;
  void AddUncounted(const Streams& streams, const Uncounted& uncounted,
                    absl::FunctionRef<bool()> has_time, Bytes* total) const;
  // Only the shares of the streams in the groups, with the unflushed blocks.
  absl::StatusOr<BlockSizes> MeasurePartition(
      const PartitionView& partition, const Streams& streams,
      const std::set<GroupId>& groups) const;
  absl::StatusOr<std::shared_ptr<const Files>> FilesOf(
      const Store::FamilyRef& family) const;
  void ForgetDroppedPartitions() const;

  // Set at construction.
  const Store* const store_;
  const PartitionTable* const partitions_;
  const TierIndex* const tier_;

  mutable TierStepCounter counter_;
  std::atomic<uint64_t> copy_steps_ = 0;  // Odd during a copy.

  mutable absl::Mutex mu_;
  // By the name of the family.
  mutable std::map<std::string, std::shared_ptr<const Files>> cache_
      ABSL_GUARDED_BY(mu_);
};

}  // namespace trireme

#endif  // TRIREME_STORAGE_SHARDS_STREAM_SIZES_H_
