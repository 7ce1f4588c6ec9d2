#include "storage/base/expiry_time.h"

#include <initializer_list>

#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace trireme {
namespace {

std::shared_ptr<SkippedTime> Skipping(std::initializer_list<TimeSpan> spans) {
  auto skipped = std::make_shared<SkippedTime>();
  for (const TimeSpan& span : spans) skipped->Add(span);
  return skipped;
}

TEST(ExpiryTimeTest, SkippedTimeAddsNothingToAnAge) {
  const ExpiryTime now(1'000, Skipping({{100, 300}, {500, 900}}));
  EXPECT_EQ(now.HorizonMs(absl::Milliseconds(100)), 900);
  EXPECT_EQ(now.HorizonMs(absl::Milliseconds(101)), 499);
  EXPECT_EQ(now.HorizonMs(absl::Milliseconds(350)), 50);
  EXPECT_EQ(
      now.Before(absl::Milliseconds(150)).HorizonMs(absl::Milliseconds(200)),
      50);
}

TEST(ExpiryTimeTest, NothingAgesWithinASkippedSpan) {
  const auto skipped = Skipping({{500, 900}, {2'000, 3'000}});
  for (const int64_t now_ms : {500, 700, 900})
    EXPECT_EQ(ExpiryTime(now_ms, skipped).HorizonMs(absl::Milliseconds(10)),
              490);
}

TEST(ExpiryTimeTest, TheEarlierOfTwoSkipsWhatEitherDoes) {
  const auto earlier = ExpiryTime::Earlier({1'000, Skipping({{800, 900}})},
                                           {1'100, Skipping({{600, 700}})});
  EXPECT_EQ(earlier.HorizonMs(absl::Milliseconds(300)), 500);
}

TEST(SkippedTimeTest, TheSameJumpFromSeveralNodesCountsOnce) {
  EXPECT_THAT(Skipping({{101, 901}, {950, 960}, {100, 900}, {5, 5}})->spans(),
              testing::ElementsAre(TimeSpan{100, 901}, TimeSpan{950, 960}));
}

TEST(SkippedTimeTest, TooManySpansJoinAndNoneIsDropped) {
  SkippedTime skipped;
  for (int64_t i = 0; i < 1'000; ++i) skipped.Add({i * 10, i * 10 + 5});
  EXPECT_EQ(skipped.spans().size(), SkippedTime::kSpansMax);
  SkippedTime again = skipped;
  for (int64_t i = 0; i < 1'000; ++i) again.Add({i * 10, i * 10 + 5});
  EXPECT_EQ(again, skipped);
}

}  // namespace
}  // namespace trireme
