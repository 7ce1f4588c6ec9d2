#include <string>
#include <vector>

#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "server/delivery/parquet/column_inference.h"
#include "server/delivery/parquet/column_list.h"
#include "server/delivery/parquet/duckdb_command.h"
#include "server/delivery/parquet/row_encoding.h"
#include "server/delivery/parquet/schema_columns.h"

namespace trireme {
namespace {

std::string Inferred(const std::vector<std::string>& records,
                     absl::string_view known = "") {
  ColumnInference inference(*ParseColumnList(known));
  JsonTree tree;
  for (const std::string& record : records) {
    EXPECT_TRUE(tree.Parse(record).ok()) << record;
    inference.Observe(tree.root());
  }
  return ToColumnList(inference.Result());
}

// The row, or the reason why the record does not fit.
std::string RowFor(absl::string_view columns, absl::string_view record) {
  std::string row;
  const absl::Status status =
      RowEncoder(*ParseColumnList(columns)).Append(record, &row);
  return status.ok() ? row.substr(0, row.size() - 1)
                     : std::string(status.message());
}

std::string ColumnsText(absl::string_view schema) {
  const absl::StatusOr<Column> columns = ColumnsOfSchema(schema);
  return columns.ok() ? ToColumnList(*columns)
                      : std::string(columns.status().message());
}

TEST(ColumnInferenceTest, NoValueChanges) {
  EXPECT_EQ(Inferred({R"({"n":1234567890123456789})", R"({"n":-1})"}),
            "n bigint");
  EXPECT_EQ(Inferred({R"({"n":18446744073709551615})", R"({"n":-1})"}),
            "n decimal(38,0)");
  EXPECT_EQ(Inferred({R"({"n":12})", R"({"n":12.5})"}), "n double");
  EXPECT_EQ(Inferred({R"({"n":1234567890123456789})", R"({"n":0.5})"}),
            "n decimal(38,18)");
  EXPECT_EQ(
      Inferred({R"({"d":"20-11-05","t":"2026-01-01T00:00:00.123456789Z"})"}),
      "d string, t string");
  EXPECT_EQ(Inferred({R"({"a":[1,"x"],"b":null,"c":{"d":[true]}})"}),
            "a array<json>, c struct<d:array<boolean>>");
}

TEST(ColumnInferenceTest, ColumnsOnlyGrow) {
  EXPECT_EQ(Inferred({R"({"m":1,"n":12.5,"s":{"b":"x"}})"},
                     "n bigint, s struct<a:int>"),
            "n bigint, s struct<a:int,b:string>, m bigint");
}

TEST(ColumnInferenceTest, IdsDoNotBecomeColumns) {
  std::string ids = "{";
  for (int i = 0; i < 5'000; ++i)
    ids += "\"u" + std::to_string(10'000 + i) + "\":1,";
  ids.back() = '}';
  EXPECT_EQ(Inferred({"{\"seen\":" + ids + "}"}), "seen json");
  EXPECT_EQ(Inferred({R"({"a":1})", ids}), "a bigint");
}

TEST(RowEncodingTest, NamesDoNotDependOnTheOrderOfRecords) {
  const char* const columns = "Team string, team string, größe int, `a-b` int";
  EXPECT_EQ(
      RowFor(columns, R"({"team":"t","Team":"T","gr\u00f6\u00dfe":1,"a-b":2})"),
      R"({"team_2":"t","Team":"T","größe":1,"a_b":2})");
}

TEST(RowEncodingTest, AValueThatDoesNotFitIsNamed) {
  EXPECT_EQ(RowFor("n bigint", R"({"n":12.5})"),
            "field n has the value 12.5, which its column of type bigint "
            "cannot hold unchanged");
  EXPECT_EQ(RowFor("s struct<a:array<int>>", R"({"s":{"b":1}})"),
            "field s.b has no column");
  EXPECT_EQ(RowFor("n int", R"({"n":1,"n":2})"), "field n occurs twice");
  EXPECT_EQ(RowFor("n int", "[1]"), "the record is not a JSON object");
  for (const auto& [type, value] :
       {std::pair("int", "2147483648"), std::pair("double", "9007199254740993"),
        std::pair("decimal(4,2)", "1.005"), std::pair("decimal(4,2)", "100"),
        std::pair("string", "1"), std::pair("date", "\"2026-02-30\""),
        std::pair("timestamp", "\"2026-01-01T00:00:00.123456789Z\"")}) {
    EXPECT_THAT(
        RowFor(std::string("v ") + type, std::string("{\"v\":") + value + "}"),
        ::testing::HasSubstr("cannot hold unchanged"))
        << value;
  }
  EXPECT_EQ(RowFor("t timestamp, p decimal(4,2)",
                   R"({"t":"2026-01-01T01:00:00+01:00","p":1.5e0})"),
            R"({"t":"2026-01-01 00:00:00.000000","p":"1.5"})");
}

TEST(SchemaColumnsTest, AllThreeKindsOfSchemaGiveColumns) {
  EXPECT_EQ(ColumnsText("\xEF\xBB\xBF"
                        "id BIGINT,\r\ntags map<string, date>,\r\n"),
            "id bigint, tags map<string,date>");
  EXPECT_EQ(ColumnsText(R"({"type":"record","name":"Node","fields":[
      {"name":"p","type":{"type":"bytes","logicalType":"decimal",
                          "precision":9,"scale":2}},
      {"name":"note","type":["null","string"]},
      {"name":"next","type":["null","Node"]}]})"),
            "p decimal(9,2), note string, next json");
  EXPECT_EQ(ColumnsText(R"({"type":"object","properties":{
      "z":{"type":["integer","null"]},
      "to":{"anyOf":[{"$ref":"#/$defs/place"},{"type":"null"}]},
      "self":{"$ref":"#"}},
      "$defs":{"place":{"properties":{"city":{"type":"string"}}}}})"),
            "z bigint, to struct<city:string>, self json");
  EXPECT_THAT(ColumnsText("id long"), ::testing::HasSubstr("at 'long'"));
  EXPECT_THAT(ColumnsText(R"({"type":"string"})"),
              ::testing::HasSubstr("must be an Avro record"));
}

TEST(DuckdbCommandTest, OnlyThePinnedSeriesIsAccepted) {
  EXPECT_TRUE(CheckDuckdbVersion("duckdb", "v2.0.3 (Name) 0123\n").ok());
  EXPECT_THAT(std::string(CheckDuckdbVersion("duckdb", "v1.1.0\n").message()),
              ::testing::HasSubstr("reports the version 'v1.1.0'"));
}

TEST(RowEncoderTest, EveryFieldOfEveryElementIsAValue) {
  RowEncoder encoder(*ParseColumnList(
      "id int, items array<struct<a:int,b:int,c:int>>, tags map<string,int>"));
  std::string rows;
  ASSERT_TRUE(
      encoder.Append(R"({"items":[{},{"a":1}],"tags":{"x":1}})", &rows).ok());
  EXPECT_EQ(encoder.counts().nested_values, 2 * 4 + 2);
  EXPECT_FALSE(encoder.Append(R"({"items":[{"b":"x"}]})", &rows).ok());
  EXPECT_EQ(encoder.misfit(), encoder.columns().Find("items"));
}

TEST(ColumnTest, ATypeChangesOnlyAsFarAsItIsAllowed) {
  const auto changed = [](absl::string_view list, TypeChange allowed) {
    Column columns = *ParseColumnList(
        "n int, `the price` decimal(5,2), s struct<a:bigint,b:string>");
    const absl::Status added =
        AddColumns(*ParseColumnList(list), &columns, allowed);
    return added.ok() ? ToColumnList(columns) : "rejected";
  };
  EXPECT_EQ(changed("n bigint", TypeChange::kNone), "rejected");
  EXPECT_EQ(
      changed("n bigint, `the price` decimal(9,2)", TypeChange::kPromotion),
      "n bigint, `the price` decimal(9,2), s struct<a:bigint,b:string>");
  for (const char* list : {"n double", "`the price` decimal(9,3)",
                           "`the price` decimal(4,2)", "s struct<a:int>"})
    EXPECT_EQ(changed(list, TypeChange::kPromotion), "rejected") << list;
  EXPECT_EQ(changed("s struct<a:double>", TypeChange::kAny),
            "n int, `the price` decimal(5,2), s struct<a:double,b:string>");
}

}  // namespace
}  // namespace trireme
