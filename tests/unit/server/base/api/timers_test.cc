#include "server/base/api/timers.h"

#include <memory>

#include "gtest/gtest.h"

namespace trireme {
namespace {

TEST(TimersTest, WhatWaitsIsLetGoOfWhenTheyStop) {
  Timers timers(SystemClock::Get());
  timers.Start();
  const auto held = std::make_shared<int>();
  timers.After(absl::Hours(1), [held] {});
  EXPECT_EQ(held.use_count(), 2);
  timers.Stop();
  EXPECT_EQ(held.use_count(), 1);
  timers.After(absl::Hours(1), [held] {});
  EXPECT_EQ(held.use_count(), 1);
}

}  // namespace
}  // namespace trireme
