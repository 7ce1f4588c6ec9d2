#include "storage/catalog/shard_places.h"

#include <algorithm>
#include <numeric>
#include <utility>

#include "proto/common/check.h"

namespace trireme {

ShardPlaces::ShardPlaces(std::vector<uint32_t> shards_by_group,
                         std::vector<bool> drained, std::vector<size_t> cells)
    : shards_by_group_(std::move(shards_by_group)) {
  drained.resize(shards_by_group_.size());
  cells.resize(shards_by_group_.size());
  for (uint32_t i = kMetaGroup.value() + 1; i < shards_by_group_.size(); ++i) {
    if (drained[i]) continue;
    serving_.emplace_back(i);
    serving_by_cell_[cells[i]].emplace_back(i);
  }
  CHECK(!serving_.empty(),
        "the first cell has data groups and is never drained");
}

std::vector<GroupId> ShardPlaces::TakeForStream(uint32_t count,
                                                uint32_t together) {
  std::vector<GroupId> groups;
  groups.reserve(count);
  if (together <= 1) {
    while (groups.size() < count) groups.push_back(Take());
    return groups;
  }
  // Runs of about the same length, which cells can share evenly.
  const uint64_t cells = serving_by_cell_.size();
  const uint64_t rounds = (count + cells * together - 1) / (cells * together);
  for (uint64_t runs = std::min<uint64_t>(rounds * cells, count); runs > 0;
       --runs) {
    const auto run = static_cast<uint32_t>((count - groups.size()) / runs);
    const auto emptiest = std::ranges::min_element(
        serving_by_cell_, {},
        [this](const auto& cell) { return ShardsOf(cell.second); });
    groups.insert(groups.end(), run, TakeFrom(emptiest->second, run));
  }
  return groups;
}

uint64_t ShardPlaces::shard_count() const {
  return std::accumulate(shards_by_group_.begin(), shards_by_group_.end(),
                         uint64_t{0});
}

GroupId ShardPlaces::TakeFrom(const Groups& groups, uint32_t count) {
  const GroupId emptiest = *std::ranges::min_element(
      groups, {},
      [this](GroupId group) { return shards_by_group_[group.value()]; });
  shards_by_group_[emptiest.value()] += count;
  return emptiest;
}

uint64_t ShardPlaces::ShardsOf(const Groups& groups) const {
  uint64_t shards = 0;
  for (const GroupId group : groups) shards += shards_by_group_[group.value()];
  return shards;
}

}  // namespace trireme
