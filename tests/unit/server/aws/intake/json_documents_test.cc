#include "server/aws/intake/json_documents.h"

#include <string>

#include "absl/strings/str_cat.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace trireme {
namespace {

using testing::ElementsAre;
using testing::EndsWith;
using testing::HasSubstr;

TEST(SplitJsonDocumentsTest, ADocumentEndsWhereItsBracketCloses) {
  EXPECT_THAT(*SplitJsonDocuments(R"({"a": "}{\"}"}{"b": [{}]} [1]
{
  "c": 1
}
)"),
              ElementsAre(R"({"a": "}{\"}"})", R"({"b": [{}]})", "[1]",
                          "{\n  \"c\": 1\n}"));
  EXPECT_THAT(*SplitJsonDocuments(" \n"), ElementsAre());
  // What is inside is the sender's.
  EXPECT_THAT(*SplitJsonDocuments("{\"a\": NaN,}"),
              ElementsAre("{\"a\": NaN,}"));
}

TEST(SplitJsonDocumentsTest, WhatIsWrongIsPlaced) {
  const auto message = [](absl::string_view text) {
    return std::string(SplitJsonDocuments(text).status().message());
  };
  EXPECT_EQ(message("{\"a\": 1}\n{\"b\": 2},\n{\"c\": 3}"),
            "the body is not valid JSON: unexpected text after an object or "
            "array at line 2, byte 9");
  EXPECT_THAT(message("{\"a\": 1}\n  {\"b\": [1}"),
              EndsWith("mismatched bracket at line 2, byte 11"));
  EXPECT_THAT(message("{\"a\": 1}\n{\"b\": {}"),
              EndsWith("unclosed bracket at line 2, byte 1"));
  EXPECT_THAT(message("{\"a\": \"x\n\"}"),
              EndsWith("unterminated string at line 1, byte 7"));
  EXPECT_THAT(message("{\"a\": 1}\nx"),
              EndsWith("expected an object or array at line 2, byte 1"));
  EXPECT_FALSE(SplitJsonDocuments(std::string(1'000'000, '[')).ok());
}

TEST(SplitJsonLinesTest, ALineIsARecordAsItWasSent) {
  EXPECT_THAT(*SplitJsonLines("{\"a\": 1} \r\n\r\n  \n\"b\"\n3\nfree text\n"),
              ElementsAre("{\"a\": 1} ", "\"b\"", "3", "free text"));
}

TEST(SplitJsonLinesTest, LinesOfALogMayBeginWithABracket) {
  const std::string log =
      "[12:00] GET /\n[info] it's \"fine\n[1234] {\"up\": 1}\n[1, 2]\n";
  EXPECT_THAT(*SplitJsonLines(log),
              ElementsAre("[12:00] GET /", "[info] it's \"fine",
                          "[1234] {\"up\": 1}", "[1, 2]"));
}

TEST(SplitJsonLinesTest, DocumentsMayShareALineOrTakeSeveral) {
  EXPECT_THAT(*SplitJsonLines(
                  "{\"a\": 1}{\"b\": 2} {\n  \"c\": [\n\n3]\n}\n{\"d\": 4}"),
              ElementsAre("{\"a\": 1}", "{\"b\": 2}", "{\n  \"c\": [\n\n3]\n}",
                          "{\"d\": 4}"));
  EXPECT_THAT(*SplitJsonLines("[\n1,\n2\n]\n[3]"),
              ElementsAre("[\n1,\n2\n]", "[3]"));
}

TEST(SplitJsonLinesTest, PiecesOfADocumentAreNoRecords) {
  const auto message = [](absl::string_view text) {
    return std::string(SplitJsonLines(text).status().message());
  };
  EXPECT_THAT(message("{\"a\": 1}\n{\"b\": 2\n{\"c\": 3}"),
              HasSubstr("unclosed bracket at line 2, byte 1"));
  EXPECT_THAT(message("{\"a\": 1},\n"), HasSubstr("line 1, byte 9"));
  EXPECT_THAT(message("[\n1,\n2}"), HasSubstr("line 3, byte 2"));
  EXPECT_THAT(message("a\n[==>  \nb\n[1]]"),
              HasSubstr("invalid array at line 2, byte 1"));
}

TEST(SplitJsonArrayTest, GivesElementsAsTheyStand) {
  EXPECT_THAT(*SplitJsonArray(" [1 , {\"a\":[2]},\"]\" ] "),
              ElementsAre("1", "{\"a\":[2]}", "\"]\""));
  EXPECT_THAT(*SplitJsonArray("[]"), ElementsAre());
  for (const absl::string_view text :
       {"", "{}", "[", "[1", "[1,]", "[1 2]", "[1]x", "[,1]", "[\"\xff\"]"}) {
    EXPECT_FALSE(SplitJsonArray(text).ok()) << text;
  }
  const std::string deep = absl::StrCat("[", std::string(1'000'000, '['));
  EXPECT_FALSE(SplitJsonArray(deep).ok());
  EXPECT_THAT(
      std::string(SplitJsonArray("[{},\n {]").status().message()),
      HasSubstr("not a valid JSON array: syntax error at line 2, byte 3"));
}

}  // namespace
}  // namespace trireme
