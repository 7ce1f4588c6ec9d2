#include "server/access/access.h"

#include "absl/time/clock.h"
#include "gtest/gtest.h"
#include "server/access/key_token.h"
#include "storage/base/errors.h"
#include "tests/unit/server/broker/broker_fixture.h"

namespace trireme {
namespace {

// The cluster's clock is years behind the node's own.
class TokenTimeTest : public testing::Test {
 protected:
  TokenTimeTest() : access_({.file_keys = AccessKeys::Make({key_}).value()}) {
    access_.Attach(/*tables=*/nullptr, &cluster_clock_);
  }

  absl::Status OpenTokenOf(absl::Time made) {
    Caller caller;
    return access_.OpenToken(MakeKeyToken(key_, made, absl::Hours(1)), &caller);
  }

  const AccessKey key_ = {"AKIAEXAMPLE", "a-long-secret"};
  ManualClock cluster_clock_;
  Access access_;
};

TEST_F(TokenTimeTest, TheClustersClockDecides) {
  EXPECT_TRUE(OpenTokenOf(cluster_clock_.WallNow()).ok());
  for (const absl::Duration offset : {absl::Hours(-2), absl::Hours(2)}) {
    EXPECT_EQ(ReasonOf(OpenTokenOf(cluster_clock_.WallNow() + offset)),
              ErrorReason::kUnauthenticated);
  }
}

TEST_F(TokenTimeTest, AStartingNodeAsksForARetry) {
  access_.SetCurrent(false);
  EXPECT_EQ(ReasonOf(OpenTokenOf(cluster_clock_.WallNow() - absl::Hours(2))),
            ErrorReason::kNodeStarting);
}

TEST_F(TokenTimeTest, ATokenOfTheNodesOwnTimeWaitsForTheClustersClock) {
  const absl::Time now = absl::Now();
  EXPECT_EQ(OpenTokenOf(now).code(), absl::StatusCode::kUnavailable);
  cluster_clock_.JumpWall(now - cluster_clock_.WallNow());
  EXPECT_TRUE(OpenTokenOf(now).ok());
}

}  // namespace
}  // namespace trireme
