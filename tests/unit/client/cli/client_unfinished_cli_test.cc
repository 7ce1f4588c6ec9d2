// Commands whose work was not done must not exit with 0.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/unit/client/cli/cli_fixture.h"

namespace trireme::cli {
namespace {

TEST_F(CliTest, DebugFailsIfNoNodeResponds) {
  fake_.Shutdown();
  EXPECT_EQ(Run({"debug", "--timeout", "100ms"}), kExitUnavailable);
  EXPECT_TRUE(Json::parse(out_)["cluster"].contains("error"));
}

TEST_F(CliTest, DebugFailsAfterCtrlC) {
  interrupt_.Cancel();
  EXPECT_EQ(Run({"debug"}), kExitInterrupted);
}

TEST_F(CliTest, BenchFailsIfItLeavesItsStreamBehind) {
  fake_.FailNext("DeleteStream", trireme::testing::TypedError(
                                     grpc::StatusCode::PERMISSION_DENIED,
                                     "AccessDeniedException", "denied"));
  EXPECT_EQ(Run({"bench", "--duration", "100ms", "--warm-up", "0", "--rate",
                 "100", "--no-read"}),
            kExitFailed);
  EXPECT_THAT(out_, ::testing::Not(::testing::IsEmpty()));
  EXPECT_THAT(err_, ::testing::HasSubstr("cannot delete the temporary stream"));
}

}  // namespace
}  // namespace trireme::cli
