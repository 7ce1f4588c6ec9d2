#include "proto/common/backoff.h"

#include <cstdint>

#include "gtest/gtest.h"

namespace trireme {
namespace {

TEST(BackoffTest, DelaysDoubleUpToTheCapUntilAReset) {
  Backoff backoff(absl::Seconds(1), absl::Seconds(5));
  for (const int seconds : {1, 2, 4, 5, 5})
    EXPECT_EQ(backoff.Next(), absl::Seconds(seconds));
  backoff.Reset();
  EXPECT_EQ(backoff.Next(), absl::Seconds(1));
  EXPECT_EQ(backoff.Delay(2), absl::Seconds(4));
  EXPECT_EQ(backoff.Delay(UINT64_MAX), absl::Seconds(5));
}

TEST(BackoffTest, JitterDependsOnlyOnTheGivenBits) {
  const auto first_delay = [](uint64_t (*bits)()) {
    return Backoff(absl::Seconds(1), absl::Seconds(5), {85, 115, bits}).Next();
  };
  EXPECT_EQ(first_delay([] { return uint64_t{0}; }), absl::Milliseconds(850));
  EXPECT_EQ(first_delay([] { return uint64_t{30}; }), absl::Milliseconds(1150));
  EXPECT_EQ(first_delay([] { return uint64_t{31}; }), absl::Milliseconds(850));
}

}  // namespace
}  // namespace trireme
