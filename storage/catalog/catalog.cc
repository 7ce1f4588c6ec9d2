#include "storage/catalog/catalog.h"

#include <algorithm>
#include <numeric>
#include <utility>

#include "proto/common/check.h"
#include "storage/shards/retention.h"

namespace trireme {

absl::string_view StreamStatusName(StreamStatus status) {
  switch (status) {
    case StreamStatus::kCreating:
      return "CREATING";
    case StreamStatus::kDeleting:
      return "DELETING";
    case StreamStatus::kActive:
      return "ACTIVE";
    case StreamStatus::kUpdating:
      return "UPDATING";
  }
  return "UNKNOWN";
}

Extent Shard::NewestExtent() const {
  const bool was_moved = moved_log != ShardIndex();
  return {.group = group,
          .log = was_moved ? moved_log : index,
          .shift = shift,
          .link = link};
}

std::vector<Extent> Shard::Extents() const {
  std::vector<Extent> extents = earlier;
  extents.push_back(NewestExtent());
  return extents;
}

Extent Shard::ExtentAt(Counter counter) const {
  for (const Extent& extent : earlier) {
    if (counter < extent.end) return extent;
  }
  return NewestExtent();
}

const Shard* Stream::FindShard(ShardIndex index) const {
  const auto at = std::lower_bound(shards.begin(), shards.end(), index,
                                   [](const Shard& shard, ShardIndex wanted) {
                                     return shard.index < wanted;
                                   });
  return at != shards.end() && at->index == index ? &*at : nullptr;
}

const Shard* Stream::FindLog(ShardIndex log) const {
  if (log.value() <= kShardIndexMax) return FindShard(log);
  const auto at =
      std::find_if(shards.begin(), shards.end(), [log](const Shard& shard) {
        return shard.moved_log == log ||
               std::any_of(shard.earlier.begin(), shard.earlier.end(),
                           [log](const Extent& it) { return it.log == log; });
      });
  return at == shards.end() ? nullptr : &*at;
}

const Shard& Stream::ShardFor(HashKey key) const {
  // The last open shard that starts at or before the key.
  const auto after = std::upper_bound(
      open.begin(), open.end(), key, [this](HashKey wanted, uint32_t position) {
        return wanted < shards[position].range.start;
      });
  CHECK(after != open.begin(), "open shards do not cover the hash key space");
  return shards[*std::prev(after)];
}

uint32_t Stream::moves_done() const {
  const size_t under_way =
      status == StreamStatus::kActive ? reshards.size() : 0;
  return moves_begun - static_cast<uint32_t>(under_way);
}

// A reshard in progress may show its children in any order.
bool Stream::HasForgotten(ShardIndex index) const {
  return reshards.empty() && !shards.empty() && index < shards.back().index &&
         FindShard(index) == nullptr;
}

uint32_t Stream::retention_hours() const {
  return StoredRetention::Of(retention).hours;
}

int64_t Stream::TrimHorizonMs(const ExpiryTime& now) const {
  return std::max(trimmed_until_ms, HorizonOf(retention, now));
}

bool Stream::IsExpired(const Shard& shard, const ExpiryTime& now) const {
  return shard.end.has_value() &&
         EndedBefore(TrimHorizonMs(now), shard.closed_s);
}

bool Stream::IsExpired(const Extent& extent, const ExpiryTime& now) const {
  return EndedBefore(TrimHorizonMs(now), extent.closed_s);
}

std::shared_ptr<const Stream> Catalog::Find(absl::string_view name) const {
  absl::MutexLock lock(&mu_);
  const auto found = by_name_.find(name);
  return found == by_name_.end() ? nullptr : found->second;
}

std::shared_ptr<const Stream> Catalog::Find(StreamId id) const {
  absl::MutexLock lock(&mu_);
  const auto found = by_id_.find(id);
  return found == by_id_.end() ? nullptr : found->second;
}

std::vector<std::shared_ptr<const Stream>> Catalog::List(
    absl::string_view after, size_t limit) const {
  std::vector<std::shared_ptr<const Stream>> streams;
  absl::MutexLock lock(&mu_);
  for (auto at = by_name_.upper_bound(after);
       at != by_name_.end() && streams.size() < limit; ++at)
    streams.push_back(at->second);
  return streams;
}

std::vector<uint32_t> Catalog::OpenShardsByGroup(uint32_t group_count) const {
  std::vector<uint32_t> counts(group_count, 0);
  absl::MutexLock lock(&mu_);
  const auto count = [&counts](const Shard& shard) {
    if (shard.group.value() < counts.size()) ++counts[shard.group.value()];
  };
  for (const auto& [name, stream] : by_name_) {
    for (const uint32_t position : stream->open)
      count(stream->shards[position]);
    for (const Reshard& reshard : stream->reshards) {
      for (const Shard& child : reshard.children) count(child);
    }
  }
  return counts;
}

uint64_t Catalog::open_shard_count() const {
  const std::vector<uint32_t> counts = OpenShardsByGroup(group_count());
  return std::accumulate(counts.begin(), counts.end(), uint64_t{0});
}

uint32_t Catalog::group_count() const {
  absl::MutexLock lock(&mu_);
  // A cluster that was made from a backup is formed with all there were.
  const uint32_t added =
      account_.added_groups.empty() ? 0 : account_.added_groups.back().until;
  return std::max(formed_groups_, added);
}

Cells Catalog::cells() const {
  absl::MutexLock lock(&mu_);
  return {formed_by_, formed_groups_, account_.added_groups};
}

void Catalog::SetFormed(uint32_t group_count, std::vector<NodeId> nodes) {
  absl::MutexLock lock(&mu_);
  formed_groups_ = group_count;
  formed_by_ = std::move(nodes);
}

StreamId Catalog::newest_id() const {
  absl::MutexLock lock(&mu_);
  return newest_id_;
}

size_t Catalog::stream_count() const {
  absl::MutexLock lock(&mu_);
  return by_id_.size();
}

size_t Catalog::on_demand_stream_count() const {
  absl::MutexLock lock(&mu_);
  return static_cast<size_t>(
      std::count_if(by_id_.begin(), by_id_.end(), [](const auto& stream) {
        return stream.second->mode == StreamMode::kOnDemand;
      }));
}

AccountSettings Catalog::account() const {
  absl::MutexLock lock(&mu_);
  return account_;
}

uint32_t Catalog::format_level() const {
  absl::MutexLock lock(&mu_);
  return account_.format_level;
}

void Catalog::Put(std::shared_ptr<const Stream> stream) {
  absl::MutexLock lock(&mu_);
  newest_id_ = std::max(newest_id_, stream->id);
  by_id_[stream->id] = stream;
  by_name_[stream->name] = std::move(stream);
}

void Catalog::Remove(StreamId id) {
  absl::MutexLock lock(&mu_);
  const auto found = by_id_.find(id);
  if (found == by_id_.end()) return;
  // The name may already be a newer stream's.
  const auto named = by_name_.find(found->second->name);
  if (named != by_name_.end() && named->second->id == id) by_name_.erase(named);
  by_id_.erase(found);
}

void Catalog::PutAccount(const AccountSettings& account) {
  absl::MutexLock lock(&mu_);
  account_ = account;
}

void Catalog::Clear() {
  absl::MutexLock lock(&mu_);
  by_name_.clear();
  by_id_.clear();
  account_ = AccountSettings();
}

}  // namespace trireme
