#include "proto/common/text/packed_format.h"

#include <string>

#include "gtest/gtest.h"

namespace trireme {
namespace {

using namespace std::string_literals;  // For zeros in them.

TEST(PackedFormatTest, IsKnownByItsFirstBytes) {
  EXPECT_EQ(PackedFormatOf("\x1F\x8B\x08..."), "gzip");
  EXPECT_EQ(PackedFormatOf("\x28\xB5\x2F\xFD..."), "zstd");
  EXPECT_EQ(PackedFormatOf("BZh91AY&SY..."), "bzip2");
  EXPECT_EQ(PackedFormatOf("\xFD"
                           "7zXZ\0..."s),
            "xz");
  EXPECT_EQ(PackedFormatOf("PK\3\4..."), "a ZIP archive or workbook");
}

TEST(PackedFormatTest, TextHasNone) {
  for (const char* text : {"", "PK", "BZh9", "BZh is text", "{\"a\": 1}"}) {
    EXPECT_EQ(PackedFormatOf(text), "") << text;
  }
}

}  // namespace
}  // namespace trireme
