#include "proto/common/text/utf8.h"

#include <string>

#include "gtest/gtest.h"

namespace trireme {
namespace {

TEST(Utf8Test, AcceptsTheEdgesOfEveryRange) {
  for (const std::string character :
       {"\x7F", "\xC2\x80", "\xDF\xBF", "\xE0\xA0\x80", "\xED\x9F\xBF",
        "\xEE\x80\x80", "\xEF\xBF\xBF", "\xF0\x90\x80\x80",
        "\xF4\x8F\xBF\xBF"}) {
    EXPECT_EQ(Utf8CharacterBytes(character, 0), character.size());
    EXPECT_TRUE(IsUtf8(character));
    EXPECT_EQ(Utf8Characters(character), 1u);
  }
}

TEST(Utf8Test, RejectsMalformedBytesAtEveryOffset) {
  for (const std::string malformed :
       {"\x80", "\xC0\x80", "\xC1\xBF", "\xC2", "\xE0\x9F\xBF", "\xE2\x82",
        "\xED\xA0\x80", "\xF0\x8F\xBF\xBF", "\xF4\x90\x80\x80",
        "\xF5\x80\x80\x80", "\xFF"}) {
    for (std::string text; text.size() < 17; text += 'a') {
      EXPECT_FALSE(IsUtf8(text + malformed));
      EXPECT_FALSE(IsUtf8(text + malformed + "followed by ASCII"));
    }
  }
}

TEST(Utf8Test, ReplacesBytesOnlyInMalformedText) {
  EXPECT_EQ(ToUtf8("é"), "é");
  EXPECT_EQ(ToUtf8("aé\xFF"), "a???");
}

}  // namespace
}  // namespace trireme
