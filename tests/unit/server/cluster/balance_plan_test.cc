#include "server/cluster/balance_plan.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <numeric>

namespace trireme {
namespace {

using ::testing::DoubleEq;
using ::testing::ElementsAre;
using ::testing::IsEmpty;

constexpr uint32_t kGroupCount = 4;  // The meta group included.

PlacedLoad Load(uint32_t shard, uint32_t group, double load) {
  return {{StreamId(1), ShardIndex(shard)}, GroupId(group), load};
}

TEST(BalancePlanTest, EvenGroupsKeepTheirShards) {
  const BalancePlan plan = PlanBalance(
      {Load(0, 1, 100), Load(1, 2, 90), Load(2, 3, 110)}, kGroupCount, {});
  EXPECT_THAT(plan.moves, IsEmpty());
  EXPECT_THAT(plan.after, ElementsAre(0, 100, 90, 110));
}

TEST(BalancePlanTest, ABusyGroupGivesWhatFillsTheIdlest) {
  const BalancePlan plan =
      PlanBalance({Load(0, 1, 100), Load(1, 1, 90), Load(2, 1, 10),
                   Load(3, 2, 100), Load(4, 3, 10)},
                  kGroupCount, {});
  ASSERT_EQ(plan.moves.size(), 1u);
  EXPECT_EQ(plan.moves[0].shard.shard, ShardIndex(1));
  EXPECT_EQ(plan.moves[0].from, GroupId(1));
  EXPECT_EQ(plan.moves[0].to, GroupId(3));
  EXPECT_THAT(plan.before, ElementsAre(0, 200, 100, 10));
  EXPECT_THAT(plan.after, ElementsAre(0, 110, 100, 100));
}

TEST(BalancePlanTest, AShardThatIsBusyByItselfStaysAndOthersAreStillEvened) {
  const BalancePlan plan =
      PlanBalance({Load(0, 1, 1000), Load(1, 2, 300), Load(2, 2, 300)},
                  kGroupCount, {.busy = 1.1});
  ASSERT_EQ(plan.moves.size(), 1u);
  EXPECT_EQ(plan.moves[0].to, GroupId(3));
  EXPECT_THAT(plan.after, ElementsAre(0, 1000, 300, 300));
}

TEST(BalancePlanTest, CellsAndGroupsHaveRoomUpToALoadOfTheirOwn) {
  BalanceRules rules = {.cell_load_min = 100, .group_load_min = 500};
  const auto moves = [&](double each) {
    return PlanBalance({Load(0, 1, each), Load(1, 1, each)}, kGroupCount, rules)
        .moves.size();
  };
  EXPECT_EQ(moves(250), 0u);
  EXPECT_EQ(moves(251), 1u);
  rules.cells = {0, 0, 0, 1};
  EXPECT_EQ(moves(50), 0u);
  EXPECT_EQ(moves(51), 1u);
}

TEST(BalancePlanTest, WhatMayNotMoveCounts) {
  PlacedLoad fixed = Load(0, 1, 100);
  fixed.may_move = false;
  const BalancePlan plan =
      PlanBalance({fixed, Load(1, 1, 20)}, kGroupCount, {});
  ASSERT_EQ(plan.moves.size(), 1u);
  EXPECT_EQ(plan.moves[0].shard.shard, ShardIndex(1));
}

TEST(BalancePlanTest, ManyShardsEndCloseTogether) {
  std::vector<PlacedLoad> shards;
  shards.reserve(60);
  for (uint32_t i = 0; i < 60; ++i)
    shards.push_back(Load(i, 1 + i % 2, 10 + i % 7));
  const BalancePlan plan = PlanBalance(shards, kGroupCount, {});
  const double total =
      std::accumulate(plan.after.begin(), plan.after.end(), 0.0);
  const double highest =
      *std::max_element(plan.after.begin(), plan.after.end());
  EXPECT_LE(highest, BalanceRules().busy * total / (kGroupCount - 1));
  EXPECT_GT(plan.moves.size(), 5u);
  EXPECT_THAT(plan.after[0], DoubleEq(0));
}

TEST(BalancePlanTest, DrainedGroupsAreEmptiedAndGetNothing) {
  const BalancePlan plan = PlanBalance(
      {Load(0, 1, 10), Load(1, 2, 0), Load(2, 2, 50), Load(3, 2, 0),
       Load(4, 3, 30)},
      kGroupCount, {.moves_max = 0, .drained = {false, false, true, false}});
  ASSERT_EQ(plan.moves.size(), 3u);
  for (const PlannedMove& move : plan.moves) {
    EXPECT_EQ(move.from, GroupId(2));
    EXPECT_NE(move.to, GroupId(2));
  }
  EXPECT_THAT(plan.after, ElementsAre(0, 60, 0, 30));
}

TEST(BalancePlanTest, ShardsThatTakeNothingAreSpreadToo) {
  std::vector<PlacedLoad> shards;
  shards.reserve(10);
  for (uint32_t i = 0; i < 10; ++i) shards.push_back(Load(i, 3, 0));
  const BalancePlan plan = PlanBalance(
      shards, kGroupCount, {.drained = {false, false, false, true}});
  EXPECT_EQ(plan.moves.size(), 10u);
  EXPECT_EQ(std::count_if(
                plan.moves.begin(), plan.moves.end(),
                [](const PlannedMove& move) { return move.to == GroupId(1); }),
            5);
}

TEST(BalancePlanTest, ANewCellTakesOverThoughEachGroupHasOneShard) {
  const BalancePlan plan =
      PlanBalance({Load(0, 1, 100), Load(1, 2, 100), Load(2, 3, 100)}, 6,
                  {.cells = {0, 0, 0, 0, 1, 1}});
  ASSERT_EQ(plan.moves.size(), 1u);
  EXPECT_EQ(plan.moves[0].to, GroupId(4));
}

TEST(BalancePlanTest, GroupsAreEvenedOutWithinTheirCell) {
  const BalancePlan plan =
      PlanBalance({Load(0, 1, 100), Load(1, 1, 100), Load(2, 3, 210)}, 5,
                  {.cells = {0, 0, 0, 1, 1}});
  ASSERT_EQ(plan.moves.size(), 1u);
  EXPECT_THAT(plan.after, ElementsAre(0, 100, 100, 210, 0));
}

TEST(BalancePlanTest, NothingWrittenNothingMoved) {
  EXPECT_THAT(PlanBalance({}, kGroupCount, {}).moves, IsEmpty());
}

}  // namespace
}  // namespace trireme
