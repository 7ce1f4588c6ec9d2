#include "proto/common/text/time_text.h"

#include <gtest/gtest.h>

#include <string>

#include "absl/strings/str_format.h"

namespace trireme {
namespace {

TEST(TimeTextTest, AUnixTimeKeepsEachMillisecond) {
  for (int ms = 0; ms < 1000; ++ms) {
    const std::string text = absl::StrFormat("@1798902046.%03d", ms);
    EXPECT_EQ(ParseTimeText(text, absl::UnixEpoch()),
              absl::FromUnixMillis(1798902046000 + ms))
        << text;
  }
}

}  // namespace
}  // namespace trireme
