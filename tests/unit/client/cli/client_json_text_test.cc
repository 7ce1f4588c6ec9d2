#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

#include "absl/strings/str_cat.h"
#include "client/cli/output/json_text.h"

namespace trireme::cli {
namespace {

using ::testing::HasSubstr;

std::string ScalarOrError(const std::string& text, const std::string& path) {
  const auto found = JsonScalarAt(text, FieldPath(path));
  return found.ok() ? *found : absl::StrCat("!", found.status().message());
}

TEST(JsonTextTest, NumbersAreReturnedAsWritten) {
  for (const char* number : {"9007199254740993", "1.10", "-0", "-7", "1E+3",
                             "123456789012345678901234567890"}) {
    EXPECT_EQ(ScalarOrError(absl::StrCat("{\"id\": ", number, "}"), "id"),
              number);
  }
}

TEST(JsonTextTest, APathFollowsObjectsArraysAndDottedNames) {
  const std::string text =
      R"({"id":1,"ids":2,"x":{"c":{"id":3}},"c":{"i":4,"id":"\u00e9"},)"
      R"("items":[[0],{"sku":5}],"k8s.pod":{"ok":true},"id":6})";
  EXPECT_EQ(ScalarOrError(text, "c.id"), "\u00e9");
  EXPECT_EQ(ScalarOrError(text, "items.1.sku"), "5");
  EXPECT_EQ(ScalarOrError(text, "k8s.pod.ok"), "true");
  EXPECT_EQ(ScalarOrError(text, "id"), "6");
  EXPECT_EQ(ScalarOrError(text, "sku"), "!the JSON has no field 'sku'");
  EXPECT_EQ(ScalarOrError(text, "id.c"), "!the JSON has no field 'id.c'");
  EXPECT_THAT(ScalarOrError(text, "c"), HasSubstr("!field 'c' is an object"));
  EXPECT_THAT(ScalarOrError(R"({"a":null})", "a"), HasSubstr("is null"));
}

TEST(JsonTextTest, ALiteralNameWinsOverJsonPath) {
  EXPECT_EQ(ScalarOrError(R"({"a":[5]})", "$.a[0]"), "5");
  EXPECT_EQ(ScalarOrError(R"({"$":{"id":1},"id":2})", "$.id"), "1");
  EXPECT_EQ(ScalarOrError(R"({"a[0]":1,"a":[2]})", "a[0]"), "1");
  EXPECT_EQ(ScalarOrError(R"({"a":{"b":1},"a.b":2})", "a.b"), "2");
}

TEST(JsonTextTest, InvalidJsonFailsEvenAfterTheField) {
  EXPECT_THAT(ScalarOrError(R"({"id":1,)", "id"), HasSubstr("!invalid JSON"));
  EXPECT_THAT(ScalarOrError(R"({"id":1} x)", "id"), HasSubstr("near byte 10"));
}

TEST(JsonTextTest, OnlyOneWholeValueIsJson) {
  EXPECT_TRUE(IsJsonText(" [1.10, {}]\n"));
  EXPECT_TRUE(IsJsonText(std::string(99'999, '[') + std::string(99'999, ']')));
  for (const char* text : {"", "007", "{}{}", "\xEF\xBB\xBF{}", "\"\xFF\""}) {
    EXPECT_FALSE(IsJsonText(text)) << text;
  }
  EXPECT_FALSE(IsJsonText(std::string("{}\0x", 4)));
}

}  // namespace
}  // namespace trireme::cli
