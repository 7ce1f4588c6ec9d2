#include "storage/shards/stream_sizes.h"

#include <optional>
#include <utility>

#include "storage/base/status_macros.h"
#include "storage/store/block.h"
#include "storage/store/keys.h"

namespace trireme {
namespace {

constexpr int kSizeAttemptsMax = 5;

// By the name of their families.
std::map<std::string, PartitionView> PartitionsOfGroups(
    const PartitionTable& table, const std::set<GroupId>& groups) {
  std::map<std::string, PartitionView> all;
  for (const RetentionClass retention : kRetentionClasses) {
    const TimePartitions& partitions = table.of(retention);
    for (const GroupId group : groups) {
      for (auto partition = partitions.FirstFrom(group, 0); partition;
           partition = partitions.After(group, partition->number))
        all.try_emplace(partition->family->name(), *partition);
    }
  }
  return all;
}

absl::Status AddUnflushedBlocks(Store::Iterator& rows,
                                const StreamSizes::Streams& streams,
                                const std::set<GroupId>& groups,
                                StreamSizes::Bytes* bytes) {
  rows.Seek(Key(KeyKind::kBlock).view());
  while (rows.Valid()) {
    const std::optional<BlockId> block = DecodeBlockKey(rows.key());
    if (!block) return absl::DataLossError("malformed key of a block");
    const StreamId stream = block->shard.stream;
    const auto wanted = streams.lower_bound(stream);
    if (wanted == streams.end() || !groups.contains(block->group)) {
      rows.Seek(GroupBlocksKey(block->group).PrefixEnd());
    } else if (wanted->first != stream) {
      rows.Seek(
          ShardBlocksKey(block->group, {wanted->first, ShardIndex(0)}).view());
    } else {
      (*bytes)[stream] += ExpandedBlockBytes(rows.value());
      rows.Next();
    }
  }
  return rows.status();
}

}  // namespace

absl::StatusOr<StreamSizes::Bytes> StreamSizes::Measure(
    const Streams& streams, const std::set<GroupId>& groups,
    absl::FunctionRef<bool()> has_time) const {
  ForgetDroppedPartitions();
  Bytes total;
  for (const auto& [stream, lifetime] : streams) total[stream] = 0;
  for (const auto& [name, partition] :
       PartitionsOfGroups(*partitions_, groups)) {
    if (!has_time())
      return absl::DeadlineExceededError("no time is left to measure streams");
    ASSIGN_OR_RETURN(PartitionBytes found,
                     MeasurePartition(partition.family, streams, groups));
    for (const auto& [stream, lifetime] : streams) {
      const auto sum = total.find(stream);
      if (sum == total.end() || partition.last_stamp_ms < lifetime.horizon_ms)
        continue;
      if (!found.complete && partition.last_stamp_ms >= lifetime.created_ms) {
        total.erase(sum);
      } else {
        sum->second += found.bytes[stream];
      }
    }
  }
  return total;
}

absl::StatusOr<StreamSizes::PartitionBytes> StreamSizes::MeasurePartition(
    const Store::FamilyRef& family, const Streams& streams,
    const std::set<GroupId>& groups) const {
  for (int attempt = 0; attempt < kSizeAttemptsMax; ++attempt) {
    ASSIGN_OR_RETURN(const std::shared_ptr<const Files> files, FilesOf(family));
    const auto unflushed = store_->NewUnflushedScan(family);
    // A flush between the two steps would hide its blocks from both.
    if (store_->FamilyVersion(*family) != files->version) continue;
    PartitionBytes found;
    found.complete = files->sizes.complete;
    RETURN_IF_ERROR(
        AddUnflushedBlocks(*unflushed, streams, groups, &found.bytes));
    const auto& flushed = files->sizes.bytes;
    for (const auto& [stream, lifetime] : streams) {
      for (auto at = flushed.lower_bound({stream, GroupId(0)});
           at != flushed.end() && at->first.first == stream; ++at) {
        if (groups.contains(at->first.second))
          found.bytes[stream] += at->second;
      }
    }
    return found;
  }
  return absl::AbortedError("the files of a partition keep changing");
}

absl::StatusOr<std::shared_ptr<const StreamSizes::Files>> StreamSizes::FilesOf(
    const Store::FamilyRef& family) const {
  const uint64_t version = store_->FamilyVersion(*family);
  {
    absl::MutexLock lock(&mu_);
    const auto cached = cache_.find(family->name());
    if (cached != cache_.end() && cached->second->version == version)
      return cached->second;
  }
  ASSIGN_OR_RETURN(BlockSizes sizes, store_->FlushedBlockSizes(*family));
  auto files =
      std::make_shared<const Files>(Files{family, version, std::move(sizes)});
  absl::MutexLock lock(&mu_);
  cache_[family->name()] = files;
  return files;
}

void StreamSizes::ForgetDroppedPartitions() const {
  absl::MutexLock lock(&mu_);
  std::erase_if(
      cache_, [](const auto& entry) { return entry.second->family.expired(); });
}

}  // namespace trireme
