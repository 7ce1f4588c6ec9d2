#include "storage/shards/stream_sizes.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "storage/base/status_macros.h"
#include "storage/shards/retention.h"
#include "storage/store/block.h"
#include "storage/store/keys.h"

namespace trireme {
namespace {

constexpr int kSizeAttemptsMax = 5;

// The classes that take copies come first.
std::vector<std::pair<RetentionClass, PartitionView>> PartitionsOfGroups(
    const PartitionTable& table, const std::set<GroupId>& groups) {
  std::vector<std::pair<RetentionClass, PartitionView>> all;
  for (const RetentionClass retention : kRetentionClasses) {
    const TimePartitions& partitions = table.of(retention);
    std::set<uint64_t> numbers;
    for (const GroupId group : groups) {
      for (auto partition = partitions.FirstFrom(group, 0); partition;
           partition = partitions.After(group, partition->number)) {
        if (numbers.insert(partition->number).second)
          all.emplace_back(retention, *partition);
      }
    }
  }
  std::ranges::stable_partition(
      all, [](const auto& one) { return !KeptIn(one.first).has_value(); });
  return all;
}

absl::Status AddUnflushedBlocks(Store::Iterator& rows,
                                const StreamSizes::Streams& streams,
                                const std::set<GroupId>& groups,
                                BlockSizes* sizes) {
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
      BlockSizes::Share& share = sizes->shares[{stream, block->group}];
      share.disk_bytes += rows.value().size();
      const int64_t arrival_ms = ArrivalOfBlock(rows.value());
      share.Add({arrival_ms, arrival_ms, ExpandedBlockBytes(rows.value())},
                wanted->second.horizon_ms);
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
        take(at->first, lifetime.horizon_ms, at->second);
    }
  }
}

void AddBounds(const SizeBounds& bytes, StreamSizes::Size* size) {
  size->bytes += bytes.max;
  size->bytes_min += bytes.min;
}

// Finds the blocks that are in two partitions, because a crash or a full disk
// has interrupted their copy
// (docs/internals/storage-format.md#retention-changes).
class CopiedShares {
 public:
  // The classes that take copies must come first.
  bool MayBeCopied(RetentionClass retention,
                   const std::pair<StreamId, GroupId>& name,
                   const BlockSizes::Share& share) {
    if (share.last_ms == BlockSizes::kUntimedMs) return false;
    const std::optional<RetentionClass> kept_in = KeptIn(retention);
    if (!kept_in.has_value()) {
      int64_t& last_ms = last_ms_[{retention, name}];
      last_ms = std::max(last_ms, share.last_ms);
      return false;
    }
    const auto copied = last_ms_.find({*kept_in, name});
    return copied != last_ms_.end() && share.known_ms <= copied->second;
  }

 private:
  std::map<std::pair<RetentionClass, std::pair<StreamId, GroupId>>, int64_t>
      last_ms_;
};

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
  Uncounted uncounted;
  for (const GroupId group : groups)
    RETURN_IF_ERROR(AddTiered(tiered, group, has_time, &total, &uncounted));
  AddUncounted(tiered, uncounted, has_time, &total);
  return total;
}

absl::Status StreamSizes::AddTiered(Streams streams, GroupId group,
                                    absl::FunctionRef<bool()> has_time,
                                    Bytes* total, Uncounted* uncounted) const {
  for (auto& [stream, lifetime] : streams) {
    const std::optional<TierTotals> totals = tier_->TotalsOf({group, stream});
    if (!totals.has_value()) continue;
    ASSIGN_OR_RETURN(
        const TierBytes in_tier,
        tier_->BytesSince({group, stream}, *totals, lifetime.horizon_ms));
    AddBounds(in_tier.counted, &total->at(stream));
    for (const TierBytes::Uncounted& object : in_tier.uncounted)
      (*uncounted)[stream].push_back(object);
    // Older blocks may still be on the disk too.
    lifetime.horizon_ms = std::max(lifetime.horizon_ms, totals->complete_ms);
  }
  ASSIGN_OR_RETURN(const Bytes local, MeasureLocal(streams, {group}, has_time));
  for (const auto& [stream, part] : local) {
    Size& size = total->at(stream);
    AddBounds({part.bytes_min, part.bytes}, &size);
    size.disk_bytes += part.disk_bytes;
    size.is_known &= part.is_known;
  }
  return absl::OkStatus();
}

// Objects that are a small part of their stream are not worth a download. Like
// a step, they count until their newest block expires.
void StreamSizes::AddUncounted(const Streams& streams,
                               const Uncounted& uncounted,
                               absl::FunctionRef<bool()> has_time,
                               Bytes* total) const {
  std::vector<TierObjectId> wanted;
  for (const auto& [stream, objects] : uncounted) {
    uint64_t bytes = 0;
    for (const TierBytes::Uncounted& object : objects) bytes += object.bytes;
    if (bytes <= total->at(stream).bytes_min / kSizeStepShare) continue;
    for (const TierBytes::Uncounted& object : objects)
      wanted.push_back(object.id);
  }
  counter_.Count(wanted, has_time);
  for (const auto& [stream, objects] : uncounted) {
    Size& size = total->at(stream);
    uint64_t unread = 0;
    for (const TierBytes::Uncounted& object : objects) {
      if (const auto steps = counter_.Find(object.id)) {
        AddBounds(BytesOfStepsSince(*steps, streams.at(stream).horizon_ms),
                  &size);
      } else {
        unread += object.bytes;
      }
    }
    size.bytes += unread;
    size.is_known &= unread <= size.bytes_min / kSizeStepShare;
  }
}

absl::StatusOr<StreamSizes::Bytes> StreamSizes::MeasureLocal(
    const Streams& streams, const std::set<GroupId>& groups,
    absl::FunctionRef<bool()> has_time) const {
  ForgetDroppedPartitions();
  const uint64_t copy_steps = copy_steps_;
  Bytes total;
  for (const auto& [stream, lifetime] : streams) total[stream] = {};
  CopiedShares copies;
  for (const auto& [retention, partition] :
       PartitionsOfGroups(*partitions_, groups)) {
    if (!has_time())
      return absl::DeadlineExceededError("no time is left to measure streams");
    ASSIGN_OR_RETURN(const BlockSizes found,
                     MeasurePartition(partition, streams, groups));
    for (const auto& [name, share] : found.shares) {
      Size& size = total.at(name.first);
      const int64_t horizon_ms = streams.at(name.first).horizon_ms;
      size.disk_bytes += share.disk_bytes;
      if (partition.last_stamp_ms < horizon_ms) continue;
      if (copies.MayBeCopied(retention, name, share)) {
        size.is_known = false;
        continue;
      }
      AddBounds(share.bytes, &size);
      size.is_known &= share.last_ms != BlockSizes::kUntimedMs ||
                       partition.first_stamp_ms >= horizon_ms;
    }
    if (found.complete) continue;
    for (const auto& [stream, lifetime] : streams) {
      total.at(stream).is_known &=
          partition.last_stamp_ms <
          std::max(lifetime.horizon_ms, lifetime.created_ms);
    }
  }
  if (copy_steps % 2 != 0 || copy_steps != copy_steps_)
    return absl::AbortedError("blocks are being copied to another partition");
  return total;
}

absl::StatusOr<BlockSizes> StreamSizes::MeasurePartition(
    const PartitionView& partition, const Streams& streams,
    const std::set<GroupId>& groups) const {
  const Store::FamilyRef& family = partition.family;
  for (int attempt = 0; attempt < kSizeAttemptsMax; ++attempt) {
    ASSIGN_OR_RETURN(const std::shared_ptr<const Files> files, FilesOf(family));
    // The cache has only totals. Few partitions have a horizon in their midst.
    BlockSizes::Horizons horizons;
    ForEachShare(
        files->sizes, streams, groups,
        [&](const auto& name, int64_t horizon_ms, const auto& share) {
          // The files of earlier releases do not say when they begin.
          const int64_t first_ms =
              share.first_ms > 0
                  ? share.first_ms
                  : std::min(share.known_ms, partition.first_stamp_ms);
          if (first_ms < horizon_ms &&
              horizon_ms <= std::min(share.last_ms, partition.last_stamp_ms))
            horizons[name.first] = horizon_ms;
        });
    BlockSizes cut;
    if (!horizons.empty()) {
      ASSIGN_OR_RETURN(cut, store_->FlushedBlockSizes(*family, horizons));
    }
    const auto unflushed = store_->NewUnflushedScan(family);
    // A flush between the two steps would hide its blocks from both.
    if (store_->FamilyVersion(*family) != files->version) continue;
    BlockSizes found;
    found.complete = files->sizes.complete;
    ForEachShare(horizons.empty() ? files->sizes : cut, streams, groups,
                 [&](const auto& name, int64_t horizon_ms, const auto& share) {
                   BlockSizes::Share& copy = found.shares[name] = share;
                   if (share.last_ms < horizon_ms) copy.bytes = {};
                 });
    RETURN_IF_ERROR(AddUnflushedBlocks(*unflushed, streams, groups, &found));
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
