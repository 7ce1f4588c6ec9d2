// StreamSizes adds up the bytes that this node stores for streams. It works
// only when it is asked, and it caches the counts of partitions whose files
// have not changed. It never reads records from the disk.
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

#include "absl/base/thread_annotations.h"
#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "absl/synchronization/mutex.h"
#include "storage/base/ids.h"
#include "storage/shards/partition_table.h"
#include "storage/store/block_sizes.h"
#include "storage/store/store.h"
#include "storage/tier/tier_index.h"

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
    uint64_t bytes = 0;       // Of unexpired records, before compression.
    uint64_t disk_bytes = 0;  // Of all that is on this disk, or about to be.
  };
  using Bytes = std::map<StreamId, Size>;

  // All must outlive the object.
  StreamSizes(const Store* store, const PartitionTable* partitions,
              const TierIndex* tier)
      : store_(store), partitions_(partitions), tier_(tier) {}

  // The bytes of the streams' blocks in `groups`. A stream is missing from the
  // result if it may have blocks in a file without counts. Blocks on the disk.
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
  struct PartitionBytes {
    Bytes bytes;
    bool complete = true;
    std::set<StreamId> untimed;  // They have blocks in files of release 0.3.
  };

  // Without the tier.
  absl::StatusOr<Bytes> MeasureLocal(const Streams& streams,
                                     const std::set<GroupId>& groups,
                                     absl::FunctionRef<bool()> has_time) const;
  absl::StatusOr<Bytes> MeasureTiered(Streams streams, GroupId group,
                                      absl::FunctionRef<bool()> has_time) const;
  absl::StatusOr<PartitionBytes> MeasurePartition(
      const Store::FamilyRef& family, const Streams& streams,
      const std::set<GroupId>& groups) const;
  absl::StatusOr<std::shared_ptr<const Files>> FilesOf(
      const Store::FamilyRef& family) const;
  void ForgetDroppedPartitions() const;

  // Set at construction.
  const Store* const store_;
  const PartitionTable* const partitions_;
  const TierIndex* const tier_;

  std::atomic<uint64_t> copy_steps_ = 0;  // Odd during a copy.

  mutable absl::Mutex mu_;
  // By the name of the family.
  mutable std::map<std::string, std::shared_ptr<const Files>> cache_
      ABSL_GUARDED_BY(mu_);
};

}  // namespace trireme

#endif  // TRIREME_STORAGE_SHARDS_STREAM_SIZES_H_
