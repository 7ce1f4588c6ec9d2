#include "server/cluster/inspection/record_filter.h"

#include <optional>
#include <string>

#include "gtest/gtest.h"

namespace trireme {
namespace {

bool HasText(absl::string_view text, absl::string_view data) {
  return RecordFilter(text, "", std::nullopt)
      .Matches("customer-7", data)
      .value();
}

bool HasField(absl::string_view path, std::optional<std::string> value,
              absl::string_view data) {
  return RecordFilter("", path, std::move(value)).Matches("key", data).value();
}

TEST(RecordFilterTest, TextIsLiteralAndIgnoresCase) {
  EXPECT_TRUE(HasText("MÜLLER", "Herr Müller"));
  EXPECT_TRUE(HasText("Customer-7", "the key has it"));
  EXPECT_TRUE(HasText("a.c", "\xFF\xFE a.c \x80"));
  EXPECT_FALSE(HasText("a.c", "abc"));
}

TEST(RecordFilterTest, TextIsFoundInJsonEscapes) {
  EXPECT_TRUE(HasText("müller", R"({"name": "M\u00fcller"})"));
  EXPECT_FALSE(HasText("möller", R"({"name": "M\u00fcller"})"));
}

TEST(RecordFilterTest, NumbersAreComparedExactly) {
  EXPECT_TRUE(HasField("id", "9007199254740993", R"({"id":9007199254740993})"));
  EXPECT_FALSE(
      HasField("id", "9007199254740992", R"({"id":9007199254740993})"));
  EXPECT_TRUE(HasField("price", "1.1", R"({"price":1.10})"));
  EXPECT_FALSE(HasField("price", "1.1", R"({"price":"1.10"})"));
  EXPECT_FALSE(HasField("price", "cheap", R"({"price":1})"));
}

TEST(RecordFilterTest, ANumberBeyondADoubleDoesNotHideItsRecord) {
  const std::string record = R"({"e":-1.5e400,"s":"1e400","n":[2E+999,7]})";
  EXPECT_TRUE(HasField("s", "1e400", record));
  EXPECT_TRUE(HasField("e", "-1.5e400", record));
  EXPECT_TRUE(HasField("n", "7", record));
}

TEST(RecordFilterTest, APathLeadsThroughObjectsAndArrays) {
  const std::string order =
      R"({"items":[{"sku":"a"},{"sku":"b"}],"a.b":{"c":true},"n":null})";
  EXPECT_TRUE(HasField("items.sku", "b", order));
  EXPECT_TRUE(HasField("$.items.1.sku", "b", order));
  EXPECT_TRUE(HasField("$.items[1].sku", "b", order));
  EXPECT_TRUE(HasField("items[*].sku", "b", order));
  EXPECT_FALSE(HasField("items.0.sku", "b", order));
  EXPECT_TRUE(HasField("a.b.c", "true", order));
  EXPECT_TRUE(HasField("n", "null", order));
  EXPECT_TRUE(HasField("$.a[0]", "1", R"({"$":{"a[0]":1}})"));
  EXPECT_TRUE(HasField("items", std::nullopt, order));
  EXPECT_FALSE(HasField("item", std::nullopt, order));
  EXPECT_FALSE(HasField("sku", std::nullopt, order));
}

TEST(RecordFilterTest, AFieldIsFoundInAnyLineAndAfterAByteOrderMark) {
  EXPECT_TRUE(HasField("n", "2", "\xEF\xBB\xBF{\"n\":1}\r\n{\"n\":2}\r\n"));
  EXPECT_FALSE(HasField("n", "2", "n: 2"));
}

TEST(RecordFilterTest, JsonThatCannotBeParsedIsAnErrorAndNoMismatch) {
  const std::string deep =
      R"( {"n":2,"a":)" + std::string(100, '[') + std::string(100, ']') + "}";
  RecordFilter filter("", "n", "2");
  EXPECT_EQ(filter.Matches("key", deep).status().message(),
            "the record is nested more than 100 levels deep");
  EXPECT_FALSE(filter.Matches("key", R"({"n":2,"cut)").ok());
  EXPECT_FALSE(HasText("absent", R"([12:00] C:\logs)"));
}

}  // namespace
}  // namespace trireme
