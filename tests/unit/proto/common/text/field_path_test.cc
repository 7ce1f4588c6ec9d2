#include "proto/common/text/field_path.h"

#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace trireme {
namespace {

TEST(FieldPathTest, TheTextComesBeforeItsMeaningAsJsonPath) {
  for (const char* text : {"$.a[10].b", ".a.10.b", "a[10][*].b"}) {
    EXPECT_THAT(FieldPath(text).readings(),
                testing::ElementsAre(text, "a.10.b"));
  }
  EXPECT_EQ(FieldPath("$[0]").readings().back(), "0");
  for (const char* text : {"a.b", "$a", "a[]", "a[x]", "a[1", ""})
    EXPECT_THAT(FieldPath(text).readings(), testing::ElementsAre(text));
}

TEST(FieldPathTest, ANameMatchesWholeSteps) {
  EXPECT_TRUE(FieldPath::Follow("a.b", "a.b").is_whole);
  EXPECT_TRUE(FieldPath::Follow("a.b.c", "a").rest == "b.c");
  const FieldPath::Match other = FieldPath::Follow("ab.c", "a");
  EXPECT_FALSE(other.is_whole || other.rest.has_value());
}

}  // namespace
}  // namespace trireme
