#include "proto/common/text/closest_word.h"

#include <gtest/gtest.h>

#include <optional>
#include <string>
#include <vector>

namespace trireme {
namespace {

TEST(ClosestWordTest, SuggestsOnlyWhatCouldBeATypingError) {
  const std::vector<std::string> commands = {"stream", "shard", "put", "get"};
  EXPECT_EQ(ClosestWord("steram", commands), "stream");
  EXPECT_EQ(ClosestWord("Shards", commands), "shard");
  EXPECT_EQ(ClosestWord("frobnicate", commands), std::nullopt);
  EXPECT_EQ(ClosestWord("t", commands), std::nullopt);
  EXPECT_EQ(ClosestWord("put", {}), std::nullopt);
}

}  // namespace
}  // namespace trireme
