#include "storage/base/size_steps.h"

#include <cstdint>
#include <vector>

#include "gtest/gtest.h"

namespace trireme {
namespace {

TEST(SizeStepsTest, BlocksOfOneMillisecondShareAStep) {
  SizeStepsBuilder builder;
  for (const int64_t arrival_ms : {7, 9, 7, 9, 9}) builder.Add(arrival_ms, 100);
  EXPECT_EQ(builder.Take(), (std::vector<SizeStep>{{9, 9, 300}, {7, 7, 200}}));
  EXPECT_TRUE(builder.Take().empty());
}

// Like the logs of an object, each pass begins at the oldest time again.
TEST(SizeStepsTest, TheBoundsAreCloseForMoreBlocksThanTheBuilderHolds) {
  constexpr int64_t kTimes = 50'000;
  constexpr uint64_t kPasses = 6;
  const auto bytes_at = [](int64_t time_ms) -> uint64_t {
    return time_ms % 10'000 < 100 ? 50'000 : 40;
  };
  SizeStepsBuilder builder;
  for (uint64_t pass = 0; pass < kPasses; ++pass) {
    for (int64_t time_ms = 0; time_ms < kTimes; ++time_ms)
      builder.Add(time_ms, bytes_at(time_ms));
  }
  const std::vector<SizeStep> steps = builder.Take();
  EXPECT_LT(steps.size(), 600U);
  uint64_t bytes = 0;
  for (int64_t time_ms = kTimes - 1; time_ms >= 0; --time_ms) {
    bytes += kPasses * bytes_at(time_ms);
    if (time_ms % 37 != 0) continue;
    const SizeBounds bounds = BytesOfStepsSince(steps, time_ms);
    ASSERT_LE(bounds.min, bytes) << time_ms;
    ASSERT_GE(bounds.max, bytes) << time_ms;
    ASSERT_LE(bounds.max - bounds.min, bytes / 15) << time_ms;
  }
  EXPECT_EQ(BytesOfStepsSince(steps, 0), (SizeBounds{bytes, bytes}));
}

}  // namespace
}  // namespace trireme
