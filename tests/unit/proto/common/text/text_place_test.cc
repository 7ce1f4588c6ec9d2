#include "proto/common/text/text_place.h"

#include "gtest/gtest.h"

namespace trireme {
namespace {

TEST(TextPlaceTest, CountsFromOne) {
  EXPECT_EQ(PlaceIn("ab", 0), "line 1, byte 1");
  EXPECT_EQ(PlaceIn("ab\ncd", 2), "line 1, byte 3");
  EXPECT_EQ(PlaceIn("ab\ncd", 3), "line 2, byte 1");
  EXPECT_EQ(PlaceIn("ab\n\n", 4), "line 3, byte 1");
}

}  // namespace
}  // namespace trireme
