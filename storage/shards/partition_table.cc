#include "storage/shards/partition_table.h"

#include "absl/strings/str_cat.h"
#include "storage/base/logging.h"
#include "storage/base/status_macros.h"
#include "storage/shards/retention.h"

namespace trireme {

absl::StatusOr<std::unique_ptr<PartitionTable>> PartitionTable::Open(
    Store* store, const TimePartitionsOptions& day) {
  std::unique_ptr<PartitionTable> table(new PartitionTable());
  for (const RetentionClass retention : kRetentionClasses) {
    const TimePartitionsOptions options = {
        retention, day.partition_ms * PartitionTimeFactor(retention),
        day.partition_bytes_max * PartitionBytesFactor(retention)};
    ASSIGN_OR_RETURN(table->classes_[PlaceOf(retention)],
                     TimePartitions::Open(store, options));
  }
  for (const Store::FamilyRef& family : store->families()) {
    if (ParsePartitionName(family->name())) continue;
    LogError(absl::StrCat("ignoring unknown RocksDB column family '",
                          family->name(), "'"));
  }
  return table;
}

void PartitionTable::Resume(GroupId group, LogIndex last_index,
                            int64_t last_stamp_ms) {
  for (const auto& partitions : classes_)
    partitions->Resume(group, last_index, last_stamp_ms);
}

absl::Status PartitionTable::PrepareNext() {
  for (const auto& partitions : classes_)
    RETURN_IF_ERROR(partitions->PrepareNext());
  return absl::OkStatus();
}

size_t PartitionTable::partition_count() const {
  size_t count = 0;
  for (const auto& partitions : classes_)
    count += partitions->partition_count();
  return count;
}

std::vector<TimePartitions::Listed> PartitionTable::List() const {
  std::vector<TimePartitions::Listed> all;
  for (const auto& partitions : classes_) {
    const std::vector<TimePartitions::Listed> listed = partitions->List();
    all.insert(all.end(), listed.begin(), listed.end());
  }
  return all;
}

std::vector<PartitionView> PartitionTable::PartitionsOf(GroupId group) const {
  std::vector<PartitionView> all;
  for (const RetentionClass retention : kRetentionClasses) {
    const TimePartitions& partitions = of(retention);
    for (auto partition = partitions.FirstFrom(group, 0); partition;
         partition = partitions.After(group, partition->number))
      all.push_back(*partition);
  }
  return all;
}

void PartitionTable::LimitBytes(uint64_t bytes) {
  for (const auto& partitions : classes_) partitions->LimitBytes(bytes);
}

}  // namespace trireme
