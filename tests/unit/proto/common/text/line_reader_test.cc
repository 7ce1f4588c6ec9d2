#include "proto/common/text/line_reader.h"

#include <string>
#include <vector>

#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace trireme {
namespace {

using namespace std::string_literals;  // For zeros in them.

using testing::ElementsAre;

// A text in pieces of `piece_bytes`, each gone when the next one is asked for.
LineReader::Source PiecesOf(const std::string& text, size_t piece_bytes) {
  return [text, piece_bytes, at = size_t{0},
          piece = std::string()]() mutable -> absl::string_view {
    piece = text.substr(at, piece_bytes);
    at += piece.size();
    return piece;
  };
}

std::vector<std::string> LinesOf(LineReader& reader) {
  std::vector<std::string> lines;
  for (absl::string_view line; reader.Next(&line);) lines.emplace_back(line);
  return lines;
}

std::vector<std::string> LinesOf(const std::string& text) {
  LineReader whole{absl::string_view(text)};
  std::vector<std::string> lines = LinesOf(whole);
  EXPECT_TRUE(whole.status().ok());
  for (size_t piece_bytes = 1; piece_bytes <= text.size(); ++piece_bytes) {
    LineReader reader(PiecesOf(text, piece_bytes));
    EXPECT_EQ(LinesOf(reader), lines) << piece_bytes;
    EXPECT_TRUE(reader.status().ok());
  }
  return lines;
}

TEST(LineReaderTest, ALineEndsWithLfOrCrLf) {
  EXPECT_THAT(LinesOf("a\nb\r\n c \nd"), ElementsAre("a", "b", " c ", "d"));
  EXPECT_THAT(LinesOf("a\r\nb\r"), ElementsAre("a", "b"));
  EXPECT_THAT(LinesOf(""), ElementsAre());
}

TEST(LineReaderTest, CrEndsLinesOnlyWhereThereIsNoLf) {
  EXPECT_THAT(LinesOf("a\r\rb\rc"), ElementsAre("a", "", "b", "c"));
  EXPECT_THAT(LinesOf("10%\r20%\rdone\nb"), ElementsAre("10%\r20%\rdone", "b"));
}

TEST(LineReaderTest, BlankLinesCountUnlessTheyAreTheLast) {
  EXPECT_THAT(LinesOf("\na\n\n\nb\n\r\n\n"), ElementsAre("", "a", "", "", "b"));
  LineReader reader("a\n\n\n");
  LinesOf(reader);
  EXPECT_EQ(reader.number(), 1u);
  EXPECT_EQ(reader.blank_lines_at_end(), 2u);
}

TEST(LineReaderTest, CountsLinesAsTheyAreInTheText) {
  LineReader reader("\na\n\nb");
  std::vector<uint64_t> numbers;
  for (absl::string_view line; reader.Next(&line);) {
    if (!line.empty()) numbers.push_back(reader.number());
  }
  EXPECT_THAT(numbers, ElementsAre(2u, 4u));
}

TEST(LineReaderTest, DecodesWhatComesInPieces) {
  const std::string utf16 =
      "\xFF\xFE"
      "a\0\r\0\n\0\x0A\x01\n\0"s;
  for (size_t piece_bytes = 1; piece_bytes <= utf16.size(); ++piece_bytes) {
    LineReader reader(PiecesOf(utf16, piece_bytes));
    EXPECT_THAT(LinesOf(reader), ElementsAre("a", "\u010A")) << piece_bytes;
  }
}

TEST(LineReaderTest, EndsAtTheLineThatIsNoText) {
  const std::string utf16 =
      "\xFF\xFE"
      "a\0\n\0\n\0b\0\0\xDC\n\0c\0"s;
  LineReader reader(PiecesOf(utf16, 4));
  EXPECT_THAT(LinesOf(reader), ElementsAre("a"));
  EXPECT_EQ(reader.number(), 3u);
  EXPECT_EQ(
      reader.status().message(),
      "is not valid UTF-16LE: it has an invalid character; export it again");
}

TEST(LineReaderTest, CutsNothingThatIsPacked) {
  LineReader reader(PiecesOf("\x1F\x8B\x08\n\n", 100));
  EXPECT_THAT(LinesOf(reader), ElementsAre());
  EXPECT_EQ(reader.status().message(),
            "is compressed data (gzip), not text; decompress it first");
}

}  // namespace
}  // namespace trireme
