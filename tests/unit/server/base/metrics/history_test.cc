#include "server/base/metrics/history.h"

#include <gmock/gmock.h>

#include <cmath>

#include "absl/strings/str_cat.h"

namespace trireme {
namespace {

using Kind = History::Kind;
using testing::ElementsAre;
using testing::IsEmpty;

constexpr StreamId kStream(7);
const absl::Duration kBegin = absl::Hours(100);

class HistoryTest : public testing::Test {
 protected:
  // -1 for what is not known.
  std::vector<float> Read(const std::string& reader) const {
    std::vector<float> read;
    history_.ForEach(kStream, [&](const auto& series, const auto& values) {
      if (series.reader != reader) return;
      for (const float value : values) {
        read.push_back(std::isnan(value) ? -1 : value);
      }
    });
    return read;
  }
  void Measure(absl::Duration when, double value, const std::string& reader) {
    history_.Begin(kBegin + when);
    history_.Add({kStream, Kind::kGroupBehind, reader}, value);
  }

  History history_;
};

TEST_F(HistoryTest, WhatWasNotMeasuredIsNotKnown) {
  Measure(absl::ZeroDuration(), 1, "g");
  Measure(absl::Seconds(10), 2, "g");
  Measure(absl::Seconds(40), 5, "g");
  EXPECT_THAT(Read("g"), ElementsAre(1, 2, -1, -1, 5));
  Measure(absl::Seconds(50), 6, "another");
  EXPECT_THAT(Read("g"), ElementsAre(1, 2, -1, -1, 5, -1));
  EXPECT_THAT(Read("another"), ElementsAre(6));
  history_.ForEach(StreamId(8), [](const auto&, const auto&) { FAIL(); });
}

TEST_F(HistoryTest, AnHourIsKept) {
  for (int i = 0; i < 1'000; ++i) Measure(absl::Seconds(10) * i, i, "g");
  const std::vector<float> values = Read("g");
  ASSERT_EQ(values.size(), 360u);
  EXPECT_EQ(values.front(), 640);
  EXPECT_EQ(values.back(), 999);
  history_.Begin(kBegin + absl::Seconds(10) * (999 + 359));
  EXPECT_EQ(Read("g").size(), 360u);
  history_.Begin(kBegin + absl::Seconds(10) * (999 + 360));
  EXPECT_THAT(Read("g"), IsEmpty());
}

TEST_F(HistoryTest, OnlySoManySeriesAreKept) {
  for (size_t i = 0; i < History::kSeriesMax; ++i) {
    Measure(absl::ZeroDuration(), 1, absl::StrCat(i));
  }
  Measure(absl::ZeroDuration(), 1, "late");
  EXPECT_THAT(Read("late"), IsEmpty());
  EXPECT_THAT(Read("17"), ElementsAre(1));
  Measure(absl::Hours(2), 1, "late");  // The others are forgotten.
  EXPECT_THAT(Read("late"), ElementsAre(1));
}

}  // namespace
}  // namespace trireme
