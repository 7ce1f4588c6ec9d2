#include "client/internal/rpc/shard_map.h"

#include <algorithm>
#include <map>
#include <utility>

namespace trireme::client {

ShardMap::ShardMap(const v1::ListShardsResponse& listed)
    : stream_id_(listed.stream_id()) {
  std::map<HashKey, Shard> by_start;
  for (const v1::Shard& shard : listed.shards()) {
    const auto range = ParseHashKeyRange(shard.hash_key_range());
    if (!range.has_value()) continue;
    group_by_id_[shard.shard_id()] = shard.replication_group();
    if (shard.sequence_number_range().ending_sequence_number().empty()) {
      by_start[range->first] = {stream_id_, shard.shard_id(), *range,
                                shard.replication_group(),
                                shard.range_digest()};
      groups_.push_back(shard.replication_group());
    }
  }
  for (auto& [start, shard] : by_start) {
    starts_.push_back(start);
    open_.push_back(std::move(shard));
  }
  std::sort(groups_.begin(), groups_.end());
  groups_.erase(std::unique(groups_.begin(), groups_.end()), groups_.end());
}

const ShardMap::Shard* ShardMap::ShardOf(HashKey key) const {
  if (open_.empty()) return nullptr;
  // A binary search without a branch, which a hash would make unpredictable.
  size_t at = 0;
  for (size_t left = starts_.size(); left > 1; left -= left / 2)
    at += static_cast<size_t>(starts_[at + left / 2] <= key) * (left / 2);
  const Shard& shard = open_[at];
  return shard.range.Contains(key) ? &shard : nullptr;
}

const ShardMap::Shard* ShardMap::ShardOf(
    absl::string_view partition_key,
    absl::string_view explicit_hash_key) const {
  const auto key = HashKeyOf(partition_key, explicit_hash_key);
  return key.has_value() ? ShardOf(*key) : nullptr;
}

std::optional<uint32_t> ShardMap::GroupOf(
    absl::string_view partition_key,
    absl::string_view explicit_hash_key) const {
  const Shard* const shard = ShardOf(partition_key, explicit_hash_key);
  if (shard == nullptr) return std::nullopt;
  return shard->group;
}

std::optional<uint32_t> ShardMap::GroupOfShard(
    absl::string_view shard_id) const {
  const auto found = group_by_id_.find(shard_id);
  if (found == group_by_id_.end()) return std::nullopt;
  return found->second;
}

}  // namespace trireme::client
