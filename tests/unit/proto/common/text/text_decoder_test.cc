#include "proto/common/text/text_decoder.h"

#include <string>

#include "absl/strings/str_cat.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace trireme {
namespace {

using namespace std::string_literals;  // For zeros in them.

std::string Decoded(const std::string& bytes) {
  TextDecoder decoder;
  const absl::StatusOr<absl::string_view> text = decoder.DecodeAll(bytes);
  return std::string(text.ok() ? *text : text.status().message());
}

std::string DecodedInPieces(const std::string& bytes, size_t piece_bytes) {
  TextDecoder decoder;
  std::string text;
  for (size_t at = 0; at < bytes.size(); at += piece_bytes)
    text += std::string(decoder.Decode(bytes.substr(at, piece_bytes), false));
  absl::StrAppend(&text, decoder.Decode("", true));
  return absl::StrCat(text, decoder.status().message());
}

TEST(TextDecoderTest, TheMarkDecidesWhereverThePiecesEnd) {
  // Characters of one to four bytes of UTF-8.
  const std::string text = "z\u00E9\u20AC\U0001F600";
  for (const std::string& bytes :
       {text, "\xEF\xBB\xBF" + text,
        "\xFF\xFEz\0\xE9\0\xAC\x20\x3D\xD8\x00\xDE"s,
        "\xFE\xFF\0z\0\xE9\x20\xAC\xD8\x3D\xDE\x00"s,
        "\xFF\xFE\0\0z\0\0\0\xE9\0\0\0\xAC\x20\0\0\0\xF6\x01\0"s,
        "\0\0\xFE\xFF\0\0\0z\0\0\0\xE9\0\0\x20\xAC\0\x01\xF6\0"s}) {
    EXPECT_EQ(Decoded(bytes), text);
    for (size_t size = 1; size <= bytes.size(); ++size)
      EXPECT_EQ(DecodedInPieces(bytes, size), text) << size;
  }
}

TEST(TextDecoderTest, AMarkAloneIsAnEmptyText) {
  for (const char* bytes : {"", "\xEF\xBB\xBF", "\xFF\xFE", "\xFE\xFF"}) {
    EXPECT_EQ(Decoded(bytes), "");
    EXPECT_EQ(DecodedInPieces(bytes, 1), "");
  }
}

TEST(TextDecoderTest, OnlyThePossibleStartOfAMarkIsHeldBack) {
  EXPECT_EQ(TextDecoder().Decode("a", false), "a");
  EXPECT_EQ(DecodedInPieces("\xEF\xBB", 1), "\xEF\xBB");
  EXPECT_EQ(DecodedInPieces("\xEF\xBC\xA1", 1), "\uFF21");
}

TEST(TextDecoderTest, WithoutAMarkNothingIsGuessed) {
  EXPECT_EQ(Decoded("Jos\xE9"), "Jos\xE9");
  EXPECT_THAT(Decoded("{\0\"\0a\0\"\0:\0"s),
              testing::StartsWith("has a zero byte at line 1, byte 2; save"));
  EXPECT_THAT(std::string(ValidateText("\u00E9 and more\xC3").message()),
              testing::StartsWith("is not valid UTF-8 at byte 12;"));
}

TEST(TextDecoderTest, InvalidUtf16IsAnErrorWithItsPlace) {
  const std::string start = "\xFF\xFE\n\0"s;
  for (const char* cut : {"a", "\x3D\xD8"}) {
    EXPECT_EQ(Decoded(start + cut),
              "is not valid UTF-16LE: it ends in the middle of a character; "
              "export it again (line 2, byte 1)");
  }
  for (const std::string& unpaired : {"\x3D\xD8z\0"s, "\x00\xDE"s}) {
    EXPECT_EQ(Decoded(start + unpaired),
              "is not valid UTF-16LE: it has an invalid character; export it "
              "again (line 2, byte 1)");
  }
}

}  // namespace
}  // namespace trireme
