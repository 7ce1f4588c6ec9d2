#include "replication/steady_time.h"

#include <array>

#include "gtest/gtest.h"
#include "replication/cluster_clock.h"
#include "tests/sim/sim_clock.h"

namespace trireme {
namespace {

// Three nodes that exchange their clocks and reports every second.
class SteadyTimeTest : public ::testing::Test {
 protected:
  static constexpr absl::Duration kDay = absl::Hours(24);

  struct Member {
    sim::SimClock machine;
    std::optional<ClusterClock> clock = std::nullopt;  // Nothing: it is down.
    std::optional<TimeReport> saved = std::nullopt;
  };

  SteadyTimeTest() {
    for (Member& member : members_) Start(member);
    Pass(absl::Seconds(2));
    put_ms_ = absl::ToUnixMillis(members_[0].clock->WallNow());
  }

  static void Start(Member& member) {
    member.clock.emplace(&member.machine);
    if (member.saved.has_value()) member.clock->Resume(*member.saved);
  }
  static void Stop(Member& member) {
    if (member.clock.has_value()) member.saved = member.clock->ReportToSave();
    member.clock.reset();
  }
  void RestartAllAfter(absl::Duration downtime) {
    for (Member& member : members_) Stop(member);
    JumpAll(downtime);
    for (Member& member : members_) Start(member);
  }
  void JumpAll(absl::Duration by) {
    for (Member& member : members_) member.machine.JumpWall(by);
  }

  void Exchange() {
    for (uint32_t from = 0; from < members_.size(); ++from) {
      const Member& sender = members_[from];
      for (Member& receiver : members_) {
        if (&receiver == &sender || !sender.clock || !receiver.clock) continue;
        receiver.clock->OnPeerTime(NodeId(from), sender.machine.WallNow());
        receiver.clock->OnPeerReport(sender.clock->Report());
      }
    }
  }
  void Pass(absl::Duration duration) {
    for (Exchange(); duration > absl::ZeroDuration(); Exchange()) {
      const absl::Duration step = duration > absl::Minutes(10)
                                      ? duration - absl::Minutes(10)
                                      : absl::Seconds(1);
      for (Member& member : members_) member.machine.Suspend(step);
      duration -= step;
    }
  }

  // On how many nodes a record of the test's start has outlived a day.
  int Expired() const {
    int count = 0;
    for (const Member& member : members_) {
      if (member.clock && put_ms_ < member.clock->ExpiryNow().HorizonMs(kDay))
        ++count;
    }
    return count;
  }
  absl::Duration OffsetOf(size_t node) const {
    return members_[node].clock->own_offset();
  }

  sim::Events events_;
  std::array<Member, 3> members_{{{{&events_, absl::Hours(1)}},
                                  {{&events_, absl::Hours(2)}},
                                  {{&events_, absl::Hours(3)}}}};
  int64_t put_ms_ = 0;
};

TEST_F(SteadyTimeTest, AShortJumpOfAllClocksMovesNothing) {
  for (const absl::Duration jump : {2 * kDay, -2 * kDay}) {
    JumpAll(jump);
    Pass(absl::Seconds(30));
    EXPECT_EQ(OffsetOf(0), jump);
    EXPECT_EQ(members_[0].clock->ArrivalNow(), members_[0].clock->WallNow());
    EXPECT_EQ(Expired(), 0);
    JumpAll(-jump);
    Pass(absl::Seconds(1));
    EXPECT_EQ(OffsetOf(0), absl::ZeroDuration());
  }
  Pass(kDay);
  EXPECT_EQ(Expired(), 3);
}

TEST_F(SteadyTimeTest, AfterALastingJumpRecordsExpireByTheElapsedTime) {
  JumpAll(800 * kDay);
  Pass(absl::Minutes(10));
  EXPECT_EQ(OffsetOf(0), absl::ZeroDuration());
  RestartAllAfter(absl::Seconds(10));
  Pass(kDay - absl::Minutes(11));
  EXPECT_EQ(Expired(), 0);
  Pass(absl::Minutes(1));
  EXPECT_EQ(Expired(), 3);
  const ExpiryTime now = members_[0].clock->ExpiryNow();
  EXPECT_EQ(now.Before(absl::Hours(1)).now(), now.now() - absl::Hours(1));
}

TEST_F(SteadyTimeTest, MessagesFromBeforeASuspensionSetNoTime) {
  JumpAll(2 * kDay);
  Pass(absl::Seconds(30));
  const absl::Time sent = members_[0].machine.WallNow();
  for (Member& member : members_) member.machine.Suspend(absl::Minutes(10));
  for (uint32_t to = 0; to < members_.size(); ++to) {
    for (const uint32_t step : {1, 2})
      members_[to].clock->OnPeerTime(NodeId((to + step) % 3), sent);
    EXPECT_EQ(OffsetOf(to), 2 * kDay);
  }
  Pass(absl::Seconds(5));
  EXPECT_EQ(OffsetOf(0), absl::ZeroDuration());
}

TEST_F(SteadyTimeTest, TimeThatWasSkippedCountsWhenItElapsesAfterAll) {
  JumpAll(3'000 * kDay);
  Pass(absl::Minutes(10));
  JumpAll(-3'000 * kDay);
  Pass(absl::Minutes(10));
  Pass(kDay - absl::Minutes(21));
  EXPECT_EQ(Expired(), 0);
  Pass(absl::Minutes(20));
  EXPECT_EQ(Expired(), 3);
}

TEST_F(SteadyTimeTest, ManySmallStepsAreAJump) {
  for (int second = 0; second < 24'000; ++second) {
    JumpAll(absl::Seconds(4));
    Pass(absl::Seconds(1));
  }
  EXPECT_EQ(Expired(), 0);
}

TEST_F(SteadyTimeTest, DowntimeCountsOnceTheClocksHaveAgreedWithIt) {
  RestartAllAfter(3 * kDay);
  EXPECT_EQ(OffsetOf(0), absl::ZeroDuration());
  Pass(kDowntimeProbation - absl::Seconds(1));
  EXPECT_EQ(Expired(), 0);
  RestartAllAfter(absl::Seconds(1));
  Pass(kDowntimeProbation - absl::Seconds(1));
  EXPECT_EQ(Expired(), 0);
  Pass(absl::Seconds(2));
  EXPECT_EQ(Expired(), 3);
}

TEST_F(SteadyTimeTest, NodesThatBootWithAWrongClockExpireNothing) {
  RestartAllAfter(2 * kDay);
  Pass(kDowntimeProbation - absl::Seconds(1));
  JumpAll(-2 * kDay);
  for (int minute = 0; minute < 20; ++minute) {
    Pass(absl::Minutes(1));
    ASSERT_EQ(Expired(), 0) << minute;
  }
  Pass(kDay);
  EXPECT_EQ(Expired(), 3);
}

TEST_F(SteadyTimeTest, ARestartDuringAJumpDoesNotMakeItDowntime) {
  JumpAll(2 * kDay);
  Pass(absl::Seconds(10));
  RestartAllAfter(absl::Seconds(5));
  Pass(absl::Minutes(10));
  EXPECT_EQ(Expired(), 0);
}

TEST_F(SteadyTimeTest, ANodeThatStartsDuringAJumpTakesItsPeersTime) {
  JumpAll(2 * kDay);
  Pass(absl::Seconds(10));
  Stop(members_[2]);
  Start(members_[2]);
  Pass(absl::Seconds(1));
  EXPECT_EQ(OffsetOf(2), 2 * kDay);
}

TEST_F(SteadyTimeTest, ANodeThatWasAwayLearnsWhatHasElapsed) {
  Stop(members_[2]);
  JumpAll(2 * kDay);
  Pass(absl::Minutes(10));
  Start(members_[2]);
  EXPECT_EQ(Expired(), 0);
  Pass(absl::Minutes(10));
  EXPECT_EQ(Expired(), 0);
  Stop(members_[2]);
  Pass(kDay);
  Start(members_[2]);
  Pass(absl::Seconds(1));
  EXPECT_EQ(Expired(), 3);
}

TEST_F(SteadyTimeTest, ArrivalTimesDoNotFollowAJumpBack) {
  JumpAll(-2 * kDay);
  Pass(absl::Minutes(10));
  RestartAllAfter(absl::Seconds(5));
  Pass(absl::Seconds(2));
  EXPECT_EQ(OffsetOf(0), absl::ZeroDuration());
  put_ms_ = absl::ToUnixMillis(
      members_[0].clock->ArrivalNow().value_or(absl::UnixEpoch()));
  RestartAllAfter(2 * kDay);  // The operator corrects the clocks.
  Pass(absl::Minutes(10));
  EXPECT_EQ(Expired(), 0);
  Pass(kDay);
  EXPECT_EQ(Expired(), 3);
}

TEST_F(SteadyTimeTest, ArrivalTimesReturnFromAJumpForward) {
  JumpAll(2 * kDay);
  Pass(absl::Minutes(10));
  Stop(members_[2]);
  JumpAll(-2 * kDay);
  Pass(absl::Minutes(10));
  Start(members_[2]);
  Pass(absl::Seconds(1));
  for (const Member& member : members_)
    EXPECT_EQ(member.clock->ArrivalNow(), member.machine.WallNow());
}

TEST_F(SteadyTimeTest, AJumpThatEndedWhileANodeWasAwayDelaysNoExpiry) {
  JumpAll(2 * kDay);
  Pass(absl::Seconds(10));
  Stop(members_[2]);
  JumpAll(-2 * kDay);
  Pass(absl::Seconds(10));
  Pass(kDay);
  Start(members_[2]);
  Pass(absl::Seconds(1));
  EXPECT_EQ(Expired(), 3);
}

TEST_F(SteadyTimeTest, OneWrongClockDelaysNoExpiry) {
  for (const absl::Duration wrong : {-400 * kDay, 400 * kDay}) {
    Stop(members_[2]);
    members_[2].machine.JumpWall(wrong);
    Start(members_[2]);
    Pass(absl::Minutes(10));
    EXPECT_EQ(OffsetOf(2), wrong);
    members_[2].machine.JumpWall(-wrong);
    Pass(absl::Minutes(10));
  }
  Pass(kDay - absl::Minutes(39));
  EXPECT_EQ(Expired(), 3);
}

}  // namespace
}  // namespace trireme
