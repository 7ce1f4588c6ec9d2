#include "server/delivery/channels/firehose/java_time_pattern.h"

#include <string>

#include "absl/time/civil_time.h"
#include "gtest/gtest.h"

namespace trireme {
namespace {

std::string JavaTime(absl::string_view pattern, absl::CivilSecond time) {
  const absl::TimeZone utc = absl::UTCTimeZone();
  return FormatJavaTime(
             pattern, absl::FromCivil(time, utc) + absl::Milliseconds(78), utc)
      .value_or("error");
}

TEST(JavaTimePatternTest, TheNumberOfLettersChoosesTheForm) {
  const absl::CivilSecond time(2024, 2, 3, 4, 5, 6);
  EXPECT_EQ(JavaTime("y yy yyyy uuuu", time), "2024 24 2024 2024");
  EXPECT_EQ(JavaTime("M MM MMM MMMM", time), "2 02 Feb February");
  EXPECT_EQ(JavaTime("d dd D DDD E EEEE", time), "3 03 34 034 Sat Saturday");
  EXPECT_EQ(JavaTime("H:m:s HHmmss S SSS", time), "4:5:6 040506 0 078");
}

TEST(JavaTimePatternTest, TheHalvesOfADayBeginAtTwelve) {
  EXPECT_EQ(JavaTime("hh a", absl::CivilSecond(2024, 1, 1, 0)), "12 AM");
  EXPECT_EQ(JavaTime("hh a", absl::CivilSecond(2024, 1, 1, 12)), "12 PM");
  EXPECT_EQ(JavaTime("hh a", absl::CivilSecond(2024, 1, 1, 23)), "11 PM");
}

TEST(JavaTimePatternTest, TheFirstWeekIsTheOneWithTheFirstOfJanuary) {
  EXPECT_EQ(JavaTime("YYYY ww", absl::CivilSecond(2024, 12, 28)), "2024 52");
  EXPECT_EQ(JavaTime("YYYY ww", absl::CivilSecond(2024, 12, 29)), "2025 01");
  EXPECT_EQ(JavaTime("YYYY ww", absl::CivilSecond(2022, 12, 31)), "2022 53");
  EXPECT_EQ(JavaTime("YYYY ww", absl::CivilSecond(2023, 1, 1)), "2023 01");
}

TEST(JavaTimePatternTest, QuotedTextIsCopied) {
  EXPECT_EQ(JavaTime("'day='dd''-'o''clock'", absl::CivilSecond(2024, 2, 3)),
            "day=03'-o'clock");
}

TEST(JavaTimePatternTest, OtherPatternsAreErrors) {
  for (const char* const pattern :
       {"", "Q", "ddd", "MMMMM", "aa", "SSSSSSSSSS", "[HH]", "#", "'open"}) {
    EXPECT_EQ(JavaTime(pattern, absl::CivilSecond(2024)), "error") << pattern;
  }
}

}  // namespace
}  // namespace trireme
