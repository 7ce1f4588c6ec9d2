// Reclaimer maintains the files of the time partitions. It removes dead blocks
// from files that also have live ones, merges small files, and gives the
// partitions their block indexes. It rewrites one file or a few small ones at a
// time, and only if the result fits on the disk. Once a day, it also merges the
// files of the tables
// (docs/internals/storage-format.md#reclaiming-space).
//
// Owned by the RecordExpiry, and used by one thread. It keeps nothing that it
// cannot read from the files again.
#ifndef TRIREME_STORAGE_SHARDS_RECLAIMER_H_
#define TRIREME_STORAGE_SHARDS_RECLAIMER_H_

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "storage/base/expiry_time.h"
#include "storage/shards/partition_table.h"
#include "storage/store/block_index.h"
#include "storage/store/log_horizons.h"
#include "storage/store/store.h"

namespace trireme {

// Work that can wait leaves this much of the disk free. It covers the level at
// which puts are rejected, and the next flushes.
inline constexpr uint64_t kBackgroundFreeBytesMin = 512u << 20;

class Reclaimer {
 public:
  struct Disk {
    uint64_t bytes = 0;  // All that the node may use.
    uint64_t free = 0;   // After the next flush.
  };
  // Returns the time by which blocks may be removed, once the replicas know of
  // every longer retention period. Nothing if that cannot be confirmed.
  using Confirm = absl::FunctionRef<std::optional<ExpiryTime>()>;

  // Knows every log that had a block when it was called.
  using Horizons = std::function<LogHorizons(const ExpiryTime& now)>;

  // Both pointers must outlive it.
  Reclaimer(Store* store, PartitionTable* partitions, Horizons horizons_at)
      : store_(store),
        partitions_(partitions),
        horizons_at_(std::move(horizons_at)) {}

  // Does one piece of work. False if there is none that it can do now. Errors:
  // DataLoss for a corrupt file, and those of the disk.
  absl::StatusOr<bool> Step(const ExpiryTime& now, const Disk& disk,
                            Confirm confirm);
  // Why the last step left work undone, for people. Empty if it did not.
  const std::string& obstacle() const { return obstacle_; }

 private:
  // What is known of a partition's files.
  struct Summary {
    uint64_t version = 0;  // Of its family. 0: the files must be read again.
    bool is_final = false;
    std::shared_ptr<const BlockIndex> index;  // Of the files that have one.
    bool has_files_without_index = false;
    bool may_merge = false;
    // With this many dead bytes, no file was worth purging.
    uint64_t tolerated_bytes = 0;
    int64_t swept_period = -1;
  };
  struct Job {
    Store::FamilyRef family;
    std::vector<TableFile> files;
    uint64_t output_bytes_max = 0;
  };
  using Plan = absl::StatusOr<std::optional<Job>>;
  using Partition = TimePartitions::Listed;

  // False if it has not read all partitions yet.
  absl::StatusOr<bool> Summarize(const std::vector<Partition>& partitions);
  absl::Status Read(const Partition& partition, Summary* summary);
  Plan Choose(const std::vector<Partition>& partitions, const ExpiryTime& now,
              const Disk& disk);
  Plan PlanPurge(const Partition& partition, const LogHorizons& horizons,
                 int64_t now_ms, const Disk& disk);
  Plan PlanMerge(const Partition& partition, const Disk& disk);
  Plan PlanMigration(const Partition& partition, const Disk& disk);
  absl::StatusOr<bool> SweepTables(const ExpiryTime& now, const Disk& disk);
  bool Postpone(std::string obstacle);
  // For a job that may free space.
  bool Fits(const Job& job, const Disk& disk);

  // Set at construction.
  Store* const store_;
  PartitionTable* const partitions_;
  const Horizons horizons_at_;

  std::map<std::string, Summary> summaries_;  // By the name of the family.
  std::optional<int64_t> tables_swept_period_;
  std::string obstacle_;
};

}  // namespace trireme

#endif  // TRIREME_STORAGE_SHARDS_RECLAIMER_H_
