#include "storage/shards/stream_sizes.h"

#include <algorithm>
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
      StreamSizes::Size& size = (*bytes)[stream];
      size.disk_bytes += rows.value().size();
      if (ArrivalOfBlock(rows.value()) >= wanted->second.horizon_ms)
        size.bytes += ExpandedBlockBytes(rows.value());
      rows.Next();
    }
  }
  return rows.status();
}

// Calls `take` with each share of the streams in the groups.
template <typename Take>
void ForEachShare(const BlockSizes& sizes, const StreamSizes::Streams& streams,
                  const std::set<GroupId>& groups, Take take) {
  for (const auto& [stream, lifetime] : streams) {
    for (auto at = sizes.shares.lower_bound({stream, GroupId(0)});
         at != sizes.shares.end() && at->first.first == stream; ++at) {
      if (groups.contains(at->first.second))
        take(stream, lifetime.horizon_ms, at->second);
    }
  }
}

}  // namespace

// Each group has its own boundary to the tier, so a stream with records there
// is measured group by group.
absl::StatusOr<StreamSizes::Bytes> StreamSizes::Measure(
    const Streams& streams, const std::set<GroupId>& groups,
    absl::FunctionRef<bool()> has_time) const {
  Streams local = streams;
  Streams tiered;
  for (const auto& [place, totals] : tier_->totals()) {
    if (groups.contains(place.group))
      tiered.insert(local.extract(place.stream));
  }
  ASSIGN_OR_RETURN(Bytes total, MeasureLocal(local, groups, has_time));
  if (tiered.empty()) return total;
  for (const auto& [stream, lifetime] : tiered) total[stream] = {};
  for (const GroupId group : groups) {
    ASSIGN_OR_RETURN(const Bytes part, MeasureTiered(tiered, group, has_time));
    for (const auto& [stream, lifetime] : tiered) {
      if (!part.contains(stream)) total.erase(stream);
      const auto sum = total.find(stream);
      if (sum == total.end()) continue;
      sum->second.bytes += part.at(stream).bytes;
      sum->second.disk_bytes += part.at(stream).disk_bytes;
    }
  }
  return total;
}

absl::StatusOr<StreamSizes::Bytes> StreamSizes::MeasureTiered(
    Streams streams, GroupId group, absl::FunctionRef<bool()> has_time) const {
  std::map<StreamId, uint64_t> in_tier;
  for (auto& [stream, lifetime] : streams) {
    const std::optional<TierTotals> totals = tier_->TotalsOf({group, stream});
    if (!totals.has_value()) continue;
    ASSIGN_OR_RETURN(
        in_tier[stream],
        tier_->BytesSince({group, stream}, *totals, lifetime.horizon_ms));
    // Older blocks may still be on the disk too.
    lifetime.horizon_ms = std::max(lifetime.horizon_ms, totals->complete_ms);
  }
  ASSIGN_OR_RETURN(Bytes bytes, MeasureLocal(streams, {group}, has_time));
  for (auto& [stream, size] : bytes) size.bytes += in_tier[stream];
  return bytes;
}

absl::StatusOr<StreamSizes::Bytes> StreamSizes::MeasureLocal(
    const Streams& streams, const std::set<GroupId>& groups,
    absl::FunctionRef<bool()> has_time) const {
  ForgetDroppedPartitions();
  const uint64_t copy_steps = copy_steps_;
  Bytes total;
  for (const auto& [stream, lifetime] : streams) total[stream] = {};
  for (const auto& [name, partition] :
       PartitionsOfGroups(*partitions_, groups)) {
    if (!has_time())
      return absl::DeadlineExceededError("no time is left to measure streams");
    ASSIGN_OR_RETURN(PartitionBytes found,
                     MeasurePartition(partition.family, streams, groups));
    for (const auto& [stream, lifetime] : streams) {
      const auto sum = total.find(stream);
      if (sum == total.end()) continue;
      sum->second.disk_bytes += found.bytes[stream].disk_bytes;
      if (partition.last_stamp_ms < lifetime.horizon_ms) continue;
      sum->second.bytes += found.bytes[stream].bytes;
      if ((!found.complete && partition.last_stamp_ms >= lifetime.created_ms) ||
          (found.untimed.contains(stream) &&
           partition.first_stamp_ms < lifetime.horizon_ms))
        total.erase(sum);
    }
  }
  if (copy_steps % 2 != 0 || copy_steps != copy_steps_)
    return absl::AbortedError("blocks are being copied to another partition");
  return total;
}

absl::StatusOr<StreamSizes::PartitionBytes> StreamSizes::MeasurePartition(
    const Store::FamilyRef& family, const Streams& streams,
    const std::set<GroupId>& groups) const {
  for (int attempt = 0; attempt < kSizeAttemptsMax; ++attempt) {
    ASSIGN_OR_RETURN(const std::shared_ptr<const Files> files, FilesOf(family));
    // The cache has only totals. Few partitions have a horizon in their midst.
    BlockSizes::Horizons horizons;
    ForEachShare(
        files->sizes, streams, groups,
        [&](StreamId stream, int64_t horizon_ms, const auto& share) {
          if (share.first_ms < horizon_ms && horizon_ms <= share.last_ms)
            horizons[stream] = horizon_ms;
        });
    BlockSizes cut;
    if (!horizons.empty()) {
      ASSIGN_OR_RETURN(cut, store_->FlushedBlockSizes(*family, horizons));
    }
    const auto unflushed = store_->NewUnflushedScan(family);
    // A flush between the two steps would hide its blocks from both.
    if (store_->FamilyVersion(*family) != files->version) continue;
    PartitionBytes found;
    found.complete = files->sizes.complete;
    RETURN_IF_ERROR(
        AddUnflushedBlocks(*unflushed, streams, groups, &found.bytes));
    ForEachShare(horizons.empty() ? files->sizes : cut, streams, groups,
                 [&](StreamId stream, int64_t horizon_ms, const auto& share) {
                   Size& size = found.bytes[stream];
                   size.disk_bytes += share.disk_bytes;
                   if (share.last_ms == BlockSizes::kUntimedMs)
                     found.untimed.insert(stream);
                   if (share.last_ms >= horizon_ms) size.bytes += share.bytes;
                 });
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
