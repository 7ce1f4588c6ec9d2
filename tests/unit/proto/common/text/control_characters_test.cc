#include "proto/common/text/control_characters.h"

#include "gtest/gtest.h"

namespace trireme {
namespace {

TEST(ControlCharactersTest, OrdinaryTextIsUnchanged) {
  for (const char* text : {"", "a\tb \\n", "größe\u00a0✓ \u2027", "\xc2"})
    EXPECT_EQ(EscapeControlCharacters(text), text);
}

TEST(ControlCharactersTest, LineBreaksAndTerminalCommandsAreEscaped) {
  EXPECT_EQ(EscapeControlCharacters("a\r\n\x1b[2J\x7f"), R"(a\r\n\x1b[2J\x7f)");
  EXPECT_EQ(EscapeControlCharacters("\u0080-\u009f-\u2028-\u2029"),
            R"(\xc2\x80-\xc2\x9f-\xe2\x80\xa8-\xe2\x80\xa9)");
}

}  // namespace
}  // namespace trireme
