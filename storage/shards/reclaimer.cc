#include "storage/shards/reclaimer.h"

#include <algorithm>
#include <span>
#include <utility>

#include "absl/strings/str_cat.h"
#include "storage/base/logging.h"
#include "storage/base/status_macros.h"
#include "storage/shards/rewrite_policy.h"

namespace trireme {
namespace {

// A read merges all files of a partition. The second limit is for small files
// whose merge has to wait.
constexpr size_t kPartitionFilesMax = 40;
constexpr size_t kUnmergedFilesMax = 400;
// While a flush waits for space, it keeps the files of the open partitions
// alive. Those must therefore be a small part of the disk.
constexpr uint64_t kPartitionsPerDisk = 8;
constexpr uint64_t kPartitionBytesMin = 64u << 20;
constexpr int kSummariesPerStep = 16;
constexpr int64_t kClockJitterMs = 1000;
// A partition's files are examined again when this fraction of it has died.
constexpr uint64_t kExaminedShare = 64;
// A file's own index and properties, and other writes during a rewrite.
constexpr uint64_t kFileOverheadBytes = 1u << 20;
constexpr uint64_t kRewriteSlackBytes = 16u << 20;
// No flush writes a larger file, but earlier releases merged them.
constexpr uint64_t kLargeFileBytes = 192u << 20;
constexpr char kSnapshotObstacle[] =
    "a backup, a snapshot transfer or a verification is running";

}  // namespace

absl::StatusOr<bool> Reclaimer::Step(const ExpiryTime& now, const Disk& disk,
                                     Confirm confirm) {
  obstacle_.clear();
  if (!store_->damage().ok()) return Postpone("the store is corrupt");
  partitions_->LimitBytes(
      std::max(disk.bytes / kPartitionsPerDisk, kPartitionBytesMin));
  std::optional<Job> job;
  {
    // Released before the rewrite, because it keeps dropped files on the disk.
    const std::vector<Partition> partitions = partitions_->List();
    ASSIGN_OR_RETURN(const bool is_complete, Summarize(partitions));
    if (!is_complete) return true;
    ASSIGN_OR_RETURN(job, Choose(partitions, now, disk));
  }
  if (!job.has_value()) return SweepTables(now, disk);
  if (!store_->CheckSpace().ok()) return Postpone("the disk has no space left");
  // By a much earlier time, the job would remove nothing and be chosen again.
  const ExpiryTime confirmed = confirm().value_or(0);
  if (confirmed.now_ms() < now.now_ms() - kClockJitterMs)
    return Postpone("a replication group has no quorum, or this node lags");
  const LogHorizons horizons = horizons_at_(confirmed);
  // A backup, a transfer or a digest that began earlier may need dead blocks.
  if (store_->HasSnapshots()) return Postpone(kSnapshotObstacle);
  summaries_.at(job->family->name()).version = 0;
  obstacle_.clear();
  RETURN_IF_ERROR(store_->NoteRead(store_->Rewrite(
      *job->family, job->files, horizons, job->output_bytes_max)));
  return true;
}

// RocksDB may keep the old versions of rows for a month. Those include deleted
// keys, and dictionaries with the text of deleted records.
absl::StatusOr<bool> Reclaimer::SweepTables(const ExpiryTime& now,
                                            const Disk& disk) {
  const int64_t period = now.now_ms() / kSweepPeriodMs;
  if (!tables_swept_period_.has_value()) tables_swept_period_ = period;
  if (tables_swept_period_ == period || !obstacle_.empty()) return false;
  if (store_->waits_for_space() ||
      disk.free < kRewriteSlackBytes +
                      2 * store_->family_bytes_on_disk(*store_->tables()))
    return Postpone("the disk has no space left");
  if (store_->HasSnapshots()) return Postpone(kSnapshotObstacle);
  const absl::StatusOr<bool> is_merged = store_->MergeTables();
  RETURN_IF_ERROR(store_->NoteRead(is_merged.status()));
  if (*is_merged) tables_swept_period_ = period;
  return false;
}

absl::StatusOr<bool> Reclaimer::Summarize(
    const std::vector<Partition>& partitions) {
  std::map<std::string, Summary> existing;
  for (const Partition& partition : partitions)
    existing.insert(summaries_.extract(partition.family->name()));
  summaries_ = std::move(existing);
  uint64_t ranges = 0;
  for (const auto& [name, summary] : summaries_) {
    if (summary.index != nullptr) ranges += summary.index->ranges().size();
  }
  store_->ChargeCache(ranges * sizeof(LogRange));
  int read = 0;
  for (const Partition& partition : partitions) {
    Summary& summary = summaries_[partition.family->name()];
    if (summary.version != 0 &&
        (summary.is_final ||
         (!store_->IsFinal(*partition.family) &&
          summary.version == store_->FamilyVersion(*partition.family))))
      continue;
    if (++read > kSummariesPerStep) return false;
    RETURN_IF_ERROR(store_->NoteRead(Read(partition, &summary)));
  }
  return true;
}

absl::Status Reclaimer::Read(const Partition& partition, Summary* summary) {
  // These two come first, so that the files are at least as new.
  Summary fresh;
  fresh.is_final = store_->IsFinal(*partition.family);
  fresh.version = store_->FamilyVersion(*partition.family);
  ASSIGN_OR_RETURN(const std::vector<TableFile> files,
                   store_->FilesOf(*partition.family));
  BlockIndex index;
  for (const TableFile& file : files) {
    if (file.index.has_value()) index.Merge(*file.index);
    fresh.has_files_without_index |= !file.index.has_value();
  }
  fresh.index = std::make_shared<const BlockIndex>(std::move(index));
  fresh.may_merge =
      !fresh.has_files_without_index &&
      !ChooseMerge(files, partition.id.retention, fresh.is_final).empty();
  fresh.swept_period = summary->swept_period;
  if (summary->has_files_without_index && !fresh.has_files_without_index) {
    LogInfo(absl::StrCat("store: converted the time partition ",
                         partition.family->name(), " of an earlier release"));
  }
  TimePartitions& of_class = partitions_->of(partition.id.retention);
  if (fresh.is_final && !fresh.has_files_without_index)
    of_class.SetIndex(partition.id.number, fresh.index);
  if (files.size() >=
      (fresh.may_merge ? kUnmergedFilesMax : kPartitionFilesMax))
    of_class.Close(partition.id.number);
  *summary = std::move(fresh);
  return absl::OkStatus();
}

// Purges come first, because puts may be waiting for their space.
Reclaimer::Plan Reclaimer::Choose(const std::vector<Partition>& partitions,
                                  const ExpiryTime& now, const Disk& disk) {
  const auto first_job = [&](const auto& plan_for) -> Plan {
    for (const Partition& partition : partitions) {
      // The waiting flush would keep the old files.
      if (store_->waits_for_space() &&
          !summaries_.at(partition.family->name()).is_final)
        continue;
      Plan plan = plan_for(partition);
      if (!plan.ok()) return store_->NoteRead(plan.status());
      if (plan->has_value()) return plan;
    }
    return std::nullopt;
  };
  const LogHorizons horizons = horizons_at_(now);
  Plan plan = first_job([&](const Partition& partition) {
    return PlanPurge(partition, horizons, now.now_ms(), disk);
  });
  if (!plan.ok() || plan->has_value()) return plan;
  plan = first_job(
      [&](const Partition& partition) { return PlanMerge(partition, disk); });
  if (!plan.ok() || plan->has_value()) return plan;
  // The store's new format version must be durable first. And a file that is
  // written while a flush waits cannot be deleted before that flush ends.
  if (!store_->has_flushed() || store_->waits_for_space()) return std::nullopt;
  return first_job([&](const Partition& partition) {
    return PlanMigration(partition, disk);
  });
}

Reclaimer::Plan Reclaimer::PlanPurge(const Partition& partition,
                                     const LogHorizons& horizons,
                                     int64_t now_ms, const Disk& disk) {
  Summary& summary = summaries_.at(partition.family->name());
  const int64_t partition_ms =
      partitions_->of(partition.id.retention).partition_ms();
  const DeadBytes dead =
      CountDead(*summary.index, horizons, now_ms, partition_ms);
  // Expiry drops such a partition without reading it.
  if (summary.is_final && !summary.has_files_without_index &&
      dead.live_max == 0)
    return std::nullopt;
  const int64_t period = now_ms / kSweepPeriodMs;
  if (dead.deleted == 0) summary.swept_period = period;
  const bool is_sweep = summary.swept_period != period;
  const uint64_t tolerated =
      summary.tolerated_bytes + summary.index->bytes() / kExaminedShare;
  if (!is_sweep && dead.all + dead.tiered <= tolerated) return std::nullopt;

  ASSIGN_OR_RETURN(std::vector<TableFile> files,
                   store_->FilesOf(*partition.family));
  std::optional<Job> smallest;
  for (TableFile& file : files) {
    if (!file.index.has_value()) continue;
    const DeadBytes in_file =
        CountDead(*file.index, horizons, now_ms, partition_ms);
    if (!IsWorthPurging(*file.index, in_file, is_sweep)) continue;
    const uint64_t output =
        std::min(file.bytes, in_file.live_max + kFileOverheadBytes);
    if (!smallest.has_value() || output < smallest->output_bytes_max)
      smallest = Job{partition.family, {std::move(file)}, output};
  }
  if (smallest.has_value())
    return Fits(*smallest, disk) ? std::move(smallest) : std::nullopt;
  summary.tolerated_bytes = dead.all + dead.tiered;
  summary.swept_period = period;
  return std::nullopt;
}

Reclaimer::Plan Reclaimer::PlanMerge(const Partition& partition,
                                     const Disk& disk) {
  const Summary& summary = summaries_.at(partition.family->name());
  if (!summary.may_merge || disk.free < kBackgroundFreeBytesMin)
    return std::nullopt;
  ASSIGN_OR_RETURN(const std::vector<TableFile> files,
                   store_->FilesOf(*partition.family));
  const std::span<const TableFile> chosen =
      ChooseMerge(files, partition.id.retention, summary.is_final);
  Job job = {partition.family, {chosen.begin(), chosen.end()}};
  for (const TableFile& file : chosen) job.output_bytes_max += file.bytes;
  if (chosen.empty() ||
      job.output_bytes_max + kBackgroundFreeBytesMin > disk.free)
    return std::nullopt;
  return job;
}

// Only a rewrite finds the dead blocks in a file without an index.
Reclaimer::Plan Reclaimer::PlanMigration(const Partition& partition,
                                         const Disk& disk) {
  if (!summaries_.at(partition.family->name()).has_files_without_index)
    return std::nullopt;
  ASSIGN_OR_RETURN(const std::vector<TableFile> files,
                   store_->FilesOf(*partition.family));
  for (const TableFile& file : files) {
    if (file.index.has_value()) continue;
    Job job = {partition.family, {file}, file.bytes};
    if (Fits(job, disk)) return job;
  }
  return std::nullopt;
}

// A short rewrite may make the node reject puts for a moment, but a long one
// must not.
bool Reclaimer::Fits(const Job& job, const Disk& disk) {
  const uint64_t bytes = job.output_bytes_max;
  const uint64_t needed =
      bytes +
      (bytes > kLargeFileBytes ? kBackgroundFreeBytesMin : kRewriteSlackBytes);
  if (needed <= disk.free || bytes <= store_->reserve_for_rewrites())
    return true;
  return Postpone(
      absl::StrCat("a rewrite in ", job.family->name(), " needs ", needed,
                   " free bytes for a moment, but the disk has ", disk.free));
}

bool Reclaimer::Postpone(std::string obstacle) {
  obstacle_ = std::move(obstacle);
  return false;
}

}  // namespace trireme
