#include "proto/common/text/text_decoder.h"

#include <string>

#include "gtest/gtest.h"

namespace trireme {
namespace {

using namespace std::string_literals;  // For zeros in them.

std::string Decoded(const std::string& text) {
  TextDecoder decoder;
  std::string decoded(decoder.Decode(text));
  const absl::Status status = decoder.Finish();
  return status.ok() ? decoded : std::string(status.message());
}

// The same characters, the first byte of each unit last.
std::string Swapped(std::string utf16) {
  for (size_t i = 0; i + 1 < utf16.size(); i += 2) {
    std::swap(utf16[i], utf16[i + 1]);
  }
  return utf16;
}

TEST(TextDecoderTest, TakesTheMarkOfUtf8Away) {
  EXPECT_EQ(Decoded("\xEF\xBB\xBFgr\u00fc\u00df"), "gr\u00fc\u00df");
  EXPECT_EQ(Decoded("\xEF\xBB\xBF"), "");
}

TEST(TextDecoderTest, MakesUtf8OfUtf16) {
  // Characters of one to four bytes of UTF-8.
  const std::string text = "a\0\xE9\0\xAC\x20\x3D\xD8\x00\xDE"s;
  const std::string expected = "a\u00E9\u20AC\U0001F600";
  EXPECT_EQ(Decoded("\xFF\xFE" + text), expected);
  EXPECT_EQ(Decoded("\xFE\xFF" + Swapped(text)), expected);
}

TEST(TextDecoderTest, KnowsUtf16WithoutAMarkByItsZeros) {
  const std::string text = "{\0\"\0\xAC\x20"s;
  EXPECT_EQ(Decoded(text), "{\"\u20AC");
  EXPECT_EQ(Decoded(Swapped(text)), "{\"\u20AC");
}

TEST(TextDecoderTest, LeavesAnyOtherBytesAsTheyAre) {
  for (const std::string& text : {std::string("Jos\xE9"), "a\0bc"s, "\0\0\0\0"s,
                                  std::string("\xFF"), std::string()}) {
    EXPECT_EQ(Decoded(text), text);
  }
}

TEST(TextDecoderTest, SaysWhatIsNoUtf16) {
  const std::string mark = "\xFF\xFE";
  EXPECT_EQ(Decoded(mark + "a"),
            "is not valid UTF-16: it ends in the middle of a character");
  EXPECT_EQ(Decoded(mark + "\x3D\xD8"),
            "is not valid UTF-16: it ends in the middle of a character");
  EXPECT_EQ(Decoded(mark + "\x3D\xD8"
                           "a\0"s),
            "is not valid UTF-16: unpaired surrogate 0xD83D");
  EXPECT_EQ(Decoded(mark + "\x00\xDE"s),
            "is not valid UTF-16: unpaired surrogate 0xDE00");
}

}  // namespace
}  // namespace trireme
