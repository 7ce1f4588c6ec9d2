#include "server/base/limits/write_meter.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace trireme {
namespace {

using ::testing::IsEmpty;

constexpr int64_t kStart = 1'700'000'010'000;  // A period begins.
const ShardKey kLog{StreamId(1), ShardIndex(0)};

class WriteMeterTest : public ::testing::Test {
 protected:
  // So many records of 700 bytes.
  void Write(int64_t stamp_ms, uint32_t records) {
    const std::string bytes(size_t{700} * records, 'x');
    ApplyResult result;
    result.stamp_ms = stamp_ms;
    result.batches.push_back({absl::OkStatus(), {kLog, records, bytes}});
    meter_.OnApplied(CommittedEntry(), result);
  }

  WriteMeter meter_;
};

TEST_F(WriteMeterTest, ALoadIsThatOfTheTimeThatWasSeen) {
  EXPECT_THAT(meter_.Loads(kStart), IsEmpty());
  Write(kStart, 10);
  Write(kStart + 4'000, 10);
  EXPECT_DOUBLE_EQ(meter_.Loads(kStart + 5'000).at(kLog), 4'000);
}

TEST_F(WriteMeterTest, OldLoadIsForgotten) {
  Write(kStart, 100);
  Write(kStart + 31'000, 60);
  EXPECT_DOUBLE_EQ(meter_.Loads(kStart + 40'000).at(kLog), 4'000);
  Write(kStart + 60'000, 80);
  EXPECT_DOUBLE_EQ(meter_.Loads(kStart + 65'000).at(kLog), 4'000);
  EXPECT_THAT(meter_.Loads(kStart + 200'000), IsEmpty());
}

TEST_F(WriteMeterTest, WhatWasRefusedDoesNotCount) {
  ApplyResult result;
  result.stamp_ms = kStart;
  result.batches.push_back({absl::InternalError("sealed"), {kLog, 1, "x"}});
  meter_.OnApplied(CommittedEntry(), result);
  EXPECT_THAT(meter_.Loads(kStart + 1'000), IsEmpty());
}

}  // namespace
}  // namespace trireme
