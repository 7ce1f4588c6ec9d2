#include "proto/common/text/csv_reader.h"

#include <optional>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace trireme {
namespace {

using namespace std::string_literals;

using ::testing::ElementsAre;
using ::testing::HasSubstr;

// Returns the text in pieces of 5 bytes, and counts what it has returned.
TextSource CsvPieces(const std::string& text, size_t* read) {
  return [text, read]() -> absl::string_view {
    const absl::string_view piece = absl::string_view(text).substr(*read, 5);
    *read += piece.size();
    return piece;
  };
}

// Each row as "LINE:FIELD|FIELD" or "LINE!ERROR", then the reader's own error.
std::vector<std::string> CsvRows(const std::string& text,
                                 std::optional<char> delimiter = {}) {
  size_t read = 0;
  CsvReader reader(CsvPieces(text, &read), delimiter, 40);
  std::vector<std::string> rows;
  CsvRow row;
  while (reader.Next(&row)) {
    rows.push_back(
        row.status.ok()
            ? absl::StrCat(row.first_line, ":", absl::StrJoin(row.fields, "|"))
            : absl::StrCat(row.first_line, "!", row.status.message()));
  }
  if (!reader.status().ok()) {
    rows.push_back(
        absl::StrCat(row.first_line, " stop: ", reader.status().message()));
  }
  return rows;
}

TEST(CsvReaderTest, QuotedFieldsHoldDelimitersQuotesAndLineBreaks) {
  EXPECT_THAT(CsvRows("a,b\r\n"
                      "\"x,y\",\"say \"\"hi\"\"\"\r\n"
                      "\"one\r\n\n"
                      "two\",\"\"\r\n"
                      ",5\" disk"),
              ElementsAre("1:a|b", "2:x,y|say \"hi\"", "3:one\r\n\ntwo|",
                          "6:|5\" disk"));
}

TEST(CsvReaderTest, ARowKeepsItsTextAndIsReturnedWhenItsLineEnds) {
  size_t read = 0;
  CsvReader reader(CsvPieces("\"a\r\nb\", c\r\nnext,row\n", &read), ',', 40);
  CsvRow row;
  ASSERT_TRUE(reader.Next(&row));
  EXPECT_EQ(row.text, "\"a\r\nb\", c");
  EXPECT_EQ(row.last_line, 2u);
  EXPECT_EQ(read, 10u);
}

TEST(CsvReaderTest, AnyLineEndingEndsARowAndBlankLinesAreSkipped) {
  EXPECT_THAT(CsvRows("\na\rb\r\n\r\nc\n\n\"\"\n\n"),
              ElementsAre("2:a", "3:b", "5:c", "7:"));
  EXPECT_THAT(CsvRows(""), ElementsAre());
}

TEST(CsvReaderTest, TheHeaderChoosesTheDelimiterUnlessOneIsGiven) {
  EXPECT_THAT(CsvRows("\"a,\";b, net\n1,5;2"),
              ElementsAre("1:a,|b, net", "2:1,5|2"));
  EXPECT_THAT(CsvRows("a\tb\n1;\t2"), ElementsAre("1:a|b", "2:1;|2"));
  EXPECT_THAT(CsvRows("a\n1;2,3"), ElementsAre("1:a", "2:1;2|3"));
  EXPECT_THAT(CsvRows("a,b:c", ':'), ElementsAre("1:a,b|c"));
}

TEST(CsvReaderTest, ATabInsideQuotesIsNotTheDelimiter) {
  EXPECT_THAT(CsvRows("\"a\tb\"\nx\ty\n"), ElementsAre("1:a\tb", "2:x\ty"));
}

TEST(CsvReaderTest, AByteOrderMarkIsDroppedAndUtf16IsConverted) {
  EXPECT_THAT(CsvRows("\xEF\xBB\xBF\"a\",b"), ElementsAre("1:a|b"));
  EXPECT_THAT(CsvRows("\xFF\xFE\xE9\0\t\0x\0\r\0\n\0y\0"s),
              ElementsAre("1:\u00e9|x", "2:y"));
  EXPECT_THAT(CsvRows("\xFF\xFEx\0\n\0y\0z"s),
              ElementsAre("1:x", HasSubstr("2 stop: ")));
}

TEST(CsvReaderTest, MalformedQuotingFailsOnlyItsRow) {
  EXPECT_THAT(CsvRows("a,\"b\"c\nd,e\nf,\"g\nh"),
              ElementsAre(HasSubstr("1!field 2 has text after its closing"),
                          "2:d|e", "3!field 2 has no closing quote"));
}

TEST(CsvReaderTest, AnOversizedRowOrCompressedInputStopsTheReader) {
  EXPECT_THAT(CsvRows("a\n\"" + std::string(40, '\n') + "\"\nb"),
              ElementsAre("1:a",
                          "2 stop: has a row of more than 40 bytes; check for "
                          "a missing closing quote"));
  EXPECT_THAT(CsvRows("\x1F\x8B\x08 a,b\n"), ElementsAre(HasSubstr("gzip")));
}

TEST(CsvReaderTest, TooManyFieldsStopTheReader) {
  const std::string text(2'000'000, ',');
  size_t read = 0;
  CsvReader reader(CsvPieces(text, &read), ',', text.size());
  CsvRow row;
  EXPECT_FALSE(reader.Next(&row));
  EXPECT_EQ(reader.status().message(), "has a row of more than 1000000 fields");
}

}  // namespace
}  // namespace trireme
