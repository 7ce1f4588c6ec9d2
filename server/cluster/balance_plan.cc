#include "server/cluster/balance_plan.h"

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <utility>

namespace trireme {
namespace {

constexpr size_t kDrainedMax = 1000;  // At a time.

// Plans moves one by one, and what the groups take then.
class Planning {
 public:
  Planning(std::vector<PlacedLoad> shards, uint32_t group_count,
           const BalanceRules& rules)
      : shards_(std::move(shards)), rules_(rules), given_(group_count) {
    plan_.before.resize(group_count);
    for (const PlacedLoad& shard : shards_)
      plan_.before[shard.group.value()] += shard.load;
    plan_.after = plan_.before;
    for (uint32_t i = kMetaGroup.value() + 1; i < group_count; ++i) {
      if (IsDrained(GroupId(i))) continue;
      serving_.push_back(GroupId(i));
      const uint32_t cell = i < rules.cells.size() ? rules.cells[i] : 0;
      cells_[cell].push_back(GroupId(i));
    }
  }

  void EmptyDrained() {
    for (size_t i = 0; i < shards_.size() && plan_.moves.size() < kDrainedMax;
         ++i) {
      const PlacedLoad& shard = shards_[i];
      if (shard.may_move && IsDrained(shard.group))
        Move(i, FindIdlest(serving_));
    }
  }

  // A cell is as many machines as another, however its groups compare.
  void EvenOut() {
    std::vector<Groups> cells;
    cells.reserve(cells_.size());
    for (const auto& [cell, groups] : cells_) cells.push_back(groups);
    EvenOut(cells, rules_.cell_load_min);
    for (const Groups& cell : cells) {
      std::vector<Groups> single;
      for (const GroupId group : cell) single.push_back({group});
      EvenOut(single, rules_.group_load_min);
    }
  }

  BalancePlan Take() { return std::move(plan_); }

 private:
  using Groups = std::vector<GroupId>;  // That count together.

  bool IsDrained(GroupId group) const {
    return group.value() < rules_.drained.size() &&
           rules_.drained[group.value()];
  }
  double& LoadOf(GroupId group) { return plan_.after[group.value()]; }
  double LoadOf(const Groups& groups) {
    double load = 0;
    for (const GroupId group : groups) load += LoadOf(group);
    return load;
  }

  void EvenOut(const std::vector<Groups>& places, double load_min) {
    double sum = 0;
    for (const Groups& place : places) sum += LoadOf(place);
    const double busy = std::max(
        rules_.busy * sum / static_cast<double>(places.size()), load_min);
    // Places that are busy, and nothing of which would help elsewhere: a shard
    // may be busy by itself.
    std::set<const Groups*> stuck;
    while (evened_ < rules_.moves_max) {
      const Groups* busiest = nullptr;
      const Groups* idlest = nullptr;
      for (const Groups& place : places) {
        const double load = LoadOf(place);
        if (idlest == nullptr || load < LoadOf(*idlest)) idlest = &place;
        if (stuck.contains(&place)) continue;
        if (busiest == nullptr || load > LoadOf(*busiest)) busiest = &place;
      }
      if (busiest == nullptr || LoadOf(*busiest) <= busy) break;
      const std::optional<size_t> found =
          FindShard(*busiest, LoadOf(*busiest) - LoadOf(*idlest));
      if (found) {
        Move(*found, FindIdlest(*idlest));
        ++evened_;
      } else {
        stuck.insert(busiest);
      }
    }
  }

  // Of their shards that have not moved, the one that evens `gap` out best:
  // half of it is perfect, all of it is in vain.
  std::optional<size_t> FindShard(const Groups& groups, double gap) const {
    std::vector<bool> is_one(given_.size());
    for (const GroupId group : groups) is_one[group.value()] = true;
    std::optional<size_t> best;
    double best_gain = rules_.gain_min * gap;
    for (size_t i = 0; i < shards_.size(); ++i) {
      const PlacedLoad& shard = shards_[i];
      if (!is_one[shard.group.value()] || !shard.may_move) continue;
      const double gain = std::min(shard.load, gap - shard.load);
      if (gain < best_gain) continue;
      best = i;
      best_gain = gain;
    }
    return best;
  }

  // Of equals the one that was given least: most shards take nothing.
  GroupId FindIdlest(const Groups& groups) const {
    return *std::min_element(
        groups.begin(), groups.end(),
        [this](GroupId a, GroupId b) { return RankOf(a) < RankOf(b); });
  }
  std::pair<double, uint32_t> RankOf(GroupId group) const {
    return {plan_.after[group.value()], given_[group.value()]};
  }

  void Move(size_t position, GroupId to) {
    PlacedLoad& shard = shards_[position];
    plan_.moves.push_back({shard.shard, shard.group, to, shard.load});
    LoadOf(shard.group) -= shard.load;
    LoadOf(to) += shard.load;
    ++given_[to.value()];
    shard.may_move = false;  // Once is enough.
  }

  std::vector<PlacedLoad> shards_;
  const BalanceRules& rules_;
  Groups serving_;  // Neither drained nor the meta group; never none.
  std::map<uint32_t, Groups> cells_;  // The same.
  std::vector<uint32_t> given_;       // How many shards, by group.
  size_t evened_ = 0;                 // Moves that even out.
  BalancePlan plan_;
};

}  // namespace

BalancePlan PlanBalance(std::vector<PlacedLoad> shards, uint32_t group_count,
                        const BalanceRules& rules) {
  Planning planning(std::move(shards), group_count, rules);
  planning.EmptyDrained();
  planning.EvenOut();
  return planning.Take();
}

}  // namespace trireme
