#include "server/streams/leader/format_level_raiser.h"

#include <cstdint>

#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "tests/unit/server/broker/broker_fixture.h"

namespace trireme {
namespace {

// The cluster has level 1, and its three nodes run this release.
class FormatLevelRaiserTest : public ::testing::Test {
 protected:
  FormatLevelRaiserTest() {
    for (uint32_t id = 1; id <= 3; ++id) {
      KnownNode& node = replicas_.known.emplace_back();
      node.report.node = NodeId(id);
      node.report.format_level = kFormatLevel;
    }
    raiser_.Start();
  }
  ~FormatLevelRaiserTest() override { timers_.Stop(); }

  uint32_t LevelAfter(absl::Duration time) {
    clock_.Advance(time);
    while (timers_.RunDue()) {
    }
    return replica_.state().catalog().format_level();
  }

  Replica replica_;
  ManualClock clock_;
  AppliedFanout observers_;
  Timers timers_{&clock_};
  InstantReplicas replicas_{&replica_.state(), &observers_, &clock_};
  FormatLevelRaiser raiser_{&replica_.state().catalog(), &replicas_, &timers_,
                            &clock_};
};

TEST_F(FormatLevelRaiserTest, OnlyTheLeaderRaisesTheLevel) {
  replicas_.leader = NodeId(2);
  EXPECT_EQ(LevelAfter(absl::Minutes(1)), 1U);
  replicas_.leader = NodeId(1);
  EXPECT_EQ(LevelAfter(absl::Seconds(1)), kFormatLevel);
}

TEST_F(FormatLevelRaiserTest, TheLevelFollowsTheOldestNode) {
  replicas_.known[1].report.format_level = kFormatLevelFloor;
  EXPECT_EQ(LevelAfter(absl::Seconds(1)), kFormatLevelFloor);
  EXPECT_EQ(LevelAfter(absl::Minutes(1)), kFormatLevelFloor);
  replicas_.known[1].report.format_level = kFormatLevel;
  EXPECT_EQ(LevelAfter(absl::Seconds(1)), kFormatLevel);
}

TEST_F(FormatLevelRaiserTest, AQuorumOfThisReleaseRaisesOnlyToTheFloor) {
  replicas_.known.pop_back();
  EXPECT_EQ(LevelAfter(kSilenceMax / 2), 1U);
  EXPECT_EQ(LevelAfter(kSilenceMax), kFormatLevelFloor);
  EXPECT_EQ(LevelAfter(absl::Minutes(1)), kFormatLevelFloor);
}

TEST_F(FormatLevelRaiserTest, ItWaitsWhileANodeCouldServeOneBelowTheFloor) {
  replicas_.known.pop_back();
  replicas_.known[1].report.format_level = kFormatLevelFloor;
  EXPECT_EQ(LevelAfter(absl::Minutes(1)), 1U);
  EXPECT_THAT(raiser_.SafeLevel().status().message(),
              ::testing::HasSubstr("start node 3, or upgrade node 2"));
}

TEST_F(FormatLevelRaiserTest, AFailedAttemptIsRepeated) {
  replicas_.barrier_status = MakeError(ErrorReason::kNoLeader, "no quorum");
  EXPECT_EQ(LevelAfter(absl::Seconds(1)), 1U);
  replicas_.barrier_status = absl::OkStatus();
  replicas_.refuse_with = {MakeError(ErrorReason::kNoLeader, "deposed")};
  EXPECT_EQ(LevelAfter(absl::Seconds(1)), 1U);
  EXPECT_EQ(LevelAfter(absl::Seconds(1)), kFormatLevel);
}

}  // namespace
}  // namespace trireme
