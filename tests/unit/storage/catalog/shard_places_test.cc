#include "storage/catalog/shard_places.h"

#include <string>

#include "absl/strings/str_cat.h"
#include "gtest/gtest.h"

namespace trireme {
namespace {

// A digit for each shard: its group.
std::string Placed(ShardPlaces& places, uint32_t count, uint32_t together) {
  std::string digits;
  for (const GroupId group : places.TakeForStream(count, together))
    absl::StrAppend(&digits, group.value());
  return digits;
}

TEST(ShardPlacesTest, ACommandOfTheFirstReleasePlacesEachShardByItself) {
  ShardPlaces places({0, 1, 0, 0});
  EXPECT_EQ(Placed(places, 6, /*together=*/0), "231231");
}

TEST(ShardPlacesTest, SmallStreamsHaveOneGroupEach) {
  ShardPlaces places({0, 0, 0, 0});
  EXPECT_EQ(Placed(places, 4, 4), "1111");
  EXPECT_EQ(Placed(places, 1, 4), "2");
  EXPECT_EQ(Placed(places, 3, 4), "333");
  EXPECT_EQ(Placed(places, 2, 4), "22");
  EXPECT_EQ(places.shard_count(), 10u);
}

TEST(ShardPlacesTest, ALargerStreamIsDividedEvenly) {
  ShardPlaces places({0, 0, 0, 0});
  EXPECT_EQ(Placed(places, 10, 4), "1112223333");
}

TEST(ShardPlacesTest, EveryCellGetsItsPart) {
  ShardPlaces places({0, 0, 0, 0, 0}, {}, /*cells=*/{0, 0, 0, 1, 1});
  EXPECT_EQ(Placed(places, 4, 4), "1133");
  EXPECT_EQ(Placed(places, 12, 4), "222444111333");
  EXPECT_EQ(Placed(places, 1, 4), "2");
  EXPECT_EQ(Placed(places, 1, 4), "4");
}

TEST(ShardPlacesTest, ADrainedCellGetsNone) {
  ShardPlaces places({0, 9, 8, 0}, {false, false, false, true}, {0, 0, 0, 1});
  EXPECT_EQ(Placed(places, 4, 4), "2222");
}

}  // namespace
}  // namespace trireme
