#include "server/delivery/channels/object_key.h"

#include <string>

#include "gtest/gtest.h"
#include "storage/base/errors.h"

namespace trireme {
namespace {

std::string KeyFor(absl::string_view text, absl::string_view stream = "sales") {
  return ExpandKeyTemplate(text, {.channel_name = "orders",
                                  .channel_id = "0123",
                                  .stream_name = stream,
                                  .time = absl::FromUnixSeconds(1'700'000'000),
                                  .extension = ".json.gz",
                                  .suffix = "s-1"})
      .value_or("error");
}

TEST(ObjectKeyTest, VariablesStandForTheChannelAndTheTime) {
  EXPECT_EQ(KeyFor(""),
            "kinesis-channel/orders/0123/2023/11/14/22/"
            "orders-0123-2023-11-14-22-13-s-1.json.gz");
  EXPECT_EQ(KeyFor("lake/!{dd}"), "lake/14-s-1");
  EXPECT_EQ(KeyFor("!{extension}/a"), ".json.gz/a-s-1");
  EXPECT_EQ(KeyFor("lake/!{extension}"), "lake/s-1.json.gz");
  EXPECT_EQ(KeyFor("!{stream-name}/!{yy}/a!{extension:.log.gz}"),
            "sales/23/a-s-1.log.gz");
}

TEST(ObjectKeyTest, UnknownVariablesAndWaysOutOfTheBucketAreRejected) {
  EXPECT_TRUE(CheckKeyTemplate("", "lake", "s").ok());
  EXPECT_TRUE(CheckKeyTemplate("a/{b}!/..c", "lake", "s").ok());
  for (const char* text :
       {"a/!{ss}", "!{yyyy", "!{}", "../a", "a/./b", "/a", "a//b", "a b",
        "!{channel-name}/a", "!{stream-name}/a", "a!{extension:json}",
        "a!{extension:.JSON}", "!{extension:.json}/a",
        "a!{extension:./../a}"}) {
    EXPECT_EQ(ReasonOf(CheckKeyTemplate(text, "..", "..")),
              ErrorReason::kInvalidArgument)
        << text;
  }
  EXPECT_FALSE(CheckKeyTemplate(std::string(1'000, 'a'), "lake", "s").ok());
  // A restore can give the stream another name.
  EXPECT_EQ(KeyFor("!{stream-name}/a", ".."), "error");
  EXPECT_TRUE(CheckKeyPrefix("errors/of-").ok());
  EXPECT_TRUE(CheckKeyPrefix("errors/").ok());
  for (const char* text : {"../", "/errors", "errors/!{yyyy}/"}) {
    EXPECT_EQ(ReasonOf(CheckKeyPrefix(text)), ErrorReason::kInvalidArgument)
        << text;
  }
}

TEST(ObjectKeyTest, OnlyAMinuteInADirectoryShortensThePeriod) {
  EXPECT_EQ(DirectoryPeriodOf(""), absl::Hours(1));
  EXPECT_EQ(DirectoryPeriodOf(kObjectKeyTemplate), absl::Hours(1));
  EXPECT_EQ(DirectoryPeriodOf("!{HH}/!{mm}/a"), absl::Minutes(1));
}

}  // namespace
}  // namespace trireme
