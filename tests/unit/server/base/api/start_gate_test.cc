#include "server/base/api/start_gate.h"

#include <vector>

#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "tests/unit/server/broker/broker_fixture.h"

namespace trireme {
namespace {

class StartGateTest : public ::testing::Test {
 protected:
  void Hold(int call, absl::Duration timeout = absl::Hours(1)) {
    gate_.Hold(timeout, [this, call] { resumed_.push_back(call); });
  }
  void Advance(absl::Duration duration) {
    clock_.Advance(duration);
    timers_.RunDue();
  }

  ManualClock clock_;
  Timers timers_{&clock_};
  StartGate gate_{&timers_};
  std::vector<int> resumed_;
};

TEST_F(StartGateTest, OpeningResumesEachCallOnceAndInOrder) {
  Hold(1);
  Hold(2);
  EXPECT_THAT(resumed_, ::testing::IsEmpty());
  gate_.Open();
  Hold(3);
  EXPECT_THAT(resumed_, ::testing::ElementsAre(1, 2, 3));
  Advance(StartGate::kHoldMax);
  EXPECT_THAT(resumed_, ::testing::ElementsAre(1, 2, 3));
}

TEST_F(StartGateTest, ACallWaitsForItsTimeoutOrTheLimit) {
  Hold(1);
  Hold(2, absl::Seconds(1));
  Advance(absl::Seconds(1));
  EXPECT_THAT(resumed_, ::testing::ElementsAre(2));
  Advance(StartGate::kHoldMax - absl::Seconds(1));
  EXPECT_THAT(resumed_, ::testing::ElementsAre(2, 1));
  EXPECT_FALSE(gate_.is_open());
  gate_.Open();
  EXPECT_THAT(resumed_, ::testing::ElementsAre(2, 1));
}

TEST_F(StartGateTest, ACallBeyondTheLimitIsNotHeld) {
  for (size_t i = 0; i < StartGate::kHeldCallsMax; ++i) Hold(1);
  Hold(2);
  EXPECT_THAT(resumed_, ::testing::ElementsAre(2));
}

}  // namespace
}  // namespace trireme
