#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "server/delivery/parquet/column_list.h"
#include "server/delivery/parquet/duckdb_command.h"
#include "server/delivery/parquet/row_encoding.h"

namespace trireme {
namespace {

using ::testing::HasSubstr;
using ::testing::Not;
using GlueTestColumns = std::vector<std::pair<std::string, std::string>>;

// The rows, or the error of the table or of the record.
std::string HiveRowsFor(const GlueTestColumns& columns,
                        absl::string_view record,
                        const HiveOptions& options = {}) {
  absl::StatusOr<RowEncoder> table = RowEncoder::ForGlueTable(columns, options);
  if (!table.ok()) return table.status().ToString();
  std::string rows = "earlier\n";
  const absl::Status status = table->Append(record, &rows);
  if (!status.ok()) {
    EXPECT_EQ(rows, "earlier\n");
    return status.ToString();
  }
  return std::string(
      absl::StripSuffix(absl::StripPrefix(rows, "earlier\n"), "\n"));
}

void ExpectConverted(const std::string& type, absl::string_view value,
                     absl::string_view expected) {
  EXPECT_EQ(HiveRowsFor({{"v", type}}, absl::StrCat(R"({"v":)", value, "}")),
            absl::StrCat(R"({"v":)", expected, "}"))
      << type << " " << value;
}

void ExpectNoneFits(const std::string& type,
                    const std::vector<std::string>& values) {
  for (const std::string& value : values) {
    EXPECT_EQ(HiveRowsFor({{"v", type}}, absl::StrCat(R"({"v":)", value, "}")),
              absl::StrCat("INVALID_ARGUMENT: column v has the value ", value,
                           ", which does not fit its type ", type));
  }
}

std::string GlueTypeText(absl::string_view text) {
  const absl::StatusOr<Column> type = ParseGlueType(text);
  return type.ok() ? TypeText(*type) : std::string(type.status().message());
}

TEST(HiveRowsTest, GlueTypesMayHaveAnyCaseAndSpaces) {
  EXPECT_EQ(GlueTypeText(" INTEGER "), "int");
  EXPECT_EQ(GlueTypeText("decimal"), "decimal(10,0)");
  EXPECT_EQ(GlueTypeText("Decimal ( 5 )"), "decimal(5,0)");
  EXPECT_EQ(GlueTypeText("MAP < VarChar (9) , ARRAY < decimal > >"),
            "map<varchar(9),array<decimal(10,0)>>");
  EXPECT_EQ(GlueTypeText("struct< detail-type : char(2), `a:b`:TINYINT >"),
            "struct<`detail-type`:char(2),`a:b`:tinyint>");
}

TEST(HiveRowsTest, InvalidTablesAreRejected) {
  for (const char* type :
       {"", "json", "timestamptz", "varchar", "char(256)", "decimal(39)",
        "int, b int", "struct<>", "struct<a int>", "struct<a:int,A:int>",
        "map<array<int>,int>", "uniontype<int>"}) {
    EXPECT_THAT(HiveRowsFor({{"v", type}}, "{}"),
                HasSubstr("INVALID_ARGUMENT: column 'v' has an invalid type"))
        << type;
  }
  EXPECT_THAT(HiveRowsFor({}, "{}"), HasSubstr("has no columns"));
  EXPECT_THAT(HiveRowsFor({{"a", "int"}, {"A", "int"}}, "{}"),
              HasSubstr("'A' appears twice"));
  EXPECT_THAT(HiveRowsFor({{"a\nb", "int"}}, "{}"),
              HasSubstr("'a\\nb' is not valid"));
  GlueTestColumns wide;
  for (size_t i = 0; i <= kColumnsMax; ++i)
    wide.emplace_back(absl::StrCat("c", i), "int");
  EXPECT_THAT(HiveRowsFor(wide, "{}"), HasSubstr("has 1001 columns"));
}

TEST(HiveRowsTest, ChannelsDoNotAcceptGlueTypes) {
  for (const char* list :
       {"a tinyint", "a integer", "a float", "a binary", "a char(1)",
        "a decimal", "a decimal(5)", "a map<int,int>", "a struct<b-c:int>"})
    EXPECT_FALSE(ParseColumnList(list).ok()) << list;
}

TEST(HiveRowsTest, EachObjectOfARecordIsARow) {
  EXPECT_EQ(HiveRowsFor({{"a", "int"}},
                        " {\"a\":1}{\"b\":\"}\"}\r\n{\n\"a\":null}\n"),
            "{\"a\":1}\n{}\n{\"a\":null}");
  EXPECT_THAT(HiveRowsFor({{"a", "int"}}, R"({"a":1}{"a":"x"})"),
              HasSubstr("INVALID_ARGUMENT"));
}

TEST(HiveRowsTest, AnythingButObjectsIsMalformed) {
  const std::vector<std::string> records = {"",
                                            " \n",
                                            "[{}]",
                                            "{},{}",
                                            "{}{",
                                            "{} 1",
                                            "null",
                                            "{\"a\":\"\xff\"}",
                                            std::string("{}\0{}", 5),
                                            R"({"a":"x"}[])"};
  for (const std::string& record : records)
    EXPECT_THAT(HiveRowsFor({{"a", "int"}}, record), HasSubstr("DATA_LOSS: "))
        << record;
}

TEST(HiveRowsTest, AByteOrderMarkIsSkippedAndAnErrorHasItsPlace) {
  EXPECT_EQ(HiveRowsFor({{"v", "string"}}, "\xEF\xBB\xBF{\"v\":\"a\"}"),
            R"({"v":"a"})");
  EXPECT_THAT(HiveRowsFor({{"v", "string"}}, R"({"v":NaN})"),
              HasSubstr("not valid JSON: at byte 5: Invalid value"));
}

TEST(HiveRowsTest, KeysMatchInAnyCaseAtEveryLevel) {
  const GlueTestColumns columns = {{"Id", "int"},
                                   {"s", "array<struct<city:string>>"},
                                   {"m", "map<string,int>"}};
  constexpr char kRecord[] = R"({"ID":1,"s":[{"City":"X"}],"m":{"K":2}})";
  EXPECT_EQ(HiveRowsFor(columns, kRecord),
            R"({"Id":1,"s":[{"city":"X"}],"m":{"k":2}})");
  EXPECT_EQ(HiveRowsFor(columns, kRecord, {.lowercase_map_keys = false}),
            R"({"Id":1,"s":[{"city":"X"}],"m":{"K":2}})");
  EXPECT_EQ(HiveRowsFor(columns, kRecord, {.case_insensitive = false}),
            R"({"s":[{}],"m":{"K":2}})");
}

TEST(HiveRowsTest, TwoValuesForOnePlaceAreRejected) {
  EXPECT_EQ(HiveRowsFor({{"a", "int"}}, R"({"a":1,"A":2})"),
            "INVALID_ARGUMENT: column a gets two values, because the key \"A\" "
            "matches an earlier key of its object");
  EXPECT_EQ(HiveRowsFor({{"a", "int"}}, R"({"b":1,"B":2})"), "{}");
  EXPECT_THAT(HiveRowsFor({{"m", "map<string,int>"}}, R"({"m":{"a":1,"A":2}})"),
              HasSubstr("column m gets two values"));
  for (const char* type :
       {"map<int,int>", "map<double,int>", "map<decimal,int>"}) {
    EXPECT_THAT(HiveRowsFor({{"m", type}}, R"({"m":{"0":1,"-0.0":2}})"),
                HasSubstr("column m gets two values"));
  }
}

TEST(HiveRowsTest, MappingsReplaceTheKeysOfColumns) {
  const HiveOptions options = {.json_key_by_column = {{"TS", "Timestamp"}}};
  EXPECT_EQ(
      HiveRowsFor(
          {{"ts", "int"}, {"timestamp", "string"}, {"s", "struct<ts:int>"}},
          R"({"ts":1,"timestamp":2,"s":{"TIMESTAMP":3}})", options),
      R"({"ts":2,"timestamp":"2","s":{"ts":3}})");
  EXPECT_THAT(HiveRowsFor({{"a", "int"}}, "{}", options),
              HasSubstr("'ts', which the table does not have"));
  EXPECT_THAT(HiveRowsFor({{"a", "int"}}, "{}",
                          {.json_key_by_column = {{"a", "x"}, {"A", "y"}}}),
              HasSubstr("maps column 'a' twice"));
  EXPECT_EQ(HiveRowsFor({{"low", "int"}, {"up", "int"}}, R"({"t":1,"T":2})",
                        {.case_insensitive = false,
                         .json_key_by_column = {{"low", "t"}, {"up", "T"}}}),
            R"({"low":1,"up":2})");
}

TEST(HiveRowsTest, DotsBecomeUnderscoresOnRequest) {
  const GlueTestColumns columns = {{"a_b", "struct<c_d:int>"}};
  constexpr char kRecord[] = R"({"A.b":{"c.d":1}})";
  EXPECT_EQ(HiveRowsFor(columns, kRecord), "{}");
  EXPECT_EQ(HiveRowsFor(columns, kRecord, {.dots_to_underscores = true}),
            R"({"a_b":{"c_d":1}})");
}

TEST(HiveRowsTest, IntegersAndDecimalsAreExact) {
  ExpectConverted("tinyint", "-128", "-128");
  ExpectConverted("smallint", R"("+007")", "7");
  ExpectConverted("int", "1.50e1", "15");
  ExpectConverted("bigint", R"("9223372036854775807")", "9223372036854775807");
  ExpectConverted("decimal(4,2)", R"("-.500")", R"("-0.5")");
  ExpectConverted("decimal(20,1)", "1234567890123456789.1",
                  R"("1234567890123456789.1")");
  ExpectNoneFits("tinyint", {"128", "-129"});
  ExpectNoneFits("smallint", {"32768"});
  ExpectNoneFits("int",
                 {"2147483648", "1.5", "true", "[1]", R"("")", R"("1x")",
                  R"("+-1")", R"("1e")", R"(".")", R"("1e99999999999")"});
  ExpectNoneFits("bigint", {"9223372036854775808"});
  ExpectNoneFits("decimal(4,2)", {"100", "0.001"});
}

TEST(HiveRowsTest, FloatsRoundButDoNotOverflow) {
  ExpectConverted("float", "16777217", R"("16777216")");
  ExpectConverted("float", "1e-60", R"("0")");
  ExpectConverted("double", R"("+0.10000000000000000001")", R"("0.1")");
  ExpectConverted("double", R"("-Infinity")", R"("-Infinity")");
  ExpectNoneFits("float", {"3.5e38", "-3.5e38", R"("0x10")"});
  ExpectNoneFits("double", {R"("1e309")", "{}"});
}

TEST(HiveRowsTest, StringsHoldAnyValueUnchanged) {
  ExpectConverted("string", "1.10e+30", R"("1.10e+30")");
  ExpectConverted("string", "false", R"("false")");
  ExpectConverted("string", R"({"A": [1.0]})", R"("{\"A\":[1.0]}")");
  ExpectConverted("varchar(2)", R"("éé")", R"("éé")");
  ExpectConverted("char(3)", R"("a")", R"("a")");
  ExpectNoneFits("varchar(2)", {R"("abc")", "123"});
  ExpectNoneFits("char(1)", {R"("ab")"});
}

TEST(HiveRowsTest, BooleansAndBase64AreDecoded) {
  ExpectConverted("boolean", R"("TRUE")", "true");
  ExpectNoneFits("boolean", {"1", R"("yes")"});
  ExpectConverted("binary", R"("AP9BXA==")", R"("\\x00\\xffA\\x5c")");
  ExpectNoneFits("binary", {R"("a!")", "1234"});
}

TEST(HiveRowsTest, TimestampsHaveTheFormsThatFirehoseLists) {
  const GlueTestColumns forms = {
      {R"("2017-02-07T15:13:01.39256Z")", "2017-02-07 15:13:01.392560"},
      {R"("2017-02-07T15:13:01.123456789Z")", "2017-02-07 15:13:01.123456"},
      {R"("2017-02-07T00:13:01+05:30")", "2017-02-06 18:43:01.000000"},
      {R"("2017-02-07T15:13:01-0130")", "2017-02-07 16:43:01.000000"},
      {R"("2017-2-7 15:13:01.14")", "2017-02-07 15:13:01.140000"},
      {R"("9999-12-31")", "9999-12-31 00:00:00.000000"},
      {"1518033528", "2018-02-07 19:58:48.000000"},
      {R"("1518033528123")", "2018-02-07 19:58:48.123000"},
      {"1518033528.123", "2018-02-07 19:58:48.123000"},
      {"1.518033528E9", "2018-02-07 19:58:48.000000"},
      {"-0.25", "1969-12-31 23:59:59.750000"}};
  for (const auto& [value, time] : forms)
    ExpectConverted("timestamp", value, absl::StrCat("\"", time, "\""));
  ExpectNoneFits(
      "timestamp",
      {R"("2017-02-29 00:00:00")", R"("2017-02-07 24:00:00")",
       R"("2016-12-31T23:59:60Z")", R"("2017-02-07T15:13:01+5")",
       R"("2017-02-07T15:13:01Zx")", R"("0001-01-01T00:00:00+01:00")",
       "1518033528123456", "999999999999", "true"});
}

TEST(HiveRowsTest, DatesLoseNoTimeOfDay) {
  ExpectConverted("date", R"("2020-2-29")", R"("2020-02-29")");
  ExpectConverted("date", R"("2020-02-29T00:00:00+09:00")", R"("2020-02-29")");
  ExpectConverted("date", "18321", R"("2020-02-29")");
  ExpectNoneFits("date", {R"("2020-02-29T00:00:01Z")", R"("2020-13-01")",
                          "20200229", "1.5"});
}

TEST(HiveRowsTest, NestedValuesAreConvertedAndErrorsNameTheirPath) {
  ExpectConverted("array<int>", R"("1")", "[1]");
  ExpectConverted("map<int,array<int>>", R"({"01":[null,"2"]})",
                  R"({"1":[null,2]})");
  ExpectNoneFits("array<string>", {R"("")"});
  ExpectNoneFits("struct<a:int>", {"[1]", R"("")"});
  ExpectNoneFits("map<string,int>", {"1"});
  EXPECT_EQ(HiveRowsFor({{"a", "array<struct<m:map<string,tinyint>>>"}},
                        R"({"a":[{},{"m":{"k":300}}]})"),
            "INVALID_ARGUMENT: column a[1].m[\"k\"] has the value 300, which "
            "does not fit its type tinyint");
  EXPECT_EQ(HiveRowsFor({{"m", "map<int,int>"}}, R"({"m":{"x":1}})"),
            "INVALID_ARGUMENT: column m has the key \"x\", which does not fit "
            "its type map<int,int>");
}

TEST(HiveRowsTest, MappingsCannotMakeRowsOfAnySize) {
  GlueTestColumns columns;
  HiveOptions options;
  for (int i = 0; i < 30; ++i) {
    columns.emplace_back(absl::StrCat("c", i), "string");
    options.json_key_by_column[columns.back().first] = "k";
  }
  const std::string record =
      absl::StrCat(R"({"k":")", std::string(1U << 20, 'x'), R"("})");
  EXPECT_THAT(HiveRowsFor(columns, record, options).substr(0, 100),
              HasSubstr("exceed the limit of 25165824 bytes"));
}

TEST(HiveRowsTest, TheCommandQuotesNamesAndHasTheLayout) {
  const absl::StatusOr<RowEncoder> table = RowEncoder::ForGlueTable(
      {{"a'\"", "struct<b'\":map<char(1),binary>>"}}, {});
  ASSERT_TRUE(table.ok());
  const std::string plain =
      DuckdbCommand("duckdb", table->columns(), "snappy").back();
  EXPECT_THAT(plain,
              HasSubstr(R"({"a'""":'STRUCT("b''""" MAP(VARCHAR,BLOB))'})"));
  EXPECT_THAT(plain, Not(HasSubstr("DICTIONARY")));
  EXPECT_THAT(plain, Not(HasSubstr("VERSION")));
  EXPECT_THAT(DuckdbCommand("duckdb", table->columns(), "snappy",
                            {.dictionaries = false, .version = 2})
                  .back(),
              HasSubstr("DICTIONARY_SIZE_LIMIT 0, PARQUET_VERSION V2"));
}

TEST(HiveRowsTest, VersionTwoIsRejectedForIntColumns) {
  const auto check = [](const char* type, int version) {
    return CheckParquetLayout(
        RowEncoder::ForGlueTable({{"v", type}}, {})->columns(),
        {.version = version});
  };
  for (const char* type : {"int", "array<struct<a:int>>", "map<int,string>"}) {
    EXPECT_TRUE(check(type, 1).ok()) << type;
    EXPECT_THAT(check(type, 2).ToString(), HasSubstr("column 'v'")) << type;
  }
  EXPECT_TRUE(check("map<smallint,bigint>", 2).ok());
}

}  // namespace
}  // namespace trireme
